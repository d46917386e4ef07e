/** Converts the scripts and processes that keepalived tracks. Each becomes a `[track#N]`. */

import {dayMs, hourMs, secondMs} from '../../../config/read/spans.ts';
import {trackChecksMax} from '../../../config/options/track-checks.ts';
import {formatDuration} from '../../../base/common/duration.ts';
import {quotedWord} from '../commands.ts';
import type {Key, PlannedSection} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {isOwner, preempts} from './preference.ts';
import {accountOf, commandOf} from './scripts.ts';
import {
  blockOn,
  isOn,
  keysFor,
  named,
  numberOf,
  ownView,
  within,
  type KeepalivedSource,
  type NodeView,
  type Unit,
} from './view.ts';

const weightRemark =
  'This check had a weight. ha does not add weights up: if a check fails on the active node, ' +
  'the service moves to a node where all checks succeed, however small the weight was. If there ' +
  'is no such node, the service stays up where it is.';
const stayedRemark =
  'With nopreempt, keepalived never moved the address for a check with a weight. ha does.';
const lateText =
  'keepalived never ran this check, because it is defined after the block that tracks it. To ' +
  'use it, remove the comment signs.';

const definitions = {
  track_script: ['vrrp_script'],
  track_process: ['vrrp_track_process', 'track_process'],
} as const;

/** One line of `track_script` or `track_process`. */
interface Tracked {
  readonly entry: Statement;
  /** The instance or group that has the line. */
  readonly tracker: Statement;
  readonly block: Statement;
  readonly weight: number;
  readonly isReversed: boolean;
}

export function healthOf(source: KeepalivedSource, unit: Unit): readonly PlannedSection[] {
  const {statements} = ownView(source);
  const sections = new Map<Statement, PlannedSection>();
  // If a check is tracked twice, the line without a weight is the stronger one.
  const all = trackedIn(source, unit);
  const isWeaker = ({block, weight}: Tracked): boolean =>
    weight !== 0 && all.some((one) => one.block === block && one.weight === 0);
  for (const one of all.filter((own) => !isWeaker(own))) {
    const {entry, tracker, block, weight} = one;
    if (sections.has(block)) continue;
    const keys = keysOf(source, one);
    const obstacle =
      keys === null ? 'it has no script or process' : whyLeftOut(unit, one, sections.size);
    if (keys === null || obstacle !== null) {
      source.notes.missing(entry, `${entry.words[0]}: not imported, because ${obstacle}`);
      continue;
    }
    const stays = unit.instances.some((instance) => !preempts(instance));
    const isLate = statements.indexOf(block) > statements.indexOf(tracker);
    sections.set(block, {
      name: `track#${sections.size + 1}`,
      keys,
      comment: `${block.words.join(' ')} of keepalived`,
      remarks: weight === 0 ? [] : [weightRemark, ...(stays ? [stayedRemark] : [])],
      ...(isLate && statements.includes(tracker) && {incomplete: lateText}),
    });
  }
  return [...sections.values()];
}

function trackedIn(source: KeepalivedSource, {instances, group}: Unit): readonly Tracked[] {
  const {statements} = ownView(source);
  return [...instances, ...(group === null ? [] : [group])].flatMap((tracker) =>
    Object.entries(definitions).flatMap(([word, kinds]) =>
      named(tracker.body, word)
        .flatMap(({body}) => body ?? [])
        .flatMap((entry) => {
          const [name = ''] = entry.words;
          const block = named(statements, ...kinds).find(({words}) => words[1] === name);
          if (block !== undefined) return [{entry, tracker, block, ...weightOf(entry, block)}];
          source.notes.missing(entry, `${name}: no script or process of this name is defined`);
          return [];
        }),
    ),
  );
}

function weightOf({words}: Statement, {body}: Statement): Pick<Tracked, 'weight' | 'isReversed'> {
  const [, usual = '0', way] = named(body, 'weight').at(-1)?.words ?? [];
  const weight = Number(words[1] === 'weight' ? words[2] : usual) || 0;
  const isReversed = words.includes('reverse', 1) || way === 'reverse';
  return {weight, isReversed: isReversed && !words.includes('noreverse', 1)};
}

function whyLeftOut({group}: Unit, {tracker, weight}: Tracked, count: number): string | null {
  if (count >= trackChecksMax) return `a service can have only ${trackChecksMax} checks`;
  if (weight === 0 || tracker === group) return null;
  const counts = ['sync_group_tracking_weight', 'global_tracking'];
  if (group !== null && !counts.some((word) => isOn(group.body, word))) {
    return 'keepalived ignores a check with a weight in an instance of a vrrp_sync_group';
  }
  return isOwner(tracker) ? 'keepalived ignores a check with a weight at priority 255' : null;
}

function keysOf(source: KeepalivedSource, tracked: Tracked): readonly Key[] | null {
  const {block, weight, isReversed} = tracked;
  const isScript = block.words[0] === 'vrrp_script';
  const bodyOn = (view: NodeView) => (blockOn(view, block) ?? block).body;
  const checkOn = (view: NodeView): string | null => {
    const command = isScript
      ? commandOf(source, named(bodyOn(view), 'script').at(-1))
      : processCheck(bodyOn(view));
    return command !== null && isReversed ? `/bin/sh -c ${quotedWord(`! ${command}`)}` : command;
  };
  const checks = keysFor('check', source.views, checkOn);
  if (checks.length === 0) return null;
  const written = named(block.body, 'user').at(-1)?.words.slice(1) ?? [];
  const {user, group} = accountOf(source, ownView(source), isScript ? written : ['root']);
  const {intervalMs, timeoutMs, fall, rise} = timesOf(block);
  const [failures, successes] = isReversed ? [rise, fall] : [fall, rise];
  return [
    ...checks,
    ['required', weight === 0 ? 'yes' : 'no'],
    ['interval', formatDuration(intervalMs)],
    ['timeout', formatDuration(timeoutMs)],
    ...(failures === 1 ? [] : [['failures', `${failures}`] as const]),
    ...(successes === 1 ? [] : [['successes', `${successes}`] as const]),
    ...(user === null ? [] : [['user', user] as const]),
    ...(group === null ? [] : [['group', group] as const]),
  ];
}

/** keepalived hears of processes from the kernel. We look once a second, and may take a while. */
const processTimeoutMs = 10 * secondMs;

function timesOf({words, body}: Statement) {
  const count = (value: number): number => within(value, 1, 1_000);
  if (words[0] !== 'vrrp_script') {
    const looks = (word: string): number =>
      count(1 + (numberOf(body, word) ?? numberOf(body, 'delay') ?? 0));
    const [fall, rise] = [looks('terminate_delay'), looks('fork_delay')];
    return {intervalMs: secondMs, timeoutMs: processTimeoutMs, fall, rise};
  }
  const intervalMs = within((numberOf(body, 'interval') || 1) * secondMs, 100, dayMs);
  const timeoutMs = (numberOf(body, 'timeout') ?? 0) * secondMs || intervalMs;
  return {
    intervalMs,
    timeoutMs: within(timeoutMs, secondMs, hourMs),
    fall: count(numberOf(body, 'fall') ?? 1),
    rise: count(numberOf(body, 'rise') ?? 1),
  };
}

/** The kernel keeps only the first 15 characters of a name. */
const nameCharsMax = 15;

function processCheck(body: Statement['body']): string | null {
  const [, program, ...words] = named(body, 'process')[0]?.words ?? [];
  if (program === undefined) return null;
  const literal = (text: string): string => text.replaceAll(/[$()*+.?[\\^{|]/g, '\\$&');
  const match = named(body, 'param_match').at(-1);
  const way = match?.words[1] ?? 'exact';
  const isExact = (words.length > 0 || match !== undefined) && way === 'exact';
  const end = isExact ? '$' : way === 'partial' && words.length > 0 ? '' : '( |$)';
  const isWhole = words.length > 0 || match !== undefined || isOn(body, 'full_command');
  const pattern = isWhole
    ? `-f ${quotedWord(`^${literal([program, ...words].join(' '))}${end}`)}`
    : `-x ${quotedWord(literal(program.replace(/^.*\//, '').slice(0, nameCharsMax)))}`;
  const most = numberOf(body, 'quorum_max');
  const least = numberOf(body, 'quorum') ?? (most === 0 ? 0 : 1);
  if (least === 1 && most === null) return `pgrep ${pattern}`;
  const upper = most === null ? '' : ` -a $n -le ${most}`;
  return `/bin/sh -c ${quotedWord(`n=$(pgrep -c ${pattern}); test $n -ge ${least}${upper}`)}`;
}
