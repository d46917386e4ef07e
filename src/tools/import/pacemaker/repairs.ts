/**
 * Carries over what happens after a failure: how often each resource is checked, whether it is
 * restarted or moved, and what restarts with it. The report names what no key can say.
 */

import {formatDuration} from '../../../base/common/duration.ts';
import {dayMs, secondMs} from '../../../config/read/spans.ts';
import type {Key, PlannedSection} from '../plan.ts';
import {isDrbd} from './agents.ts';
import {infinity, isFalse, scoreOf, type Operation, type Primitive} from './cib.ts';
import type {Relation} from './relations.ts';
import {checkTimeoutOf, durationOf, everyMs, monitorsOf} from './sections.ts';
import {unitWith, type Unit, type UnitSource} from './units.ts';

/** The most that `restarts` and `start_retries` allow. It stands for Pacemaker's INFINITY. */
const countMax = 100;

const unchecked: Key = ['check_interval', '0'];

const nearestRemark =
  'Its monitor had an interval below its timeout, which check_interval does not allow. It got ' +
  'the nearest one that is allowed: "monitor" of the service, or its check_timeout.';

/** What is written for each `on-fail` that has no exact form, and what the report says. */
const inexact = new Map<string, readonly [onFail: string, text: string]>([
  ['stop', ['ignore', 'a failure is only reported. Pacemaker stopped it for good']],
  ['fence', ['move', 'the service moves. To reset the node, write monitor_action = reboot']],
  ['standby', ['move', 'its service moves, but the other services stay on the node']],
  ['demote', ['restart', 'it is restarted. Pacemaker only demoted it']],
]);

/** The monitor that decides: that of the primary, else the most frequent one. */
function decidingOf(one: Primitive): Operation | undefined {
  const monitors = monitorsOf(one);
  const isOfPrimary = ({values}: Operation): boolean =>
    /^(?:master|promoted)$/i.test(values.get('role') ?? '');
  return monitors.find(isOfPrimary) ?? monitors[0];
}

const wordOf = (one: Primitive, operation: Operation | undefined): string =>
  (operation?.values.get('on-fail') ?? one.onFail ?? 'restart').toLowerCase();

/** A resource without a monitor never fails, and `block` leaves a failed one alone. */
function reactionOf(one: Primitive): string {
  const monitor = decidingOf(one);
  return monitor === undefined ? 'ignore' : wordOf(one, monitor).replace('block', 'ignore');
}

function isBlocked(one: Primitive): boolean {
  const monitor = decidingOf(one);
  return monitor !== undefined && wordOf(one, monitor) === 'block';
}

/** How often Pacemaker restarted it on one node. */
function restartsOf({meta}: Primitive): number {
  const threshold = scoreOf(meta.get('migration-threshold') ?? '');
  return threshold < 1 ? countMax : Math.min(countMax, threshold - 1);
}

const wasRestarted = (one: Primitive): boolean =>
  /^(?:restart|demote)$/.test(reactionOf(one)) && restartsOf(one) > 0;
const movesInTheEnd = (one: Primitive): boolean =>
  !/^(?:ignore|stop)$/.test(reactionOf(one)) && !(wasRestarted(one) && isEndless(one));
const isEndless = (one: Primitive): boolean => restartsOf(one) === countMax;

const forgetMsOf = ({meta}: Primitive): number =>
  Math.min(365 * dayMs, durationOf(meta.get('failure-timeout')) ?? 0);

function limitsOf(one: Primitive): readonly Key[] {
  if (isEndless(one)) return [];
  const restart: Key = ['restart', String(restartsOf(one))];
  if (restartsOf(one) === 0) return [restart];
  const forgetMs = forgetMsOf(one);
  return [restart, ['failure_timeout', forgetMs === 0 ? '0' : formatDuration(forgetMs)]];
}

function intervalOf(one: Primitive): number | null {
  const [monitor] = monitorsOf(one);
  return monitor === undefined ? null : Math.min(dayMs, Math.max(secondMs, everyMs(monitor)));
}

/** `monitor` may be below a timeout, so it serves those who can have no interval of their own. */
function monitorMsOf({enabled, members}: Unit): number | null {
  const lists = [enabled, members].flatMap((list) => [
    list.filter((one) => (intervalOf(one) ?? Infinity) < checkTimeoutOf(one)),
    list,
  ]);
  const found = lists
    .map((list) => list.flatMap((one) => intervalOf(one) ?? []))
    .find((intervals) => intervals.length > 0);
  return found === undefined ? null : Math.min(...found);
}

/** The order in which ha starts them. */
const startOrderOf = ({enabled}: Unit): readonly Primitive[] =>
  enabled.toSorted((left, right) => Number(isDrbd(right)) - Number(isDrbd(left)));

const idsOf = (list: readonly Primitive[]): readonly string[] => list.map(({id}) => id);

export class Repairs {
  readonly #source: UnitSource;
  /** For each primitive, those that Pacemaker restarted with it. */
  readonly #dependants: ReadonlyMap<Primitive, ReadonlySet<Primitive>>;

  constructor(source: UnitSource) {
    this.#source = source;
    this.#dependants = dependantsOf(source);
  }

  /** The keys of [DEFAULT]. */
  serviceKeys(unit: Unit): readonly Key[] {
    const monitorMs = monitorMsOf(unit);
    const isFatal = !isFalse(this.#source.cib.properties.get('start-failure-is-fatal') ?? '');
    const retries = isFatal ? 0 : Math.min(...unit.enabled.map(restartsOf));
    const ofChecks: readonly Key[] = [
      ['monitor', formatDuration(monitorMs ?? 0)],
      ['timeout_fails', 'yes'],
      ['restarts', String(countMax)],
    ];
    return [
      ...(monitorMs === null ? [] : ofChecks),
      ...(this.#isUnchecked(unit) ? [unchecked] : []),
      ...(this.#freezes(unit) ? [['monitor_action', 'freezestop'] as const] : []),
      ['start_retries', String(retries)],
    ];
  }

  sectionOf(unit: Unit, one: Primitive): Required<Pick<PlannedSection, 'keys' | 'remarks'>> {
    const follows: readonly Key[] = this.#follows(unit, one) ? [['restart_after', 'yes']] : [];
    const wantedMs = intervalOf(one);
    if (wantedMs === null) {
      if (this.#isCopy(one)) return {keys: [['on_fail', 'ignore'], ...follows], remarks: []};
      const own = this.#isUnchecked(unit) ? [] : [unchecked];
      return {keys: [...own, ...limitsOf(one), ...follows], remarks: []};
    }
    const monitorMs = monitorMsOf(unit)!;
    const ownMs = Math.max(wantedMs, checkTimeoutOf(one));
    const ratioOf = (ms: number): number => Math.max(ms / wantedMs, wantedMs / ms);
    const usedMs = ratioOf(monitorMs) <= ratioOf(ownMs) ? monitorMs : ownMs;
    return {
      keys: [
        ...(usedMs === monitorMs ? [] : [['check_interval', formatDuration(usedMs)] as const]),
        ...this.#answerOf(unit, one),
        ...follows,
      ],
      remarks: usedMs === wantedMs ? [] : [nearestRemark],
    };
  }

  /** Names each resource to which a failure does something else than under Pacemaker. */
  nameDifferences(units: readonly Unit[], relations: readonly Relation[]): void {
    const running = units.filter(({runs}) => runs);
    for (const unit of running) {
      for (const one of unit.enabled) {
        this.#nameReaction(unit, one);
        this.#nameRestarts(running, unit, one);
      }
      this.#namePrimary(unit, relations);
      this.#nameBans(unit, relations);
    }
    for (const relation of relations) this.#nameAffinity(relation, relations);
    const banned = running
      .flatMap(({enabled}) => enabled)
      .filter((one) => movesInTheEnd(one) && forgetMsOf(one) === 0);
    if (banned.length === 0) return;
    this.#source.notes.changed(
      'Without failure-timeout, a resource stayed away from a node on which it had failed too ' +
        'often. ha tries that node again by itself.',
    );
  }

  /** The probe of a copy also tells whether a takeover would lose data, so it never ends. */
  #isCopy(one: Primitive): boolean {
    return this.#source.cib.resourceOf(one).clone === 'promotable' || isDrbd(one);
  }

  #hasRoles(one: Primitive): boolean {
    return this.#isCopy(one) && !isDrbd(one);
  }

  /** A primary that restarts from its disk can lose data, so it only does so up to a threshold. */
  #isReplaced(one: Primitive): boolean {
    return this.#hasRoles(one) && wasRestarted(one) && isEndless(one);
  }

  #restartsInPlace(one: Primitive): boolean {
    return wasRestarted(one) && !this.#isReplaced(one);
  }

  #isUnchecked({members}: Unit): boolean {
    return members.every((one) => intervalOf(one) === null && !this.#isCopy(one));
  }

  /** `monitor_action` is for the whole service, so no other member may rely on a move. */
  #freezes({enabled}: Unit): boolean {
    const hasRoles = enabled.some((one) => this.#hasRoles(one));
    const stops = enabled.some((one) => reactionOf(one) === 'stop');
    return stops && !hasRoles && enabled.every((one) => /^(?:stop|ignore)$/.test(reactionOf(one)));
  }

  #answerOf(unit: Unit, one: Primitive): readonly Key[] {
    const reaction = reactionOf(one);
    if (reaction === 'stop' && this.#freezes(unit)) return [['restart', '0']];
    const onFail = inexact.get(reaction)?.[0] ?? reaction;
    return onFail === 'move' || onFail === 'ignore' ? [['on_fail', onFail]] : limitsOf(one);
  }

  #follows(unit: Unit, one: Primitive): boolean {
    const order = startOrderOf(unit);
    const before = order.slice(0, Math.max(0, order.indexOf(one)));
    return before.some((other) => this.#dependants.get(other)!.has(one));
  }

  #nameReaction(unit: Unit, one: Primitive): void {
    const {notes, fates} = this.#source;
    const reaction = reactionOf(one);
    const dependants = this.#dependants.get(one)!;
    if (reaction === 'stop' && this.#freezes(unit)) {
      const others = unit.enabled.filter((other) => other !== one && !dependants.has(other));
      this.#add(others, [one], (ids) => `also stops for good if ${ids} fails`);
    } else if (!/^(?:restart|ignore)$/.test(reaction)) {
      const text = inexact.get(reaction)?.[1] ?? 'unknown value; it is restarted';
      notes.missing(decidingOf(one)!, `${one.id} monitor on-fail=${reaction}: ${text}`);
    }
    const isLeftDown = reaction === 'stop' && !this.#freezes(unit);
    if (isLeftDown || isBlocked(one)) {
      const running = [...dependants].filter((other) => fates.get(other)!.word === 'runs');
      this.#add(running, [one], (ids) => `keeps running if ${ids} fails. Pacemaker stopped it`);
    }
    for (const name of ['start', 'promote', 'stop', 'demote']) {
      const operation = one.operations.find((other) => other.name === name);
      const word = wordOf(one, operation);
      const isStop = /^(?:stop|demote)$/.test(name);
      const isUsed = operation !== undefined || /^(?:start|stop)$/.test(name);
      if (!isUsed || word === 'restart' || (isStop && word === 'fence')) continue;
      const way = isStop
        ? '"stop_failed" in [cluster] decides what follows a failed stop'
        : 'after a failed start the other nodes try';
      notes.missing(operation ?? one, `on-fail=${word} of ${name}: ${way}`);
    }
  }

  #nameRestarts(running: readonly Unit[], unit: Unit, one: Primitive): void {
    const order = startOrderOf(unit);
    const ours = this.#follows(unit, one) ? order.slice(0, order.indexOf(one)) : [];
    const isTheirs = (cause: Primitive): boolean => this.#dependants.get(cause)!.has(one);
    const more = ours.filter((cause) => this.#restartsInPlace(cause) && !isTheirs(cause));
    this.#add([one], more, (ids) => `restarts with ${ids}, which it did not in Pacemaker`);
    // A child only stops before the last instance of a clone.
    const fewer = running.flatMap(({enabled, instances}) =>
      enabled.filter((cause) => {
        const isSpared =
          this.#restartsInPlace(cause) || (instances !== null && movesInTheEnd(cause));
        return isSpared && isTheirs(cause) && !ours.includes(cause);
      }),
    );
    this.#add([one], fewer, (ids) => `Pacemaker restarted it with ${ids}. In ha it keeps running`);
  }

  #namePrimary(unit: Unit, relations: readonly Relation[]): void {
    const beside = relations
      .filter(({key, from, to}) => key === 'hard_affinity' && to === unit && from.runs)
      .flatMap(({from}) => reachedFrom(from, relations));
    this.#add(
      [...unit.enabled, ...beside],
      unit.enabled.filter((one) => this.#isReplaced(one)),
      (ids) =>
        `moves or restarts if the primary of ${ids} fails, because a standby takes over. ` +
        `Pacemaker could promote the same node again. For that, give ${ids} the key restart`,
    );
    const causes = unit.enabled.filter((one) => this.#hasRoles(one) && movesInTheEnd(one));
    for (const one of causes) {
      this.#add([one], [one], () => 'returns as a standby where Pacemaker banned it for failures');
    }
    const children = relations
      .filter(({key, from, to}) => key === 'parents' && to === unit && from.runs)
      .flatMap(({from}) => reachedFrom(from, relations))
      .filter((one) => !beside.includes(one));
    const text = 'Pacemaker could keep it running';
    this.#add(children, causes, (ids) => `restarts if ${ids} has failed for good. ${text}`);
  }

  /** A blocked failure counts for `migration-threshold`, and so does an ignored one of a clone. */
  #wasBannedInPlace(one: Primitive): boolean {
    if (decidingOf(one) === undefined || restartsOf(one) > 0) return false;
    const isClone = this.#source.cib.resourceOf(one).clone !== 'no';
    return isClone ? reactionOf(one) === 'ignore' : isBlocked(one);
  }

  #nameBans(unit: Unit, relations: readonly Relation[]): void {
    const {cib, ties} = this.#source;
    this.#add(
      reachedFrom(unit, relations),
      unit.enabled.filter((one) => this.#wasBannedInPlace(one)),
      (ids) => `stays if ${ids} fails. Pacemaker could move or stop it for migration-threshold`,
    );
    const joins = ties.filter(
      ({kind, score, first}) =>
        kind === 'colocation' && score === infinity && unitWith([unit], first.members) === unit,
    );
    const partnersOf = (one: Primitive): readonly Primitive[] =>
      joins
        .filter(({second}) =>
          cib.resourceOf(one).members.some((own) => second.members.includes(own)),
        )
        .flatMap(({first}) => first.members);
    // The ban of a resource moves its partner, but not always a primary, or the partner's partner.
    const isFar = (one: Primitive): boolean =>
      partnersOf(one).some((other) => this.#isCopy(other) || partnersOf(other).length > 0);
    this.#add(
      reachedFrom(unit, relations),
      unit.enabled.filter((one) => movesInTheEnd(one) && isFar(one)),
      (ids) => `moves or restarts if ${ids} has failed for good. Pacemaker could leave it alone`,
    );
  }

  #nameAffinity({key, from, to, tie}: Relation, relations: readonly Relation[]): void {
    if (key !== 'hard_affinity' || !from.runs) return;
    const wasBeside = (one: Relation): boolean =>
      one.key === key && one.from === from && one.to === to && one.tie.kind === 'colocation';
    if (tie.kind === 'order' && !relations.some(wasBeside)) {
      this.#add(
        reachedFrom(from, relations),
        to.enabled.filter(movesInTheEnd),
        (ids) => `moves or restarts if ${ids} has failed for good on the node of ${from.name}`,
      );
    }
    const blocked = to.instances === null ? [] : to.enabled.filter(isBlocked);
    const text = 'Pacemaker moved it to another instance';
    this.#add(reachedFrom(from, relations), blocked, (ids) => `stays if ${ids} fails. ${text}`);
    if (to.instances !== null || from.instances !== null) return;
    this.#add(
      reachedFrom(to, relations),
      from.enabled.filter((one) => movesInTheEnd(one) || this.#wasBannedInPlace(one)),
      (ids) => `may stay or stop if ${ids} has failed for good. Pacemaker could move it instead`,
    );
  }

  #add(
    concerned: readonly Primitive[],
    causes: readonly Primitive[],
    textOf: (ids: string) => string,
  ): void {
    if (causes.length === 0) return;
    const through = idsOf(causes);
    const text = `${textOf(through.join(' or '))}.`;
    this.#source.differences.add(concerned, {effect: 'failure', through}, text);
  }
}

/** The resources of the service, and of all that stop when it moves. */
function reachedFrom(unit: Unit, relations: readonly Relation[]): readonly Primitive[] {
  const reached = new Set([unit]);
  for (const leader of reached) {
    for (const {key, from, to} of relations) {
      if (/^(?:hard_affinity|parents)$/.test(key) && to === leader && from.runs) reached.add(from);
    }
  }
  return [...reached].flatMap(({enabled}) => enabled);
}

/** A restart goes on through the later members of a group, and through mandatory orders. */
function dependantsOf({cib, ties}: UnitSource): ReadonlyMap<Primitive, ReadonlySet<Primitive>> {
  const inGroups = cib.resources.flatMap(({members}) =>
    members
      .slice(1)
      .map((one, at) => [members[at]!, one] as const)
      .filter(([, one]) => !isFalse(one.meta.get('ordered') ?? '')),
  );
  const ordered = ties
    .filter(({kind, score, strange}) => kind === 'order' && score === infinity && strange === null)
    .flatMap(({first, second}) =>
      first.members.flatMap((cause) => second.members.map((one) => [cause, one] as const)),
    );
  const next = Map.groupBy([...inGroups, ...ordered], ([cause]) => cause);
  return new Map(
    cib.primitives.map((first) => {
      const reached = new Set([first]);
      for (const cause of reached) for (const [, one] of next.get(cause) ?? []) reached.add(one);
      reached.delete(first);
      return [first, reached];
    }),
  );
}
