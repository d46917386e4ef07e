/**
 * Names where a service may run differently although all its constraints were carried over.
 * Pacemaker adds up the scores of the whole cluster. ha places each service by its own list.
 */

import {isDrbd} from './agents.ts';
import {infinity, isFalse, isTrue, isUnmanaged, type Primitive} from './cib.ts';
import type {Relation} from './relations.ts';
import type {Unit, UnitSource} from './units.ts';

export function nameDoubts(
  source: UnitSource,
  units: readonly Unit[],
  relations: readonly Relation[],
): void {
  const running = units.filter(({runs}) => runs);
  nameClusterSettings(source, running);
  for (const unit of running) {
    nameEqualNodes(source, unit);
    nameSettings(source, unit);
    nameSeparate(source, unit);
    nameStoppedScores(source, unit);
    for (const one of unit.enabled) {
      nameMember(source, unit, one);
      nameNegative(source, one);
    }
  }
  const active = relations.filter(({from, to}) => from.runs && to.runs);
  for (const relation of active) {
    nameRelation(source, relation);
    nameInstanceRules(source, relation);
    nameEarlyStart(source, relation, active);
    nameFirstInstance(source, relation);
  }
  for (const relation of relations) nameInfluence(source, relation, relations);
  nameReserved(source, relations);
  nameFollowers(source, active);
}

const hasChoice = ({scores, instances}: Unit): boolean => scores.size > (instances ?? 1);

function nameEqualNodes({differences}: UnitSource, unit: Unit): void {
  if (!hasChoice(unit)) return;
  for (const score of new Set(unit.scores.values())) {
    const nodes = [...unit.scores.keys()].filter((node) => unit.scores.get(node) === score);
    if (nodes.length < 2) continue;
    const text =
      `Where ${nodes.join(', ')} have the same score, Pacemaker took the one with the fewest ` +
      'resources. ha takes the first one in "nodes".';
    differences.add(unit.enabled, {effect: 'elsewhere', nodes, isGeneral: true}, text);
  }
}

/** These took part in the choice for all services, so one line says it for all. */
function nameClusterSettings({cib, differences}: UnitSource, running: readonly Unit[]): void {
  const all = running.flatMap(({enabled}) => enabled);
  const tell = (cause: string): void => {
    const text = `Any service may run elsewhere, or where it did not run, because ${cause}.`;
    differences.add(all, {effect: 'any', isGeneral: true}, text);
  };
  const strategy = cib.properties.get('placement-strategy') ?? 'default';
  if (strategy !== 'default' && all.some(({hasLoad}) => hasLoad)) tell('ha ignores utilization');
  const used = cib.nodes.filter((node) => running.some(({scores}) => scores.has(node)));
  for (const mode of ['standby', 'maintenance']) {
    const nodes = used.filter((node) => isTrue(cib.attributesOf(node).get(mode) ?? ''));
    if (nodes.length > 0) tell(`the ${mode} of ${nodes.join(', ')} is not imported`);
  }
}

/** Settings of the members that took part in Pacemaker's choice. */
function nameSettings({differences}: UnitSource, {name, enabled}: Unit): void {
  const lose = (what: string): void => differences.lost(enabled, what);
  for (const {meta} of enabled) {
    if (isFalse(meta.get('collocated') ?? '')) lose('collocated=false');
    if (Number(meta.get('resource-stickiness')) < 0) lose('a negative stickiness');
  }
  const unmanaged = enabled.find(isUnmanaged);
  if (unmanaged === undefined) return;
  const text = `ha neither starts nor moves ${name}, because ${unmanaged.id} was unmanaged.`;
  differences.add(enabled, {effect: 'fewer'}, text);
}

/** Two resources share a service because a third one needs both. Nothing else tied them. */
function nameSeparate({cib, ties, fates, differences}: UnitSource, unit: Unit): void {
  const isOwn = (one: Primitive): boolean => unit.enabled.includes(one);
  const followers = ties
    .filter(
      ({kind, score, first}) =>
        kind === 'colocation' && score === infinity && first.members.some(isOwn),
    )
    .filter(
      ({first, second}) =>
        !second.members.some((one) => cib.resourceOf(one) === cib.resourceOf(first.members[0]!)),
    )
    .flatMap(({second}) => second.members);
  const leaders = unit.resources.filter(
    ({members}) => !members.some((one) => followers.includes(one)),
  );
  if (leaders.length < 2 || unit.enabled.every((one) => fates.get(one)!.nodes.length < 2)) return;
  const text =
    `Pacemaker could put ${leaders.map(({id}) => id).join(', ')} on different nodes, and then ` +
    'stopped what needs them together. ha keeps them on one node.';
  differences.add(unit.enabled, {effect: 'any'}, text);
}

function nameStoppedScores({locations, differences}: UnitSource, unit: Unit): void {
  for (const one of unit.members.filter((member) => !unit.enabled.includes(member))) {
    const {scores} = locations.of(one);
    if ([...unit.scores.keys()].every((node) => (scores.get(node) ?? 0) >= 0)) continue;
    differences.lost(unit.enabled, `the negative score of ${one.id}, which is disabled`);
  }
}

function nameMember(source: UnitSource, unit: Unit, one: Primitive): void {
  const {cib, fates, locations, differences} = source;
  const {id, clone, instances} = cib.resourceOf(one);
  const before = clone === 'promotable' ? locations.nodesOf(one) : fates.get(one)!.nodes;
  const nodes = before.filter((node) => !unit.scores.has(node));
  if (nodes.length > 0) {
    const text = `no longer on ${nodes.join(', ')}, where the whole of ${unit.name} cannot run.`;
    differences.add([one], {effect: 'fewer', nodes}, text);
  }
  if (clone !== 'promotable') return;
  if (instances < before.length) differences.lost(unit.enabled, `clone-max=${instances} of ${id}`);
  if (isDrbd(one) || new Set(unit.scores.values()).size < 2) return;
  const text =
    `Pacemaker added locations to the scores of the agent of ${id}. ha promotes the node with ` +
    'the best score of the agent, and among equal ones the first in "nodes".';
  differences.add(unit.enabled, {effect: 'elsewhere'}, text);
}

function nameNegative({fates, differences}: UnitSource, one: Primitive): void {
  const fate = fates.get(one)!;
  const nodes = fate.unbanned.filter((node) => !fate.nodes.includes(node));
  if (nodes.length === 0) return;
  const text =
    `never on ${nodes.join(', ')}, because of a negative score. In Pacemaker, stickiness or a ` +
    'colocation could outweigh it.';
  differences.add([one], {effect: 'fewer', nodes}, text);
}

/** Pacemaker applies these colocations instance by instance, with results that no key has. */
function nameInstanceRules({differences}: UnitSource, {key, from, to}: Relation): void {
  if (to.instances === null) return;
  if (key === 'hard_anti_affinity' && from.instances !== null) {
    const text = `Pacemaker could put an instance beside one of ${to.name}. ha never does.`;
    differences.add(from.enabled, {effect: 'any'}, text);
  } else if (/^soft_.*affinity$/.test(key)) {
    const text = `Pacemaker could stop it for its colocation with ${to.name}. ${key} does not.`;
    differences.add(from.enabled, {effect: 'any'}, text);
  }
}

function nameRelation({differences}: UnitSource, {key, from, to, tie}: Relation): void {
  if (key === 'soft_parents') return;
  const least = Number(to.resources[0]!.meta.get('clone-min') ?? '1');
  if (key === 'parents' && least > 1) differences.lost(from.enabled, `clone-min of ${to.name}`);
  if (key === 'hard_affinity' && tie.kind === 'colocation' && tie.score < infinity) {
    const text = `runs only beside the primary of ${to.name}. Pacemaker also ran it without one.`;
    differences.add(from.enabled, {effect: 'fewer'}, text);
  } else if (!key.startsWith('soft_')) {
    const others = from.enabled.filter((one) => !tie.second.members.includes(one));
    const text = `${key} = ${to.name} came from ${tie.second.id}, and binds all of ${from.name}.`;
    // Where Pacemaker stopped the one member, ha may find another node for all of them.
    const mayMove = key !== 'parents' && others.length > 0 && hasChoice(from);
    differences.add(mayMove ? from.enabled : others, {effect: mayMove ? 'any' : 'fewer'}, text);
  } else if (hasChoice(from)) {
    const text =
      `Pacemaker weighed the colocation with ${to.name} against other scores. In ha, ${key} ` +
      `counts before "nodes", but only at a start, and does not wait for ${to.name}.`;
    differences.add(from.enabled, {effect: 'elsewhere'}, text);
  }
}

function nameEarlyStart(
  {notes}: UnitSource,
  {key, from, to}: Relation,
  relations: readonly Relation[],
): void {
  if (key !== 'parents' || (to.instances ?? 1) === 1) return;
  const isBeside = (one: Relation): boolean => one.key === 'hard_affinity' && one.to === to;
  if (relations.some((one) => one.from === from && isBeside(one))) return;
  notes.changed(
    `${from.enabled.map(({id}) => id).join(', ')}: starts when the first instance of ${to.name} ` +
      'is up, also if its own node has none yet. Pacemaker waited for all of them.',
  );
}

function nameFirstInstance({notes}: UnitSource, {key, from, to}: Relation): void {
  if (key !== 'hard_affinity' || from.instances !== null || (to.instances ?? 1) === 1) return;
  if (new Set(from.scores.values()).size < 2) return;
  notes.changed(
    'A service that needs an instance of a clone starts where the first one is up, also if it ' +
      'prefers another node. It only moves there with failback = auto.',
  );
}

/** Even a stopped resource pulls at the one that its colocation names. */
function nameInfluence(
  {differences}: UnitSource,
  {key, from, to, tie}: Relation,
  relations: readonly Relation[],
): void {
  if (tie.kind !== 'colocation' || !to.runs || !hasChoice(to)) return;
  const isIndifferent =
    new Set([...to.scores.keys()].map((node) => from.scores.get(node))).size === 1 &&
    !relations.some(
      (one) =>
        one.tie.kind === 'colocation' && (one.to === from || (one.from === from && one.to !== to)),
    );
  if (key === 'hard_affinity' && isIndifferent) return;
  const text = `Pacemaker also weighed which nodes suit ${from.name}. ha does not.`;
  differences.add(to.enabled, {effect: 'elsewhere'}, text);
}

/** Pacemaker also gives a node to a resource that can not start because of an order. */
function nameReserved({differences}: UnitSource, relations: readonly Relation[]): void {
  const waiting = new Set(relations.filter(({key}) => key === 'parents').map(({from}) => from));
  for (const unit of waiting) {
    for (const {key, from} of relations.filter(({to}) => to === unit)) {
      if (key === 'hard_affinity') waiting.add(from);
      if (!key.endsWith('anti_affinity') || !from.runs) continue;
      const text = `unlike Pacemaker, ha keeps no node free while ${unit.name} waits for a parent.`;
      differences.add(from.enabled, {effect: 'any'}, text);
    }
  }
}

/** A service that is bound to another one inherits its differences. */
function nameFollowers({differences}: UnitSource, relations: readonly Relation[]): void {
  const hard = relations.filter(({key}) => !key.startsWith('soft_'));
  const [open, quiet] = [new Set(hard), new Set<Relation>()];
  // It has a node whichever of them the other one takes.
  const goesAlong = ({from, to}: Relation): boolean =>
    [...to.scores.keys()].every((node) => from.scores.has(node)) &&
    hard.every((one) => one.from !== from || one.key === 'parents' || one.to === to);
  for (let before = Infinity; open.size - quiet.size < before;) {
    before = open.size - quiet.size;
    for (const relation of open) {
      const {key, from, to} = relation;
      const effects = differences.effectsOn(to.enabled);
      const isMoved = (effect: string): boolean => effect === 'elsewhere' || effect === 'choice';
      if (effects.every((effect) => key === 'parents' && isMoved(effect))) continue;
      const through = to.enabled.map(({id}) => id);
      if (effects.every((effect) => effect === 'choice') && goesAlong(relation)) {
        quiet.add(relation);
        const text =
          'A service with an affinity follows the choice among nodes with the same score.';
        differences.add(from.enabled, {effect: 'elsewhere', through, isGeneral: true}, text);
        continue;
      }
      open.delete(relation);
      const text = `may move or stop if the place of ${through.join(', ')} changes.`;
      differences.add(from.enabled, {effect: 'any', through}, text);
    }
  }
}
