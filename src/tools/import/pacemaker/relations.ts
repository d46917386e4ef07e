/**
 * Turns ties into keys such as `parents`. Each tie gets one outcome, so none can vanish: it holds
 * within one service, it becomes keys, or the report names it.
 */

import {isAddress, isDevice, isDrbd, isWorkload} from './agents.ts';
import {infinity} from './cib.ts';
import {isInterleaved, type Tie} from './ties.ts';
import {stickinessOf, unitWith, type Unit, type UnitSource} from './units.ts';

export const relationKeys = [
  'parents',
  'soft_parents',
  'hard_affinity',
  'hard_anti_affinity',
  'soft_affinity',
  'soft_anti_affinity',
] as const;
type RelationKey = (typeof relationKeys)[number];

/** The file of `from` has `key = to`. */
export interface Relation {
  readonly key: RelationKey;
  readonly from: Unit;
  readonly to: Unit;
  readonly tie: Tie;
}

type Outcome =
  | {readonly word: 'kept'; readonly relations: readonly Relation[]}
  | {readonly word: 'needless'; readonly why: string}
  /** `relations` is what comes nearest to the tie. */
  | {readonly word: 'lost'; readonly why: string; readonly relations: readonly Relation[]};

const holds: Outcome = {word: 'kept', relations: []};
const lost = (why: string): Outcome => ({word: 'lost', why, relations: []});

export function relationsOf(source: UnitSource, units: readonly Unit[]): readonly Relation[] {
  const {ties, notes, differences} = source;
  const found: Relation[] = [];
  // If services would wait for each other, the last tie is lost. So the strongest ones come first.
  const rank = ({kind, score}: Tie): number => (kind === 'colocation' ? 0 : score > 0 ? 1 : 2);
  for (const tie of ties.toSorted((left, right) => rank(left) - rank(right))) {
    const {kind, first, second, score} = tie;
    const title =
      kind === 'order'
        ? `${first.id} before ${second.id}`
        : `${second.id} ${score < 0 ? 'apart from' : 'with'} ${first.id}`;
    const outcome = outcomeOf(source, tie, {units, found});
    if (outcome.word === 'needless') notes.needless(tie, title, outcome.why);
    else found.push(...outcome.relations);
    if (outcome.word !== 'lost') continue;
    notes.missing(tie, `${title}: ${outcome.why}`);
    // A colocation also pulls at the resource that it names. An optional order places nothing.
    const sides = kind === 'colocation' ? [second, first] : score === 0 ? [] : [second];
    for (const unit of sides.map(({members}) => unitWith(units, members))) {
      if (unit?.runs === true) differences.lost(unit.enabled, `"${title}"`);
    }
  }
  return found;
}

interface Known {
  readonly units: readonly Unit[];
  readonly found: readonly Relation[];
}

function outcomeOf(source: UnitSource, tie: Tie, {units, found}: Known): Outcome {
  const {kind, first, second, score, strange} = tie;
  if (kind === 'colocation' && score === 0) {
    return {word: 'needless', why: 'a score of 0 has no effect'};
  }
  const [to, from] = [unitWith(units, first.members), unitWith(units, second.members)];
  if (to === undefined || from === undefined) {
    const {id, members} = to === undefined ? first : second;
    const isBuiltIn = members.length > 0 && !members.some(isWorkload);
    const isEverywhere = members.every((one) => source.cib.resourceOf(one).clone !== 'no');
    const placesNothing =
      kind === 'order' || (isEverywhere && score > 0) || second.members.some(isDevice);
    return isBuiltIn && placesNothing
      ? {word: 'needless', why: 'ha needs no resource to watch or fence a node'}
      : lost(`${id} is disabled, or was not imported`);
  }
  if (strange !== null) return lost(`ha has no ${kind} with ${strange}`);
  if (to === from) return inside(tie, from);
  const relations = keysOf(source, {tie, from, to}, units).map((key) => ({key, from, to, tie}));
  if (relations.some(isWait) && waitsFor(to, from, found)) {
    return lost(`${to.name} already waits for ${from.name}, so ${from.name} now starts first`);
  }
  if (!first.isInstance && !second.isInstance) return {word: 'kept', relations};
  const {id} = first.isInstance ? first : second;
  return {word: 'lost', why: onlyPrimary(id), relations};
}

const onlyPrimary = (id: string): string =>
  `in ha only the primary of ${id} has relations, and its standbys start by themselves`;

function inside({kind, first, second, score}: Tie, {name, members}: Unit): Outcome {
  if (second.isInstance) return lost(onlyPrimary(second.id));
  if (kind === 'colocation') return score > 0 ? holds : lost(`both are in the service ${name}`);
  if (second.members.some(isDrbd) && !first.members.every(isDrbd)) {
    return lost(
      'ha always starts DRBD before OCF agents and systemd units. If DRBD depends on a ' +
        'device, define that device in a [disk#N] section',
    );
  }
  const last = members.findLastIndex((one) => first.members.includes(one));
  const isKept = last < members.findIndex((one) => second.members.includes(one));
  return isKept ? holds : lost(`this contradicts another order in the service ${name}`);
}

function keysOf(
  source: UnitSource,
  pair: Omit<Relation, 'key'>,
  units: readonly Unit[],
): readonly RelationKey[] {
  const {tie, from, to} = pair;
  const {kind, first, score} = tie;
  if (kind === 'order') {
    // As a parent, the primary would stop its children at each failover.
    if (score === 0 || first.isInstance) return ['soft_parents'];
    // Pacemaker waited for every instance, and so for the one beside the child.
    const isEverywhere =
      fillsItsNodes(source, to, units) &&
      [...from.scores.keys()].every((one) => to.scores.has(one));
    const isBeside = from.instances === null && isEverywhere;
    const isLocal = to.instances !== null && (isBeside || isInterleaved(source.cib, tie));
    return isLocal ? ['parents', 'hard_affinity'] : ['parents'];
  }
  if (score < 0) return [score === -infinity ? 'hard_anti_affinity' : 'soft_anti_affinity'];
  // Its `nodes` are already limited to those that have an instance.
  if (first.isInstance) return [];
  return [score === infinity || followsPrimary(source, pair) ? 'hard_affinity' : 'soft_affinity'];
}

/** True for a clone with an instance on each of its nodes, wherever other services run. */
function fillsItsNodes({ties}: UnitSource, clone: Unit, units: readonly Unit[]): boolean {
  const needed = new Set([clone]);
  for (const unit of needed) {
    if (unit.instances !== unit.scores.size) return false;
    for (const {kind, first, second, score} of ties) {
      if (kind !== 'colocation' || unitWith(units, second.members) !== unit) continue;
      const other = unitWith(units, first.members);
      if (other !== undefined && score === -infinity) return false;
      if (other !== undefined && score === infinity && !first.isInstance) needed.add(other);
    }
  }
  return true;
}

/**
 * True if a finite score kept a resource at the primary wherever that went. `soft_affinity` would
 * leave it behind, and an address is of no use there.
 */
function followsPrimary({cib}: UnitSource, {tie, from}: Omit<Relation, 'key'>): boolean {
  const isPrimary = tie.first.members.some((one) => cib.resourceOf(one).clone === 'promotable');
  if (!isPrimary || from.resources.some(({clone}) => clone !== 'no')) return false;
  const scores = [...from.scores.values()];
  const against = Math.max(0, stickinessOf(cib, from)) + Math.max(...scores) - Math.min(...scores);
  return tie.score > against || tie.second.members.some(isAddress);
}

const isWait = ({key}: Relation): boolean => key.endsWith('parents') || key === 'hard_affinity';

function waitsFor(start: Unit, end: Unit, relations: readonly Relation[]): boolean {
  const reached = new Set([start]);
  for (const unit of reached) {
    for (const one of relations) if (one.from === unit && isWait(one)) reached.add(one.to);
  }
  return reached.has(end);
}
