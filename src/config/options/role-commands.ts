/**
 * `on_passive`, `on_fault` and `on_shutdown`: commands that tell programs outside of a service
 * which role a node has while the service does not run there.
 */

import {key} from '../read/key.ts';
import type {Trigger} from '../declare/base.ts';
import type {Section} from '../section/section.ts';

export type Role = 'passive' | 'fault' | 'shutdown';

export interface RoleCommands extends Readonly<Record<Role, readonly string[] | null>> {
  readonly timeoutMs: number;
}

export const roleKeys = {
  on_passive: key.command(
    'A command that runs when this node [becomes passive](#commands-for-the-role-of-a-node) ' +
      'for the service, that is, when the daemon starts, at the end of a stop, and when a ' +
      'fault is over.',
    {scoped: true},
  ),
  on_fault: key.command(
    'A command that runs when this node becomes unable to run the service, because a ' +
      'required check fails, a tracked interface is down, or the start has failed.',
    {scoped: true},
  ),
  on_shutdown: key.command(
    'A command that runs before the daemon exits, after the service has stopped.',
    {scoped: true},
  ),
  on_timeout: key.duration(
    'The timeout of `on_passive`, `on_fault` and `on_shutdown`. When `on_passive` runs as ' +
      'part of a stop, it counts against `stop_timeout` instead.',
    {range: ['100ms', '1h'], default: '1m'},
  ),
} as const;

export function readRoleCommands(
  values: Section<typeof roleKeys>,
  node: string,
): {readonly on?: RoleCommands} {
  const passive = values.get('on_passive', node);
  const fault = values.get('on_fault', node);
  const shutdown = values.get('on_shutdown', node);
  if ((passive ?? fault ?? shutdown) === null) return {};
  return {on: {passive, fault, shutdown, timeoutMs: values.get('on_timeout')}};
}

/** `on_passive` is also the end of each stop, so that it has run before another node starts. */
export function passiveTrigger(values: Section<typeof roleKeys>, node: string): readonly Trigger[] {
  const words = values.get('on_passive', node);
  return words === null
    ? []
    : [{action: 'stop', moment: 'post', command: words, key: 'on_passive'}];
}
