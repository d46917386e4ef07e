/**
 * One engine on a desk: inputs by hand, effects as readable lines, a peer that speaks when told to.
 */

import {retriesOfMemory} from '../../src/config/older-keys.ts';
import {plainPlacement} from '../../src/config/options/placement.ts';
import {baseDefaults} from '../../src/config/declare/base.ts';
import type {ClusterConfig, ServiceClass, ServiceConfig} from '../../src/config/types.ts';
import type {LeftoverKind} from '../../src/state/ports.ts';
import {admit, createEngine, nextDueMs, step, view} from '../../src/engine/index.ts';
import type {
  Command,
  Effect,
  Engine,
  Input,
  NodeFacts,
  ServiceFacts,
} from '../../src/engine/index.ts';
import {noNodeFacts, type FenceFact} from '../../src/state/saved-state.ts';
import type {PlanOutcome, ProbeOutcome} from '../../src/failover/types.ts';
import type {GuardReport} from '../../src/guard/types.ts';
import {keyedChecksum} from '../../src/heartbeat/keyed-checksum.ts';
import {diskId, linkId, nodeName, resourceId, serviceName} from '../../src/base/common/ids.ts';
import type {NodeName, ServiceName} from '../../src/base/common/ids.ts';
import type {Readiness} from '../../src/base/common/readiness.ts';
import {clusterSettings} from '../../src/config/options/cluster-keys.ts';
import {witnessConfig} from '../../src/config/cluster/arbitrator.ts';

/** What an operator's freeze says. */
export const freeze = {
  by: 'root',
  why: '',
  since: '2026-01-01T00:00:00Z',
  untilMs: null,
  until: null,
};
export const node1 = nodeName('node1');
export const node2 = nodeName('node2');
export const web = serviceName('web');
export const link = linkId('hb#1');
export const disk = diskId('hb#2');
const place = {file: 'cluster.conf', line: 1};

/** Returns a witness for these nodes. Nothing connects to it. */
export function witnessOf({ttlMs = 10_000, nodes = [node1, node2]} = {}) {
  const none = {ca: null, cert: null, key: null, user: null, password: null};
  const files = new Map(nodes.map((node) => [node, none]));
  const access = {endpoints: ['http://192.0.2.1:2379'], prefix: '/understudy', files, place};
  return witnessConfig({id: diskId('arbitrator#1'), ...access}, {ttlMs, timeoutMs: null}, 0.0005);
}

export function serviceConfig(change: Partial<ServiceConfig> = {}): ServiceConfig {
  return {
    name: web,
    nodes: [node1, node2],
    serviceClass: 'none',
    orchestrate: 'ha',
    resources: [
      {
        ...baseDefaults,
        rid: resourceId('script'),
        type: 'script',
        script: '/opt/web',
        checkScript: '',
        probe: 'status',
        startMs: 10_000,
        stopMs: 10_000,
        probeMs: 2_000,
        place,
      },
    ],
    monitorMs: 0,
    restarts: 0,
    ...retriesOfMemory(0),
    monitorActions: [],
    origin: 'service',
    placement: plainPlacement,
    drpnodes: [],
    filesCopy: null,
    digest: 'd',
    place,
    ...change,
  };
}

export function clusterConfig(options: {
  serviceClass?: ServiceClass;
  disk?: boolean;
  service?: Partial<ServiceConfig>;
  change?: Partial<ClusterConfig>;
}): ClusterConfig {
  const serviceClass = options.serviceClass ?? 'none';
  const nodes = new Map([
    [node1, 0],
    [node2, 2],
  ]);
  const diskConfig = {
    id: disk,
    device: new Map([
      [node1, '/dev/sdb'],
      [node2, '/dev/sdb'],
    ]),
    slotBlock: nodes,
    slotBlocks: 2,
    ioMs: 1_000,
    renewMs: 2_000,
    deadMs: 8_000,
    leaseMs: 8_000,
    waitMs: 9_010,
    place,
  };
  return {
    ...clusterSettings([]),
    name: 'desk',
    nodes: [node1, node2],
    quorum: null,
    timing: {
      beatMs: 1_000,
      deadMs: 5_000,
      delayMs: 50,
      stallMs: 1_000,
      graceMs: 3_050,
      dampingMs: 300_000,
      startupFencingMs: 900_000,
      holdDownMsMax: 60_000,
      clockErrorRatio: 0.0005,
    },
    links: [
      {id: link, kind: 'unicast', deadMs: 5_000, ttl: 1, loopback: false, ends: new Map(), place},
    ],
    disks: options.disk === true ? [diskConfig] : [],
    services: [serviceConfig({serviceClass, ...options.service})],
    fences: [],
    arrays: [],
    watchdogs: new Map(),
    pings: new Map(),
    witness: null,
    digest: '0123456789abcdef',
    ...options.change,
  };
}

/** The cause and the hint, if the engine does not let these files come into force. */
export function whyRefused(engine: Engine, files: ClusterConfig): readonly string[] | null {
  const admission = admit(files, engine);
  return admission.way === 'refuse' ? admission.lines : null;
}

/** What the last daemon of this boot knew of a service that it had started. */
export const startedHere: ServiceFacts = {
  epoch: 4,
  owner: true,
  frozen: null,
  freeze: null,
  failed: null,
  lastAction: 'started',
  bootId: 'boot-1',
  underWay: null,
  peerLatch: null,
};

/** A desk with one engine; `lines` is everything it has asked for since the last `take`. */
export class Desk {
  readonly engine: Engine;
  readonly effects: Effect[] = [];
  nowMs: number;
  /** What each resource answers at once to a check of readiness. Null leaves it to the test. */
  ready: Readiness | null = {word: 'ready', detail: 'as told'};
  #commands = 0;
  #plan = '';

  constructor(
    config: ClusterConfig,
    options: {
      node?: NodeName;
      facts?: ReadonlyMap<ServiceName, ServiceFacts>;
      nodeFacts?: Partial<NodeFacts>;
      leftovers?: ReadonlyMap<ServiceName, LeftoverKind>;
      incarnation?: number;
      fences?: readonly FenceFact[];
      guard?: readonly GuardReport[];
      proposed?: ClusterConfig;
      /** How long the machine has been up when the daemon starts. Default 0. */
      nowMs?: number;
      /** The files that the last daemon had in force. */
      before?: ClusterConfig;
    } = {},
  ) {
    const node = options.node ?? node1;
    this.nowMs = options.nowMs ?? 0;
    const {engine, effects} = createEngine({
      config,
      ...(options.before && {before: options.before}),
      node,
      incarnation: options.incarnation ?? 1,
      nonce: node === node1 ? 1 : 2,
      bootId: 'boot-1',
      facts: {
        services: options.facts ?? new Map(),
        node: {...noNodeFacts, fences: options.fences ?? [], ...options.nodeFacts},
      },
      leftovers: options.leftovers ?? new Map(),
      guard: options.guard ?? [],
      ...(options.proposed && {proposed: options.proposed}),
      auth: keyedChecksum('desk', [{id: 1, seed: 77}]),
      wallOffsetMs: Date.UTC(2026, 0, 1),
      nowMs: this.nowMs,
    });
    this.engine = engine;
    this.effects.push(...effects);
  }

  give(input: Input): void {
    const asked: ServiceName[] = [];
    for (const effect of step(this.engine, input, this.nowMs)) {
      if (effect.type === 'run-plan') this.#plan = effect.plan.id;
      if (effect.type === 'check-ready' && !('only' in effect) && this.ready !== null) {
        asked.push(effect.service);
      } else this.effects.push(effect);
    }
    for (const service of asked) {
      const {resources} = this.engine.byName.get(service)!.config;
      const checks = resources.map(({rid}) => ({...this.ready!, about: rid}));
      this.give({type: 'ready-result', service, checks});
    }
  }

  /** Stands for the test of the shared disks, in a test that does not carry their slots. */
  verifyMedia(): void {
    for (const {verified} of this.engine.trust.values())
      for (const node of this.engine.peers.keys()) verified.add(node);
  }

  command(command: Command): number {
    this.#commands += 1;
    this.give({type: 'command', id: this.#commands, command, actor: 'root@pts/0'});
    return this.#commands;
  }

  probe(state: 'up' | 'down' | 'unknown', verifiable = true): void {
    const probe = {state, partial: false, verifiable, resources: []};
    this.give({type: 'probe-result', service: web, probe});
  }

  /** Ticks whenever the engine asks for it, as a daemon that is never late. */
  runUntil(endMs: number): void {
    for (let turn = 0; turn < 100_000; turn += 1) {
      const dueMs = nextDueMs(this.engine);
      if (dueMs > endMs) break;
      this.nowMs = Math.max(this.nowMs, dueMs);
      this.give({type: 'tick'});
    }
    this.nowMs = endMs;
  }

  /** A step of the running plan that came out well, and what it saw. */
  stepDone(rid: string, seen: ProbeOutcome): void {
    const begun = {action: 'start', step: 1, steps: 1, phase: 'done', durationMs: 1} as const;
    const plan = this.#plan;
    const progress = {...begun, plan, service: web, rid: resourceId(rid), detail: 'as told', seen};
    this.give({type: 'plan-progress', progress});
  }

  /** Ends the running plan as the runner would; `more`: what it says beside that. */
  finish(
    kind: 'done' | 'failed' | 'unknown',
    clean = true,
    more: Pick<PlanOutcome, 'refusedBy' | 'untouched'> = {},
  ): void {
    const outcome = {kind, clean, detail: 'as told', durationMs: 1, ...more};
    this.give({type: 'plan-result', plan: this.#plan, service: web, outcome});
  }

  /** The effects since the last call, as short lines; sends and slots only where asked for. */
  take(withSends = false): string[] {
    const lines = this.effects.splice(0).map(describe);
    return lines.filter((line) => withSends || !/^(send|write-slot|notice)/.test(line));
  }

  state(): string {
    const service = view(this.engine, this.nowMs).services[0];
    return service?.instances.find((instance) => instance.local !== null)?.state ?? 'none';
  }

  epoch(): number {
    return view(this.engine, this.nowMs).services[0]?.epoch ?? 0;
  }

  waiting(): string {
    const service = view(this.engine, this.nowMs).services[0];
    const local = service?.instances.find((instance) => instance.local !== null)?.local;
    return local?.waiting?.reason ?? 'nothing';
  }

  /** Codes of what stands. */
  alarms(): readonly string[] {
    return view(this.engine, this.nowMs).alarms.map(({code}) => code);
  }
}

/** Carries what one desk sent to the other, after both have run to the same time. */
export function exchange(from: Desk, to: Desk): void {
  for (const effect of from.effects) {
    if (effect.type !== 'send') continue;
    to.give({type: 'packet', link: effect.link, bytes: effect.bytes, from: '127.0.0.1'});
  }
  const kept = from.effects.filter((effect) => effect.type !== 'send');
  from.effects.splice(0, from.effects.length, ...kept);
}

function frozenOf(facts: ServiceFacts): string {
  return `frozen=${facts.frozen ?? '-'}`;
}

/** Epochs only grow; which one it is does not matter here. */
function bornOf(facts: ServiceFacts): string {
  return facts.epoch === 0 ? 'unborn' : 'epoch';
}

function describe(effect: Effect): string {
  switch (effect.type) {
    case 'record':
      return `record ${effect.entry.kind} ${effect.entry.cause.reason}`;
    case 'persist-service':
      return `persist ${effect.service} ${bornOf(effect.facts)} ${frozenOf(effect.facts)}`;
    case 'run-plan':
      return `run-plan ${effect.plan.kind}`;
    case 'reply':
      return `reply ${effect.answer.exit}: ${effect.answer.text}`;
    case 'exit':
      return `exit ${effect.code}`;
    default:
      return effect.type;
  }
}

/** What each has said is on its way when the other speaks. */
export function cross(one: Desk, two: Desk, change = (bytes: Uint8Array) => bytes): void {
  const said = [one, two].map((desk) => desk.effects.splice(0));
  for (const [index, to] of [two, one].entries()) {
    for (const effect of said[index]!) {
      if (effect.type !== 'send') continue;
      to.give({type: 'packet', link: effect.link, bytes: change(effect.bytes), from: '127.0.0.1'});
    }
  }
}

/** All hear each other, from the time of the first one on. */
export function run(desks: readonly Desk[], ms: number): void {
  for (const endMs = desks[0]!.nowMs + ms; desks[0]!.nowMs < endMs;) {
    const nextMs = desks[0]!.nowMs + 50;
    for (const desk of desks) desk.runUntil(nextMs);
    const said = desks.map(takeSends);
    for (const [to, desk] of desks.entries()) {
      const heard = said.filter((_frames, from) => from !== to).flat();
      for (const frame of heard) desk.give({...frame, type: 'packet', from: '::1'});
    }
  }
}

export function takeSends({effects}: Desk): readonly (Effect & {readonly type: 'send'})[] {
  const all = effects.splice(0);
  effects.push(...all.filter(({type}) => type !== 'send'));
  return all.filter((effect) => effect.type === 'send');
}
