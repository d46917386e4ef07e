/** Tells an incident in a few plain words: its cause, what the nodes did, and the time away. */

import {formatAge} from '../../../base/common/duration.ts';
import {reasons} from '../../../base/common/reasons.ts';
import {word, type EventRecord} from '../events.ts';
import {actorOf} from './moments.ts';
import {whileStarted, type Absence, type Episode} from './track.ts';

const namesMax = 3;
const boundWords = {exact: '', most: 'up to ', least: 'at least '} as const;

export function sentenceOf(episode: Episode): string {
  const {why, node, absences, backMs, atMs} = episode;
  const deeds = new Map<string, string[]>();
  const add = (who: string, deed: string): void => {
    deeds.set(who, [...(deeds.get(who) ?? []), deed]);
  };
  const fence = episode.records.findLast(
    ({kind, data}) => kind === 'fence' && 'off' in data && data['found'] !== true,
  );
  if (fence !== undefined && !hasLostPower(episode)) {
    add(fence.node, fenceDeed(fence, episode.isMutual ? word(fence.data['over']) : 'it'));
  }
  for (const to of new Set(absences.flatMap((one) => one.to ?? []))) {
    const isInPlace = to === node && whileStarted.has(why);
    const isRestart = isInPlace && episode.records.some(({kind}) => kind === 'plan');
    if (isInPlace && !isRestart) continue;
    const own = absences.filter((one) => one.to === to);
    const hasRun = episode.first.data['from'] !== 'STARTING';
    const deed = why === 'address-removed' ? 'added it again' : 'restarted it';
    const again = hasRun && own.every(({from}) => from === to) ? ' again' : '';
    add(to, isRestart ? deed : `started ${names(own)}${again}`);
  }
  const done = [...deeds].map(([who, what]) => `${who} ${what.join(' and ')}`).join(', ');
  const children = absences.filter(({isChild}) => isChild);
  const along = children.length === 0 ? '' : `${names(children)} had to stop too`;
  const parts = [along, done, ...results(absences)];
  if (absences.length === 0 && 'upOn' in episode.first.data)
    parts.push('Other instances kept running');
  if (backMs !== null && absences.length === 0) {
    const what = episode.isMutual ? 'They reached each other' : `${node} was reachable`;
    const who = done === '' ? what : what.replace(/^They /, 'they ');
    parts.push(`${who} again after ${formatAge(backMs - atMs)}`);
  }
  const joined = parts.filter((part) => part !== '').join('; ');
  const rest = joined.replace(/^they /, 'They ');
  const cause = why === 'silent' ? silenceText(episode) : causeText(episode);
  return rest === '' ? `${cause}.` : `${cause}. ${rest}.`;
}

/** Only a node that its device has found on is known to have been switched off. */
function fenceDeed({data: {off, before}}: EventRecord, whom: string): string {
  if (off !== true) return `could not fence ${whom}`;
  return before === 'on' ? `powered ${whom} off` : `fenced ${whom}`;
}

/** True if the fence device has reported the node as off without an order to switch it off. */
export function hasLostPower({records, node}: Episode): boolean {
  const fences = records.filter(({kind, data}) => kind === 'fence' && data['over'] === node);
  if (fences.some(({data}) => data['before'] === 'on')) return false;
  // The `off` of an attempt that has failed may have arrived.
  const first = fences.find(({data}) => 'off' in data);
  const isFound = ({cause}: EventRecord) => cause.detail.includes(`${node} already has no power`);
  return first?.data['before'] === 'off' || fences.some(isFound);
}

function silenceText(episode: Episode): string {
  const {node, first, records, isMutual, isKept} = episode;
  if (first.data['automatic'] === false) return `An operator requested the fencing of ${node}`;
  if (first.kind === 'fence') return `${node} might still have run a service`;
  if (isMutual) return `${[node, first.node].sort().join(' and ')} lost contact`;
  if (hasLostPower(episode)) return `${node} lost power`;
  const what = isKept
    ? `${node}'s daemon was stopped for maintenance`
    : `${node} became unreachable`;
  const isConfirmed = records.some(({cause}) => cause.reason === 'operator-confirmed-dead');
  return isConfirmed ? `${what}, and an operator confirmed that it was powered off` : what;
}

const causes: Readonly<Record<string, string>> = {
  'failback': '{node} gave {what} back to the preferred node',
  'node-drained': '{who} drained {node}',
  'node-leaving': "{node}'s daemon was shut down",
  'shutdown': "{node}'s daemon was shut down",
  'frozen-by-operator': '{who} stopped {what} on {node}',
  'operator-order': '{who} stopped {what} on {node}',
  'lease-lost': '{node} could not renew its lease and had to stop {what}',
  'guard-suspended': '{node} could not renew its lease and had to suspend {what}',
  'clients-elsewhere': 'Clients could not reach {what} on {node}',
  'clients-cut-off': 'Clients could not reach {what} on {node}',
  'stalled': '{node} was paused while it ran {what}',
  'found-stopped': '{what} was found stopped on {node}',
  'unverified-reboot': '{node} was rebooted while it ran {what}',
  'resource-failed': '{what} failed on {node}',
  'monitor-freezestop': '{what} failed on {node} and was frozen',
  'restarting-resource': 'A resource of {what} failed on {node}',
  'address-removed': 'Another program removed an address of {what} on {node}',
  'resource-broken': 'A resource of {what} failed on {node}',
  'resource-unknown': 'A check of {what} gave no clear answer on {node}',
  'not-serving': '{what} accepted no new clients on {node}',
  'commits-waiting': 'Commits of {what} had to wait on {node}',
  'track-failed': 'A check of {what} failed on {node}',
  'reservation-lost': '{node} lost its reservation on the disks of {what}',
  'higher-epoch': '{what} ran on two nodes (split brain), and {node} gave way',
  'start-failed-clean': '{what} failed to start on {node}',
  'undo-failed': '{what} failed to start on {node}',
  'not-possible-now': '{what} could not start on {node}',
  'parent-down': '{what} was stopped on {node}, because a service that it needs went down',
  'stop-failed': '{what} failed to stop on {node}',
  'service-down': '{what} stayed down although it should run',
};

const ordered: Readonly<Record<string, string>> = {
  switch: '{who} requested a switchover of {what} from {node}',
  restart: '{who} requested a restart of {what}',
};

function causeText({why, node, first, order, absences}: Episode): string {
  const {verb} = (order?.data['command'] ?? {}) as {readonly verb?: unknown};
  const own = absences.filter(({isChild}) => isChild !== true);
  const words: Readonly<Record<string, string>> = {
    node,
    who: order === null ? 'An operator' : actorOf(order),
    what: own.length === 0 ? word(first.service) : names(own),
  };
  const general = entry(reasons, why) ?? why;
  const form =
    entry(ordered, word(verb)) ?? entry(causes, why) ?? `{what} ended on {node}: ${general}`;
  return form.replaceAll(/\{(node|who|what)\}/g, (_, key: string) => words[key]!);
}

function entry(table: Readonly<Record<string, string>>, key: string): string | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined;
}

function results(absences: readonly Absence[]): readonly string[] {
  const tell = (state: Absence['state'], text: (own: readonly Absence[]) => string): string => {
    const own = absences.filter((one) => one.state === state);
    return own.length === 0 ? '' : text(own);
  };
  return [
    tell('closed', (own) => awayText(own, own.length === absences.length)),
    tell('open', (own) => `${names(own)} ${own.length === 1 ? 'is' : 'are'} not back yet`),
    tell('doubted', (own) => `${names(own)} may still run on ${own[0]!.from}`),
    tell('untimed', (own) => `${names(own)} ${was(own)} down for an unknown time`),
  ];
}

const isMany = (own: readonly Absence[]): boolean =>
  own.some(({service}) => service !== own[0]!.service);
const was = (own: readonly Absence[]): string => (isMany(own) ? 'were' : 'was');
const awayMs = ({fromMs, toMs}: Absence): number => toMs! - fromMs;

function awayText(own: readonly Absence[], isAll: boolean): string {
  if (own.every(({to}) => to === null)) return `${names(own)} then failed`;
  const longest = own.reduce((a, b) => (awayMs(b) > awayMs(a) ? b : a));
  const bound = own.length > 1 && longest.bound === 'exact' ? 'most' : longest.bound;
  const who = isMany(own) && isAll && own.every(({to}) => to !== null) ? 'they' : names(own);
  return `${who} ${was(own)} down for ${boundWords[bound]}${spanText(awayMs(longest))}`;
}

function names(absences: readonly Absence[]): string {
  const all = [...new Set(absences.map(({service}) => service))].sort();
  const shown = all.length > namesMax ? [...all.slice(0, 2), `${all.length - 2} more`] : all;
  return shown.length === 1 ? shown[0]! : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}

/** `formatAge` would make "2 min" of 149 s, which is too rough for an outage. */
export function spanText(ms: number): string {
  if (ms < 120_000) return formatAge(ms);
  const [smallMs, large, small] = ms < 7_200_000 ? [1_000, 'min', 's'] : [60_000, 'h', 'min'];
  const count = Math.round(ms / smallMs);
  return `${Math.floor(count / 60)} ${large}${count % 60 === 0 ? '' : ` ${count % 60} ${small}`}`;
}
