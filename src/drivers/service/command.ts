/** Runs a command of a service that belongs to no resource: a `[track#N]` check or `on_passive`. */

import type {DriverContext} from '../../failover/types.ts';
import type {RunAs} from '../../base/common/run-as.ts';
import {call, withRest, type DriverHost} from '../kit/call.ts';
import {wordsBefore} from '../../base/host/run-as.ts';
import {outcomeOf} from '../kit/outcome.ts';
import {serviceRid} from './triggers.ts';

export interface ServiceCommand {
  /** A check is too frequent to be logged or recorded. */
  readonly kind: 'check' | 'role';
  /** The value of HA_ACTION. */
  readonly name: string;
  readonly argv: readonly string[];
  readonly runAs: RunAs;
}

/** Returns null if the command has exited with 0 in time, and otherwise what became of it. */
export async function runServiceCommand(
  host: DriverHost,
  {kind, name, argv, runAs}: ServiceCommand,
  context: DriverContext,
): Promise<string | null> {
  const sinceMs = performance.now();
  const before = await wordsBefore(runAs, context);
  if (!before.ok) return before.error;
  const result = await call({
    host,
    resource: {rid: serviceRid},
    context: withRest(context, sinceMs),
    action: kind === 'check' ? 'status' : 'run',
    name,
    argv,
    before: before.value,
  });
  const outcome = outcomeOf({program: argv[0] ?? '', result, deadlineMs: context.deadlineMs});
  return outcome.kind === 'done' ? null : outcome.detail;
}
