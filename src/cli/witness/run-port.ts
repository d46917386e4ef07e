/** `ha witness serve` is the port of a witness. The unit ha-witness runs it until a signal. */

import {X509Certificate} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {setTimeout as delay} from 'node:timers/promises';
import {becomeUser} from '../../base/host/become-user.ts';
import {groupsOf} from '../../base/host/user-numbers.ts';
import {nameProcess} from '../../base/os/process-name.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {Gate} from '../../witness/io/gate.ts';
import {listen} from '../../witness/io/port.ts';
import {WitnessStore} from '../../witness/io/store.ts';
import {installedHa, survey} from '../../witness/io/survey.ts';
import {witnessPort} from '../../witness/record.ts';
import {troublesOf} from '../../witness/troubles.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {folderOf} from './host.ts';
import {fail} from './serve.ts';

const user = 'nobody';
const surveyMs = 30_000;

/** It does not read witness.json, which has the key of the authority. */
function filesIn(folder: string) {
  const read = (name: string): string => readFileSync(`${folder}/${name}`, 'utf8').trim();
  try {
    const identity = read('server.pem');
    return {
      identity,
      certificateUntilMs: new X509Certificate(identity).validToDate.getTime(),
      host: read('listen'),
      authority: read('authority.pem'),
      ended: new Set(read('ended').split('\n')),
      password: read('password'),
    };
  } catch (error) {
    return `cannot use the files in ${folder}: ${(error as Error).message}`;
  }
}

export async function runPort(invocation: Invocation): Promise<number> {
  nameProcess('ha-witness');
  const files = filesIn(folderOf(invocation.paths));
  if (typeof files === 'string') {
    return fail(invocation, `${files}. Run: ha witness create`, exitCodes.configuration);
  }
  const own = {...files, version: await installedHa()};
  const store = new WitnessStore(files.password);
  let troubles = troublesOf(await survey(store, own));
  if (process.getuid!() === 0) {
    const groups = await groupsOf(user);
    if (typeof groups === 'string') return fail(invocation, `the user ${user}: ${groups}`);
    becomeUser(user, groups);
  }
  const gate = new Gate(store, () => troubles);
  const server = await listen({...own, port: witnessPort, gate}).catch((error: Error) => error);
  if (server instanceof Error) {
    return fail(invocation, `cannot listen on TCP port ${witnessPort}: ${server.message}`);
  }
  for (;;) {
    await delay(surveyMs);
    troubles = troublesOf(await survey(store, own));
  }
}
