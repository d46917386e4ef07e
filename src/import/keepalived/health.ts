/**
 * Converts the scripts and processes that keepalived tracks. Each of them becomes a standby
 * resource, which runs on every node.
 */

import {formatDuration} from '../../kernel/duration.ts';
import {commandValue, quotedWord} from '../commands.ts';
import type {Key, PlannedSection} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {
  blockOn,
  keysFor,
  named,
  numberOf,
  ownView,
  valueOf,
  type KeepalivedSource,
} from './view.ts';

const weightRemark =
  'In keepalived, this check only changed the priority of the node. In ha, a failed check ' +
  'moves the service, provided that another node can run it.';
const codesRemark =
  'If the check exits with a code that is not listed in "retcodes", its result counts as ' +
  'unknown and the service does not move.';
/** The usual exit codes of `curl` for a server that is down. */
const curlCodes = ' 6:down 7:down 22:down 28:down 35:down 52:down 56:down';

export interface Health {
  readonly sections: readonly PlannedSection[];
  /** The shortest interval of the checks, ms. Null if there are none. */
  readonly intervalMs: number | null;
}

/**
 * Converts the health checks of one service. `blocks` are its vrrp_instance and vrrp_sync_group
 * blocks.
 */
export function healthOf(source: KeepalivedSource, blocks: readonly Statement[]): Health {
  const {notes} = source;
  const {statements} = ownView(source);
  const tracked = blocks.flatMap(({body}) => [
    ...named(body, 'track_script').flatMap((one) => one.body ?? []),
    ...named(body, 'track_process').flatMap((one) => one.body ?? []),
  ]);
  const sections = new Map<string, PlannedSection>();
  const intervals: number[] = [];
  for (const entry of tracked) {
    const name = entry.words[0] ?? '';
    if (sections.has(name)) continue;
    const kinds = ['vrrp_script', 'vrrp_track_process', 'track_process'];
    const block = named(statements, ...kinds).find(({words}) => words[1] === name);
    const check = block === undefined ? null : checkOf(source, block);
    if (block === undefined || check === null) {
      notes.missing(entry, `${name}: no script or process of this name is defined`);
      continue;
    }
    const {intervalMs, keys} = check;
    intervals.push(intervalMs);
    const weight = entry.words.includes('weight') ? entry.words[2] : valueOf(block.body, 'weight');
    if (entry.words.includes('reverse') || named(block.body, 'weight')[0]?.words[2] === 'reverse') {
      notes.missing(
        entry,
        `${name} reverse: ha can not invert a check; write a check that succeeds on a healthy node`,
      );
      continue;
    }
    const isWeighed = Number(weight ?? 0) !== 0;
    const remarks = [...(isWeighed ? [weightRemark] : []), codesRemark];
    sections.set(name, {name: `app#${sections.size + 1}`, keys, remarks});
  }
  return {
    sections: [...sections.values()],
    intervalMs: intervals.length === 0 ? null : Math.min(...intervals),
  };
}

const secondMs = 1_000;

function checkOf(
  {views}: KeepalivedSource,
  block: Statement,
): {readonly keys: readonly Key[]; readonly intervalMs: number} | null {
  const {body} = block;
  const isScript = block.words[0] === 'vrrp_script';
  const process = named(body, 'process')[0]?.words.slice(1) ?? [];
  const script = isScript
    ? scriptOf(named(body, 'script')[0])
    : process.length === 0
      ? null
      : `pgrep -x ${quotedWord(process[0]!.replace(/^.*\//, '').slice(0, 15))}`;
  if (script === null) return null;
  const intervalMs = Math.max(secondMs, (numberOf(body, 'interval') ?? 1) * secondMs);
  const falls = numberOf(body, 'fall') ?? 1;
  const timeoutMs = Math.max(secondMs, (numberOf(body, 'timeout') ?? 0) * secondMs || intervalMs);
  const [, user, group] = named(body, 'user')[0]?.words ?? [];
  const checks = keysFor('check', views, (view) =>
    commandValue(scriptOf(named(blockOn(view, block)?.body ?? null, 'script')[0]) ?? script),
  );
  const more = checks.some(([, one]) => /(?:^|[/'"])curl /.test(one)) ? curlCodes : '';
  const keys: Key[] = [
    // keepalived only runs the check script, and has nothing to start or stop. But ha must be able
    // to tell a started resource from a stopped one, and the check script can succeed in both
    // cases. So the resource starts a dummy `sleep` process: if that process exists, the resource
    // is started.
    ['type', 'simple'],
    ['start', '/bin/sleep infinity'],
    ...checks,
    ['retcodes', `0:up 1:down 2:down 3:down${more}`],
    ['standby', 'yes'],
    ['check_timeout', formatDuration(timeoutMs)],
    ['settle_timeout', formatDuration(intervalMs * Math.max(1, falls))],
    ...(user === undefined ? [] : [['user', user] as const]),
    ...(group === undefined ? [] : [['group', group] as const]),
  ];
  return {keys, intervalMs};
}

/**
 * Returns the command of a script statement, which is its first argument. Any further arguments are
 * the user and group.
 */
export function scriptOf(statement: Statement | undefined): string | null {
  const command = statement?.words[1] ?? '';
  return command === '' ? null : command;
}
