/** Runs a command of a service that belongs to no resource: a `[track#N]` check or `on_passive`. */

import type {UrlCheck} from '../../base/common/check-url.ts';
import type {RunAs} from '../../base/common/run-as.ts';
import {begun, call, outcomeOf, type DriverContext, type DriverHost} from '../kit.ts';
import {wordsBefore} from '../../base/host/run-as.ts';
import {serviceRid} from './triggers.ts';
import {urlCode} from '../url/lazy.ts';

export interface ServiceCommand {
  /** A check is too frequent to be logged or recorded. */
  readonly kind: 'check' | 'role';
  /** The value of HA_ACTION. */
  readonly name: string;
  readonly argv: readonly string[];
  /** In place of `argv`. */
  readonly url?: UrlCheck;
  readonly runAs: RunAs;
}

/** Returns null if the command has exited with 0 in time, and otherwise what became of it. */
export async function runServiceCommand(
  host: DriverHost,
  {kind, name, argv, url, runAs}: ServiceCommand,
  given: DriverContext,
): Promise<string | null> {
  const context = begun(given);
  if (url !== undefined) {
    const reply = await urlCode.get().askUrl(url, context);
    return reply.kind === 'good' ? null : reply.detail;
  }
  const before = await wordsBefore(runAs, context);
  if (!before.ok) return before.error;
  const result = await call({
    host,
    resource: {rid: serviceRid},
    context,
    action: kind === 'check' ? 'status' : 'run',
    name,
    argv,
    before: before.value,
  });
  const outcome = outcomeOf(argv[0] ?? '', result);
  return outcome.kind === 'done' ? null : outcome.detail;
}
