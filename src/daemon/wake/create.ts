/** Connects the waking of clients with the daemon and the operating system. */

import {setTimeout as sleep} from 'node:timers/promises';
import type {RecordEntry} from '../../engine/index.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {system} from '../../base/os/system.ts';
import type {Log} from '../log/log.ts';
import {factsOf, type Surroundings, type WakePorts} from './ports.ts';
import {createWake, type Wake} from './wake.ts';

export interface WakeSetup extends Surroundings, Pick<WakePorts, 'peer'> {
  readonly log: Log;
  readonly record: (entry: RecordEntry) => void;
}

const nothing = (): void => undefined;
/** For a system that can not list connections. It refuses the request, and is not asked again. */
const without: Wake = {
  apply: nothing,
  heed: nothing,
  reached: nothing,
  serve(_, exchange) {
    const text = `ha cannot list connections on ${system.title}`;
    exchange.reply({kind: 'end', exit: exitCodes.usage, text, data: null});
  },
  counts: () => ({}),
  close: () => Promise.resolve(),
};

export function wakeOf(setup: WakeSetup): Wake {
  const {node, log, peer} = setup;
  const {connections} = system.network;
  if (connections === null) return without;
  return createWake({
    ...factsOf(setup),
    node,
    peer,
    system: connections,
    nowMs: () => performance.now(),
    sleep: (ms) => sleep(ms, undefined, {ref: false}),
    warn: (line) => log.warn({reason: 'clients-not-woken'}, line),
    record(entry) {
      const {service, cause} = entry;
      const level = cause.reason === 'clients-woken' ? 'info' : 'warn';
      log[level]({service, reason: cause.reason}, cause.detail);
      setup.record({...entry, kind: 'clients', node, atMs: performance.now()});
    },
  });
}
