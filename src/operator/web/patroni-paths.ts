/**
 * Translates the health checks of Patroni's REST API, such as `/primary` and `/replica`, so that a
 * load balancer which was set up for Patroni needs no change. `patroni` in `[web]` enables them.
 */

import type {Check} from './messages.ts';

type Replicas = Extract<Check, {kind: 'replica'}>['which'];

/** For each path, whether the primary passes, and which standbys do. */
const paths = new Map<string, readonly [passesPrimary: boolean, Replicas | null]>([
  ['/', [true, null]],
  ['/primary', [true, null]],
  ['/master', [true, null]],
  ['/leader', [true, null]],
  ['/read-write', [true, null]],
  ['/standby-leader', [false, null]],
  ['/standby_leader', [false, null]],
  ['/replica', [false, 'all']],
  ['/read-only', [true, 'all']],
  ['/health', [true, 'all']],
  ['/readiness', [true, 'all']],
  ['/sync', [false, 'synchronous']],
  ['/synchronous', [false, 'synchronous']],
  ['/quorum', [false, 'synchronous']],
  ['/async', [false, 'asynchronous']],
  ['/asynchronous', [false, 'asynchronous']],
  ['/read-only-sync', [true, 'synchronous']],
  ['/read-only-synchronous', [true, 'synchronous']],
  ['/read-only-quorum', [true, 'synchronous']],
]);

/** Returns the checks of which one must pass, or null if Patroni has no such health check. */
export function patroniChecks(url: URL, service: string): readonly Check[] | null {
  const path = url.pathname.replace(/(?<=.)\/$/, '');
  if (path === '/liveness') return [{kind: 'daemon'}];
  const row = paths.get(path);
  if (row === undefined) return null;
  const [passesPrimary, which] = row;
  const primary = passesPrimary ? [{kind: 'service', service, standby: false} as const] : [];
  if (which === null) return primary;
  // Our nodes have no tags, and Patroni fails a check that asks for a tag which the node lacks.
  if ([...url.searchParams.keys()].some((name) => name.startsWith('tag_'))) return [];
  const lagBytesMax = path === '/health' ? null : bytesIn(url.searchParams.get('lag'));
  return [...primary, {kind: 'replica', service, which, lagBytesMax}];
}

const units = ['B', 'kB', 'MB', 'GB', 'TB'];

/** Reads a size such as `10MB`. Patroni ignores a limit that it cannot read, and so do we. */
function bytesIn(text: string | null): number | null {
  const [, number, unit = 'B'] = /^(\d+(?:\.\d+)?) *([kMGT]?B)?$/.exec(text?.trim() ?? '') ?? [];
  if (number === undefined) return null;
  const bytes = Math.round(Number(number) * 1_024 ** units.indexOf(unit));
  return Math.min(bytes, Number.MAX_SAFE_INTEGER);
}
