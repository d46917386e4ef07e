/** Says what the guard has done, and will do, on a node whose daemon does not answer. */

import {someOf} from '../../base/common/plural.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import type {GuardView} from '../../state/view-protection.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {formatAge} from '../../base/common/duration.ts';
import {reasons} from '../../base/common/reasons.ts';
import {isPresent} from './model.ts';

interface Note {
  readonly date: string;
  readonly news: Omit<NonNullable<GuardView['last']>, 'ageMs'>;
}

const namesMax = 8;
const listed = (names: readonly string[]): string => someOf(names, namesMax);

/** `view` is the last status that the daemon has saved. `notes` are in the order of time. */
export function unattendedSentences(
  view: DaemonView,
  notes: readonly Note[],
  wallMs: number,
): readonly string[] {
  const latest = new Map(notes.map((note) => [note.news.service, note]));
  const alike = Map.groupBy(latest.values(), ({news}) => `${news.kind} ${news.remains.join()}`);
  const held = view.services.filter(
    ({name, instances}) => !latest.has(name) && instances.some(({local}) => local?.hold),
  );
  return [
    ...[...alike.values()].map((group) => doneText(group, wallMs)),
    ...(view.guard?.state === 'holding' ? threats(view, held) : []),
  ];
}

function doneText(group: readonly Note[], wallMs: number): string {
  const {date, news} = group.at(-1)!;
  const age = formatAge(Math.max(0, wallMs - Date.parse(date)));
  const left = news.remains.length === 0 ? '' : ` (${news.remains.join('; ')})`;
  const names = listed(group.map((note) => note.news.service));
  return `${names}, at ${date} (${age} ago): ${reasons[`guard-${news.kind}`]}${left}.`;
}

function threats({nodes}: DaemonView, held: readonly ServiceView[]): readonly string[] {
  const named = (isAddress: boolean): string =>
    listed(
      held.filter((one) => (one.serviceClass === 'address') === isAddress).map(({name}) => name),
    );
  const [leased, addresses] = [named(false), named(true)];
  const isAlone = !nodes.some((node) => !node.local && isPresent(node));
  const ends =
    `Unless a daemon is back in time, the guard suspends or stops ${leased} when the lease ` +
    `expires.` +
    (isAlone ? ' It waits only while all other nodes are known to be powered off.' : '');
  const removes = `The guard removes the addresses of ${addresses} before another node adds them.`;
  return [...(leased === '' ? [] : [ends]), ...(addresses === '' ? [] : [removes])];
}
