/**
 * Rule L16: alerts can be believed. Each node runs the logic of the alerts, and all send to
 * one receiver. They only read the engines, without timers or chance, so they change no run.
 */

import type {Entry} from '../../../operator/alerts/book.ts';
import {causesOf, type Cause} from '../../../operator/alerts/causes.ts';
import type {Due} from '../../../operator/alerts/due.ts';
import {Teller} from '../../../operator/alerts/teller.ts';
import type {AlertConfig} from '../../../config/options/alert.ts';
import type {DaemonView} from '../../../operator/control/daemon-view.ts';
import {view, type Engine} from '../../../engine/index.ts';
import type {ServiceView} from '../../../state/view-services.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {isOfAbsence} from '../../../base/common/outage.ts';
import {aged, isPresent, runsTwice} from '../../../operator/status/model.ts';
import {problemsOf} from '../../../operator/status/problems.ts';
import {isProtected} from '../../../operator/status/unguarded.ts';
import type {Observer, Turn} from '../observer.ts';
import type {World} from '../world.ts';
import {noteJudged} from './coverage.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';

const alert: AlertConfig = {
  name: 'alert#1',
  way: {kind: 'command', argv: [], recipient: null},
  passwordFile: null,
  caFile: null,
  severity: 'warning',
  services: null,
  nodes: null,
  afterMs: 0,
  remindMs: 0,
  timeoutMs: 10_000,
  place: {file: 'cluster.conf', line: 1},
};

const lookMs = 10_000;
/** At the end the cluster stands still, and the alerts get these pauses to catch up, ms. */
const catchUpMs = [60_000, 60_000, 60_000, 900_000, 60_000, 60_000, 60_000];

interface Process {
  readonly engine: Engine;
  readonly teller: Teller;
  lines: readonly string[];
}

export const unalerted: readonly Excuse<Cause>[] = [
  {when: 'The problem has only the severity `note`.', covers: ({severity}) => severity === 'note'},
];

export const stillOpen: readonly Excuse<{
  readonly world: World;
  readonly cause: Cause;
  readonly views: readonly DaemonView[];
}>[] = [
  {
    when:
      'An alert stays open while a node is powered off, because nobody can tell whether that ' +
      "node's problems have been resolved.",
    covers: ({world, views}) => views.length < world.nodes.length,
  },
  {
    when:
      'An alert stays open while its service is not running anywhere, or while a more serious ' +
      'problem masks the one that it reports.',
    covers: ({cause, views}) => isCovered(cause, views),
  },
];

export class Alerts implements Observer {
  readonly #world: World;
  readonly #report: Report;
  readonly #processes = new Map<NodeName, Process>();
  /** The alerts that are open at the receiver, by id. */
  readonly #open = new Map<string, Cause>();
  #idCount = 0;
  #nextMs = 0;
  /** How far the clock of the alerts is ahead of the world's. */
  #aheadMs = 0;

  constructor(world: World, report: Report) {
    this.#world = world;
    this.#report = report;
  }

  onEffects({atMs}: Turn): void {
    if (atMs < this.#nextMs) return;
    this.#nextMs = atMs + lookMs;
    for (const seen of this.#views()) this.#look(seen);
  }

  /** An alert is lost with the last state directory that has it. */
  onStateReplaced(node: NodeName): void {
    const lost = this.#bookOf(node);
    this.#processes.delete(node);
    const known = new Set(this.#world.nodes.flatMap((one) => this.#bookOf(one)).map(({id}) => id));
    for (const {id} of lost) if (!known.has(id)) this.#open.delete(id);
  }

  checkEnd(): void {
    const views = this.#views();
    let passedMs = 0;
    for (const ms of catchUpMs) {
      passedMs += ms;
      this.#aheadMs += ms;
      for (const seen of views) this.#look(aged(seen, passedMs));
    }
    const problems = views.flatMap((seen) => causesOf(seen) ?? []);
    const open = [...this.#open.values()];
    for (const {key} of problems.filter((one) => !isExcused(unalerted, one))) {
      if (open.some((one) => one.key === key)) continue;
      this.#broken(null, `no alert is open for ${key}`);
    }
    for (const cause of open) {
      if (problems.some(({key}) => key === cause.key)) continue;
      if (isExcused(stillOpen, {world: this.#world, cause, views})) continue;
      this.#broken(null, `the alert for ${cause.key} is open, but the problem is over`);
    }
  }

  #views(): readonly DaemonView[] {
    return this.#world.nodes.flatMap((node) => {
      const daemon = this.#world.daemon(node);
      if (daemon === null || daemon.paused) return [];
      // A later time would advance the engine's clock.
      return [view(daemon.engine, daemon.engine.nowMs) as DaemonView];
    });
  }

  #bookOf(node: NodeName): readonly Entry[] {
    return this.#processes.get(node)?.teller.book ?? [];
  }

  /** A new daemon reads the saved list. */
  #processOf(node: NodeName): Process {
    const {engine} = this.#world.daemon(node)!;
    const known = this.#processes.get(node);
    if (known?.engine === engine) return known;
    const teller = new Teller(node, this.#bookOf(node), () => `id-${(this.#idCount += 1)}`);
    const fresh = {engine, teller, lines: teller.lines(this.#nowMs())};
    this.#processes.set(node, fresh);
    return fresh;
  }

  #nowMs(): number {
    return this.#world.clock.nowMs() + this.#aheadMs;
  }

  #look(seen: DaemonView): void {
    const world = this.#world;
    const own = this.#processOf(seen.node);
    const nowMs = this.#nowMs();
    const reached = seen.nodes
      .filter((one) => !one.local && isPresent(one) && world.connects(seen.node, one.name))
      .filter(({name}) => world.daemon(name)?.paused === false);
    const heard = new Map(reached.map(({name}) => [name, this.#processOf(name).lines]));
    const isJoined = own.teller.look({view: seen, heard, moves: [], nowMs});
    for (const due of isJoined ? own.teller.due(alert, nowMs) : []) {
      this.#receive(due, seen);
      own.teller.sent(alert, due, {ok: true, text: ''}, nowMs);
    }
    own.lines = own.teller.lines(nowMs);
  }

  #receive({what, entry: {id, cause}}: Due, seen: DaemonView): void {
    noteJudged('L16');
    if (what === 'problem') {
      if (this.#open.has(id)) this.#broken(seen.node, `the alert for ${cause.key} came twice`);
      this.#open.set(id, cause);
      return;
    }
    this.#open.delete(id);
    const service = seen.services.find(({name}) => name === cause.service);
    const isAway = runsNowhere(service) && !service.frozen && service.orchestrate !== 'no';
    if ((isOfAbsence(cause.kind) && isAway) || causesOf(seen)!.some(({key}) => key === cause.key)) {
      this.#broken(seen.node, `the all-clear for ${cause.key} came while it lasts`);
    }
  }

  #broken(node: NodeName | null, text: string): void {
    this.#report({rule: 'L16', node, service: null, text});
  }
}

/** A clone has no owner. */
function runsNowhere(service: ServiceView | undefined): service is ServiceView {
  return service?.owner === null && (service.flex?.up ?? 0) === 0;
}

/** True if the fault is still there, and the status only names a worse one in its place. */
function isCovered({key, kind, service, node}: Cause, views: readonly DaemonView[]): boolean {
  return views.some((seen) => {
    if (kind === 'LINK') return problemsOf(seen).some(({id}) => id === key);
    if (kind === 'UNPROTECTED') return !isProtected(seen);
    const isBroken = problemsOf(seen).some(
      (one) => one.code === 'RESOURCE_BROKEN' && one.service === service && one.node === node,
    );
    if (kind === 'RESOURCE_UNKNOWN' && isBroken) return true;
    const found = seen.services.find(({name}) => name === service);
    if (kind === 'FROZEN' && found?.frozen === true && runsTwice(found)) return true;
    const word = found?.instances.find((one) => one.node === node)?.readiness?.word ?? 'ready';
    return runsNowhere(found) || (kind === 'NOT_READY' && word !== 'ready');
  });
}
