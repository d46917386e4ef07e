/** Reads orders and colocations, with their sets, tags and roles, as ties between two resources. */

import type {Place} from '../../../config/findings/place.ts';
import {isDevice, isDrbd, isWorkload} from './agents.ts';
import {infinity, isFalse, scoreOf, type Cib, type Primitive} from './cib.ts';
import type {Context} from './context.ts';
import {attribute, below, type Element} from './xml.ts';

interface Side {
  readonly id: string;
  /** Empty for a bundle. */
  readonly members: readonly Primitive[];
  /** The role or action, in lower case. Empty if none is given. */
  readonly word: string;
  /** True if it means any instance of a promotable agent, and not its primary. */
  readonly isInstance: boolean;
}

/** `second` depends on `first`. */
export interface Tie extends Place {
  readonly kind: 'order' | 'colocation';
  readonly first: Side;
  readonly second: Side;
  /** An order has INFINITY if it is mandatory, else 0. */
  readonly score: number;
  /** The setting because of which nothing in ha can stand for the tie. */
  readonly strange: string | null;
}

type Pair = Pick<Tie, 'first' | 'second' | 'score'>;

export function tiesOf(context: Context): readonly Tie[] {
  const {cib} = context;
  const kinds = ['primitive', 'group', 'clone', 'master', 'bundle', 'template', 'tag'];
  const known = new Set(below(cib.root, ...kinds).map((one) => attribute(one, 'id')));
  const bundled = below(cib.root, 'bundle').flatMap((one) => [one, ...below(one, 'primitive')]);
  const exists = ({id, members}: Side): boolean =>
    members.length > 0 || bundled.some((one) => attribute(one, 'id') === id);
  return cib.constraints.flatMap((element) => {
    nameStrangers(context, element, known);
    if (element.name !== 'rsc_order' && element.name !== 'rsc_colocation') return [];
    const read = element.name === 'rsc_order' ? orderOf : colocationOf;
    return pairsOf(cib, element)
      .filter(({first, second}) => exists(first) && exists(second))
      .map((pair) => read(context, element, pair));
  });
}

/** Warns about a constraint that refers to an unknown resource or to a fence device. */
function nameStrangers({cib, notes}: Context, element: Element, known: ReadonlySet<string>): void {
  const place = cib.placeOf(element);
  const ids = [
    ...['rsc', 'with-rsc', 'first', 'then'].flatMap((key) => element.attributes.get(key) ?? []),
    ...below(element, 'resource_ref').map((ref) => attribute(ref, 'id')),
  ];
  for (const id of ids) {
    if (!known.has(id)) notes.missing(place, `${id}: no resource has this name`);
    else if (cib.membersOf(id).every(isDevice) && cib.membersOf(id).length > 0) {
      const why = 'in ha, fence devices need no placement: every node can use them';
      notes.needless(place, `constraints on ${id}`, why);
    }
  }
}

function colocationOf({cib}: Context, element: Element, pair: Pair): Tie {
  const role = [pair.first, pair.second].find(
    ({word}) => !/^(?:|started|master|promoted)$/.test(word),
  );
  const other = [...element.attributes].find(
    ([name, value]) => /-(?:attribute|instance)$/.test(name) && value !== '#uname',
  );
  const strange = role === undefined ? (other?.join('=') ?? null) : `the role ${role.word}`;
  return {...cib.placeOf(element), ...pair, kind: 'colocation', strange};
}

function orderOf({cib, differences}: Context, element: Element, pair: Pair): Tie {
  const parts = [element, ...below(element, 'resource_set')];
  const isOff = (name: string): boolean => parts.some((one) => isFalse(attribute(one, name)));
  const common = {...cib.placeOf(element), kind: 'order'} as const;
  const words = [pair.first.word || 'start', pair.second.word || 'start'];
  const isSerial = parts.some((one) => /^serialize$/i.test(attribute(one, 'kind')));
  // "Stop a, then stop b" also means "start b, then start a".
  const isReverse = words.every((one) => /^(?:stop|demote)$/.test(one)) && !isOff('symmetrical');
  if (isSerial || !(isReverse || words.every((one) => /^(?:start|promote)$/.test(one)))) {
    const strange = isSerial ? 'kind=Serialize' : `"${words.join(' then ')}"`;
    return {...common, ...pair, score: 0, strange};
  }
  const [first, second] = isReverse ? [pair.second, pair.first] : [pair.first, pair.second];
  for (const name of pair.score === 0 ? [] : ['symmetrical', 'require-all'].filter(isOff)) {
    differences.lost(second.members.filter(isWorkload), `${name}=false of an order`);
  }
  const isOneOf = parts
    .slice(1)
    .some(
      (set) =>
        isFalse(attribute(set, 'require-all')) &&
        set.children.some((ref) => cib.named(attribute(ref, 'id')).includes(first.id)),
    );
  const score = pair.score === 0 || isOneOf ? 0 : infinity;
  return {...common, first, second, score, strange: null};
}

function sidesOf(cib: Cib, name: string, written: string): readonly Side[] {
  const word = written.toLowerCase();
  return cib.named(name).map((id) => {
    const members = cib.membersOf(id);
    // A secondary of DRBD is of no use to anything, so a constraint can only mean the primary.
    const hasRoles = members.some(
      (one) => cib.resourceOf(one).clone === 'promotable' && !isDrbd(one),
    );
    return {id, members, word, isInstance: hasRoles && !/^(?:master|promoted?|demote)$/.test(word)};
  });
}

function scoreIn(element: Element, otherwise: number): number {
  const kind = attribute(element, 'kind');
  if (kind !== '') return /^mandatory$/i.test(kind) ? infinity : 0;
  return element.attributes.has('score') ? scoreOf(attribute(element, 'score')) : otherwise;
}

const crossed = (left: readonly Side[], right: readonly Side[], score: number): readonly Pair[] =>
  left.flatMap((first) => right.map((second) => ({first, second, score})));

function pairsOf(cib: Cib, element: Element): readonly Pair[] {
  const score = scoreIn(element, infinity);
  if (below(element, 'resource_set').length > 0) return pairsInSets(cib, element, score);
  const of = (name: string): string => attribute(element, name);
  const side = (name: string, word: string): readonly Side[] => sidesOf(cib, of(name), word);
  if (element.name === 'rsc_colocation') {
    return crossed(side('with-rsc', of('with-rsc-role')), side('rsc', of('rsc-role')), score);
  }
  const action = of('first-action');
  return crossed(side('first', action), side('then', of('then-action') || action), score);
}

interface ResourceSet {
  readonly members: readonly (readonly Side[])[];
  /** False if the members do not depend on each other (`sequential=false`). */
  readonly isChain: boolean;
  readonly score: number;
}

/**
 * Returns the pairs of dependent resources in a constraint with sets. In an order, each set depends
 * on the set before it. In a colocation, each set depends on the set after it.
 */
function pairsInSets(cib: Cib, element: Element, score: number): readonly Pair[] {
  const isOrder = element.name === 'rsc_order';
  const sets = below(element, 'resource_set').map((set) => ({
    members: below(set, 'resource_ref').map((one) =>
      sidesOf(cib, attribute(one, 'id'), attribute(set, isOrder ? 'action' : 'role')),
    ),
    isChain: !isFalse(attribute(set, 'sequential')),
    score: scoreIn(set, score),
  }));
  return sets.flatMap((set, at) => {
    const before = sets[at - 1];
    const inside = pairsInSet(set);
    if (before === undefined) return inside;
    const [first, second] = isOrder
      ? [before.members, set.members]
      : // The first member of a sequential set depends on the last member of the next set.
        [
          set.isChain ? set.members.slice(-1) : set.members,
          before.isChain ? before.members.slice(0, 1) : before.members,
        ];
    return [...inside, ...crossed(first.flat(), second.flat(), score)];
  });
}

/**
 * Returns the pairs of dependent resources within one resource set. Only a sequential set has any:
 * each member depends on the member before it. With a negative score (anti-colocation), each member
 * must avoid all earlier members, so it is paired with every one of them.
 */
function pairsInSet({members, isChain, score}: ResourceSet): readonly Pair[] {
  if (!isChain) return [];
  return members.flatMap((own, at) => {
    const before = members.slice(score < 0 ? 0 : Math.max(0, at - 1), at);
    return crossed(before.flat(), own, score);
  });
}

/** True for an order between clones in which each instance waits for the one on its own node. */
export function isInterleaved(cib: Cib, {kind, first, second}: Tie): boolean {
  const [parent, child] = [first, second].map(({members: [one]}) => one && cib.resourceOf(one));
  if (kind !== 'order' || parent === undefined || child === undefined) return false;
  const areClones = parent.clone !== 'no' && child.clone !== 'no';
  return areClones && !isFalse(child.meta.get('interleave') ?? 'false');
}
