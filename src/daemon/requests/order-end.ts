/**
 * Tells the engine to stop all services and inform the other nodes. Retries until the engine
 * accepts the command.
 */

import {attempt} from '../../base/host/faults.ts';
import type {Input} from '../../state/inputs.ts';
import type {Log} from '../log/log.ts';
import type {Orders} from '../loop/waiting-clients.ts';

export interface EndPorts {
  readonly log: Pick<Log, 'info'>;
  readonly orders: Pick<Orders, 'open' | 'detach'>;
  /** Passes an input to the engine. Returns false if the engine's queue is full. */
  readonly give: (input: Input) => boolean;
}

/** Pause before the next attempt, ms. */
const againMs = 100;

export function orderEnd(actor: string, ports: EndPorts): void {
  const isTaken = attempt(
    'ordering a shutdown',
    () => order(actor, ports),
    () => false,
  );
  if (!isTaken) setTimeout(() => orderEnd(actor, ports), againMs).unref();
}

function order(actor: string, {log, orders, give}: EndPorts): boolean {
  const id = orders.open({
    progress: (text) => log.info(text),
    end: (answer) => log.info(answer.text),
  });
  if (id === null) return false;
  const command = {verb: 'shutdown', keep: false, keepMs: 0} as const;
  if (give({type: 'command', id, command, actor})) return true;
  orders.detach(id);
  return false;
}
