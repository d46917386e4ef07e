/** Three nodes in memory with the real `Patcher`, and one service that starts on the first. */

import {
  parseEcho,
  parsePatch,
  type PatchRequest,
} from '../../../src/operator/control/parse-patch.ts';
import {Patcher, type PatchEnd, type PatcherPorts} from '../../../src/daemon/patch/patcher.ts';
import type {Job} from '../../../src/engine/directives/patch-steps.ts';
import {nodeName, type NodeName} from '../../../src/base/common/ids.ts';
import {stateOf, type Patch} from '../../../src/base/common/patch.ts';
import {sceneOf} from '../../engine/directives/patch-scene.ts';

export const names = ['a', 'b', 'c'].map(nodeName);
const order = {command: 'work', reboot: true, commandMs: 20_000, readyMs: 20_000};
/** How long a command and a reboot take. */
const [runMs, bootMs] = [2_000, 2_000];

export class PlayedNode {
  patcher: Patcher | null = null;
  life = 0;
  boots = 0;
  disk = 'null';
  isDiskFull = false;
  isRoot = true;
  isCut = false;
  isDrained = false;
  /** The next command fails. */
  fails = false;
  run: {readonly key: string; readonly endMs: number; readonly end: Job} | null = null;
  backMs = 0;

  get saved(): Patch | null {
    return parsePatch(JSON.parse(this.disk));
  }
}

export class PlayedNodes {
  nowMs = 0;
  runner = names[0]!;
  moves = 0;
  /** `PATCH NODE` for each start of a command. */
  readonly runs: string[] = [];
  /** What must never happen. */
  readonly sins: string[] = [];
  readonly #nodes = new Map(names.map((name) => [name, new PlayedNode()]));

  constructor() {
    for (const name of names) this.restart(name);
  }

  node(name: string): PlayedNode {
    return this.#nodes.get(nodeName(name))!;
  }

  stateOn(name: string): string {
    const {saved} = this.node(name);
    return saved === null ? 'none' : stateOf(saved);
  }

  get ranOn(): string {
    return this.runs.map((run) => run.slice(-1)).join('');
  }

  restart(name: string): void {
    const node = this.node(name);
    node.life += 1;
    node.patcher = new Patcher(this.#ports(nodeName(name), node), node.saved);
  }

  powerCycle(name: string): void {
    const node = this.node(name);
    Object.assign(node, {patcher: null, boots: node.boots + 1, backMs: this.nowMs + bootMs});
    if (!this.#isRunning(node)) return;
    node.run = {key: node.run!.key, endMs: 0, end: {state: 'failed', text: 'lost', lines: []}};
  }

  async type(name: string, action: 'start' | 'continue' | 'skip' | 'abort'): Promise<number> {
    const request = action === 'start' ? {action, order} : {action};
    const origin = {actor: 'root', forward: true, peer: null};
    const end = await this.node(name).patcher?.answer({op: 'patch', ...request}, origin);
    return end?.exit ?? 3;
  }

  /** Each second all nodes take a turn at the same time. */
  async pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second += 1) {
      this.nowMs += 1_000;
      for (const [name, node] of this.#nodes) {
        if (node.patcher === null && this.nowMs >= node.backMs) this.restart(name);
      }
      const turns = [...this.#nodes.values()].map(async ({patcher}) => patcher?.turn());
      await Promise.allSettled(turns);
    }
  }

  /** Passes time until the patch runs on no node, and all have the same record. */
  async settle(): Promise<void> {
    for (let left = 200; left > 0; left -= 1) {
      await this.pass(1);
      const {disk} = this.node('a');
      const isSame = (node: PlayedNode): boolean => node.patcher !== null && node.disk === disk;
      if ([...this.#nodes.values()].every(isSame) && this.stateOn('a') !== 'running') return;
    }
  }

  #isRunning({run}: PlayedNode): boolean {
    return run !== null && this.nowMs < run.endMs;
  }

  #hears(name: NodeName, other: NodeName): boolean {
    const [one, two] = [this.node(name), this.node(other)];
    return name === other || (two.patcher !== null && !one.isCut && !two.isCut);
  }

  async #send(from: NodeName, to: NodeName, request: PatchRequest): Promise<PatchEnd> {
    const lost = {exit: 3, text: 'lost', data: null};
    if (!this.#hears(from, to)) return lost;
    const origin = {actor: 'peer', forward: false, peer: from};
    return this.node(to)
      .patcher!.answer(request, origin)
      .catch(() => lost);
  }

  #scene(here: NodeName) {
    const nodes = names.map((name) => {
      const state = this.#hears(here, name) ? 'alive' : 'silent';
      return [name, {state, drained: this.node(name).isDrained}] as const;
    });
    const db = names.map((name) => [name, name === this.runner ? 'STARTED' : 'ready'] as const);
    const services = {db: Object.fromEntries(db)};
    return sceneOf({here, nodes: Object.fromEntries(nodes), services});
  }

  #work(name: NodeName, {step}: Patch): Job {
    if (step === 'reboot') {
      if (this.runner === name) this.sins.push(`${name} reboots with the service`);
      this.powerCycle(name);
    } else this.node(name).isDrained = step === 'drain';
    if (step === 'drain' && this.runner === name) {
      this.runner = names.find((other) => other !== name)!;
      this.moves += 1;
    }
    return {state: 'done'};
  }

  #begin(name: NodeName, key: string): void {
    const node = this.node(name);
    const busy = names.filter((other) => this.#isRunning(this.node(other)));
    if (busy.length > 0) this.sins.push(`it runs on ${name} and on ${busy.join(' ')}`);
    if (this.runner === name) this.sins.push(`it runs beside the service on ${name}`);
    this.runs.push(`${key.split(' ')[0]} ${name}`);
    const end: Job = node.fails ? {state: 'failed', text: 'failed', lines: []} : {state: 'done'};
    Object.assign(node, {fails: false, run: {key, endMs: this.nowMs + runMs, end}});
  }

  #ports(name: NodeName, node: PlayedNode): PatcherPorts {
    return {
      node: name,
      life: `${name}${node.life}`,
      bootId: String(node.boots),
      isRoot: node.isRoot,
      clocks: () => ({nowMs: this.nowMs, wallMs: this.nowMs}),
      scene: () => this.#scene(name),
      peers: () =>
        names
          .filter((other) => other !== name)
          .map((to) => ({name: to, life: this.#hears(name, to) ? this.node(to).life : null})),
      checkedMs: () => this.nowMs,
      save: async (patch) => {
        if (node.isDiskFull) throw new Error('ENOSPC');
        node.disk = JSON.stringify(parsePatch(patch));
      },
      offer: async (to, patch, waiting) => {
        const end = await this.#send(name, to, {op: 'patch-record', patch, waiting});
        return parseEcho(end.data) ?? end.text;
      },
      forward: (to, action) => this.#send(name, to, {op: 'patch', action}),
      work: async (patch) => this.#work(name, patch),
      command: {
        begin: async (key) => this.#begin(name, key),
        look: async () => ({
          key: node.run?.key ?? null,
          job: this.#isRunning(node) ? {state: 'running'} : (node.run?.end ?? {state: 'none'}),
        }),
      },
      tell: () => undefined,
    };
  }
}
