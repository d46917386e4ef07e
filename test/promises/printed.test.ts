/** Text that programs read by its columns, and what fence devices are called with. */

import {existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {SeenOn} from '../../src/config/times/fence-seen.ts';
import {fenceNode} from '../../src/drivers/fence/fence.ts';
import {serve} from '../cli/cli.ts';
import {accept, twoLinks} from '../config/support.ts';
import {dualActive, healthy, jeopardy} from '../status/views.ts';
import {keepPromises} from './promised.ts';
import {typedSite} from './typed-site.ts';

const views = {healthy, jeopardy, dualActive} as const;
const lines = ['service -s', 'service -s -c', 'service -i web', 'hb -s', 'ha status --check'];

/** Times by the clock of whoever looks, and the sentence between the state and the numbers. */
const forEyes = /(?<=updated at ).*|(?<=^HA \w+ - ).*(?= \| )/gm;

/** `healthy: hb -s`: what is printed there, with the exit code. */
async function printed(question: string): Promise<string> {
  const [, name = '', line = ''] = /^(\w+): (.*)$/.exec(question) ?? [];
  const site = typedSite();
  await serve(site, views[name as keyof typeof views]());
  const [programName = '', ...args] = line.split(' ');
  const {exit, stdout} = await site.ha(args, {programName});
  return `${exit}\n${stdout.replaceAll(forEyes, '...')}`;
}

keepPromises({
  name: 'printed',
  to: 'scripts that read columns',
  questions: () => Object.keys(views).flatMap((name) => lines.map((line) => `${name}: ${line}`)),
  ask: printed,
});

/** Words and variables of both callouts of [fence#NODE], the one that switches off and the look. */
async function callouts(): Promise<ReadonlyMap<string, string>> {
  const folder = mkdtempSync(join(tmpdir(), 'ha-callouts-'));
  try {
    const script = join(folder, 'callout');
    const tell = `env | grep ^HA_ >"${folder}/$1"; echo "words=$*" >>"${folder}/$1"`;
    const text = ['#!/bin/sh', tell, '[ "$1" = off ] || exit 2', ''].join('\n');
    writeFileSync(script, text, {mode: 0o755});
    const programs = `command = ${script} off node2\nstatus = ${script} look node2\n`;
    const section = `[fence#node2]\n${programs}retries = 0\n`;
    const {fences} = accept({'cluster.conf': `${twoLinks}${section}`});
    // The device has said "on" before, as that of a living node does.
    const seenOn = new SeenOn();
    for (const fence of fences) seenOn.note(fence, 'on');
    const {signal} = new AbortController();
    await fenceNode(fences, {log: () => undefined, signal, seenOn});
    const said = ['off', 'look'].flatMap((callout) => {
      const path = join(folder, callout);
      const entries = existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [];
      return entries.map((entry): [string, string] => {
        const [name = '', value = ''] = entry.split('=');
        return [`${name} of ${callout}`, value];
      });
    });
    return new Map(said);
  } finally {
    rmSync(folder, {recursive: true, force: true});
  }
}

let called: ReturnType<typeof callouts> | null = null;

keepPromises({
  name: 'fencing',
  to: 'programs that switch nodes off',
  questions: async () => [...(await (called ??= callouts())).keys()],
  ask: async (question) => (await (called ??= callouts())).get(question) ?? null,
});
