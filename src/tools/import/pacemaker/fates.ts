/**
 * Decides for each primitive whether it runs after the import, and on which nodes it can. Whatever
 * needs a resource that does not run, does not run either.
 */

import {isReporter, isWorkload, whyUnsupported} from './agents.ts';
import {infinity, isStopped, isTrue, type Primitive} from './cib.ts';
import type {Context} from './context.ts';
import type {Locations} from './locations.ts';
import {isInterleaved, type Tie} from './ties.ts';

export interface Fate {
  /**
   * `stopped`: Pacemaker did not run it either. `held`: it has lost something that it needs.
   * `dropped`: it gets no section.
   */
  readonly word: 'runs' | 'stopped' | 'held' | 'dropped';
  readonly why: string;
  /** For a promotable resource, the nodes that can have its primary. */
  readonly nodes: readonly string[];
  /** `nodes`, and those with a negative score that other scores could have outweighed. */
  readonly unbanned: readonly string[];
}

export interface FateSource extends Context {
  readonly locations: Locations;
  readonly ties: readonly Tie[];
  /** What `ha check` has said against the sections of these primitives. */
  readonly refused: ReadonlyMap<string, string>;
}

interface Need {
  readonly who: Primitive;
  readonly what: Primitive;
  readonly isBeside: boolean;
}

export function fatesOf(source: FateSource): ReadonlyMap<Primitive, Fate> {
  const fates = new Map(source.cib.primitives.map((one) => [one, ownFate(source, one)]));
  const needs = needsOf(source);
  for (let isOpen = true; isOpen;) {
    isOpen = false;
    for (const need of needs) {
      const before = fates.get(need.who)!;
      const after = withNeed(before, need, fates.get(need.what)!);
      fates.set(need.who, after);
      isOpen ||= after.word !== before.word || sizeOf(after) < sizeOf(before);
    }
  }
  for (const [one, fate] of fates) nameFate(source, one, fate);
  return fates;
}

const sizeOf = ({nodes, unbanned}: Fate): number => nodes.length + unbanned.length;

function ifAnyNode(fate: Fate): Fate {
  if (fate.nodes.length > 0) return fate;
  return fate.unbanned.length === 0
    ? {...fate, word: 'stopped', why: 'the constraints allow it on no node'}
    : {...fate, word: 'held', why: 'all its nodes have a negative score'};
}

function ownFate({cib, locations, ties, refused}: FateSource, one: Primitive): Fate {
  const resource = cib.resourceOf(one);
  const {promoted, condition} = locations.of(one);
  const from = (least: number): readonly string[] =>
    locations.nodesOf(one, least).filter((node) => promoted.get(node) !== -infinity);
  const places = {nodes: from(0), unbanned: from(1 - infinity)};
  const fate = (word: Fate['word'], why: string): Fate => ({word, why, ...places});
  const fault = isWorkload(one) ? (refused.get(one.id) ?? whyUnsupported(resource, one)) : null;
  if (fault !== null) return fate('dropped', fault);
  if (isStopped(one)) return fate('stopped', 'it has target-role=Stopped');
  if (isTrue(cib.properties.get('stop-all-resources') ?? '')) {
    return fate('stopped', 'the cluster has stop-all-resources=true');
  }
  if (resource.instances === 0) return fate('stopped', 'it has clone-max=0');
  const role = one.meta.get('target-role') ?? '';
  if (resource.clone === 'promotable' && /^(?:slave|unpromoted)$/i.test(role)) {
    return fate('held', `it has target-role=${role}, and ha would promote it`);
  }
  if (condition !== null) return fate('held', `it depends on ${condition}, which ha cannot check`);
  for (const {first, second, score, strange} of ties) {
    if (score !== infinity || !second.members.includes(one)) continue;
    if (first.members.length === 0) return fate('held', lacking(first.id));
    if (strange !== null) return fate('held', `it depends on ${first.id} with ${strange}`);
  }
  return ifAnyNode(fate('runs', ''));
}

const lacking = (id: string): string => `it depends on ${id}, which was not imported`;

function needsOf({cib, ties}: FateSource): readonly Need[] {
  const inGroups = cib.resources.flatMap(({members}) =>
    members.slice(1).map((who, at) => ({who, what: members[at]!, isBeside: true})),
  );
  const tied = ties
    .filter(({score, strange}) => score === infinity && strange === null)
    .flatMap((tie) => {
      const isBeside = tie.kind === 'colocation' || isInterleaved(cib, tie);
      const needed = tie.first.members;
      return tie.second.members.flatMap((who) => needed.map((what) => ({who, what, isBeside})));
    });
  return [...inGroups, ...tied];
}

function withNeed(own: Fate, {what, isBeside}: Need, other: Fate): Fate {
  const common = (list: 'nodes' | 'unbanned'): readonly string[] =>
    own[list].filter((node) => !isBeside || other[list].includes(node));
  const next = {...own, nodes: common('nodes'), unbanned: common('unbanned')};
  if (own.word !== 'runs') return next;
  if (other.word === 'runs') return ifAnyNode(next);
  if (other.word === 'dropped') return {...next, word: 'held', why: lacking(what.id)};
  return {...next, word: other.word, why: `it depends on ${what.id}, which is not started`};
}

const stoppedText =
  'What Pacemaker kept stopped is not started automatically. A comment in its section says why.';

function nameFate({cib, notes, differences}: Context, one: Primitive, {word, why}: Fate): void {
  if (word === 'dropped' || isReporter(one)) {
    const way = `${one.type} only works with Pacemaker; see [track#N] and [alert#N] instead`;
    notes.missing(one, `${one.id}: ${isReporter(one) ? way : why}`);
    differences.add([one], {effect: 'fewer'}, 'not imported, and will run nowhere.');
  } else if (word !== 'runs' && isWorkload(one)) {
    const text = `ha will not start it automatically, because ${why}.`;
    // Pacemaker runs the standbys of a resource that it can not promote.
    const ran = word === 'held' || (cib.resourceOf(one).clone === 'promotable' && !isStopped(one));
    if (ran) differences.add([one], {effect: 'fewer'}, text);
    else notes.changed(stoppedText);
  }
}
