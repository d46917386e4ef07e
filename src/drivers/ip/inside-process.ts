/**
 * The helper process that adds, announces or removes an address in a container. See `inside.ts`.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {IpResource} from './address/type.ts';
import {nodeName} from '../../base/common/ids.ts';
import {Announcer} from '../kit/network/announce.ts';
import {insideCodes, taskVariable, type InsideTask} from './inside.ts';
import {createIpDriver} from './address/driver.ts';
import {readInterfaces} from '../kit/network/read-interfaces.ts';

process.title = 'ha-address';

/** A process is too dear for a whole series: it ends after the first five announcements. */
const announcedMs = 6_000;

const task = JSON.parse(process.env[taskVariable] ?? '') as InsideTask;
const {action, node, resource, ...rest} = task;
const print = (line: string): void => void process.stdout.write(`${line}\n`);

if (action === 'announce') await announce(resource);
else {
  const driver = createIpDriver({node: nodeName(node)});
  const {signal} = new AbortController();
  const outcome = await driver[action](resource, {...rest, signal, log: print});
  print(outcome.detail);
  process.exitCode = insideCodes[outcome.untouched === true ? 'untouched' : outcome.kind];
}

async function announce({address, device}: IpResource): Promise<void> {
  const interfaces = await readInterfaces();
  if (address === null || typeof interfaces === 'string') return;
  const on = interfaces.find((one) => one.name === device);
  if (on === undefined) return;
  await new Announcer().announce(address, on, rest.service.name);
  await sleep(announcedMs);
}
