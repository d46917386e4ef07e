/**
 * `on_passive`, `on_fault` and `on_shutdown`: commands that tell programs outside of a service
 * which role a node has while the service does not run there.
 */

import type {KeyTable} from '../read/key-spec.ts';
import type {Trigger} from '../resources/base.ts';
import type {Section} from '../read/section.ts';
import {hourMs, minuteMs} from '../read/spans.ts';

export type Role = 'passive' | 'fault' | 'shutdown';

export interface RoleCommands extends Readonly<Record<Role, readonly string[] | null>> {
  readonly timeoutMs: number;
}

const command = {type: 'command', fallback: '-', scoped: true} as const;

export const roleKeys = {
  on_passive: command,
  on_fault: command,
  on_shutdown: command,
  on_timeout: {type: 'duration', minMs: 100, maxMs: hourMs, fallback: '1m'},
} as const satisfies KeyTable;

export function readRoleCommands(
  values: Section<typeof roleKeys>,
  node: string,
): {readonly on?: RoleCommands} {
  const passive = values.get('on_passive', node);
  const fault = values.get('on_fault', node);
  const shutdown = values.get('on_shutdown', node);
  if ((passive ?? fault ?? shutdown) === null) return {};
  return {on: {passive, fault, shutdown, timeoutMs: values.get('on_timeout') ?? minuteMs}};
}

/** `on_passive` is also the end of each stop, so that it has run before another node starts. */
export function passiveTrigger(values: Section<typeof roleKeys>, node: string): readonly Trigger[] {
  const words = values.get('on_passive', node);
  return words === null
    ? []
    : [{action: 'stop', moment: 'post', command: words, key: 'on_passive'}];
}
