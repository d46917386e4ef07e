/**
 * Carries out `ha patch` on this node: keeps the record, exchanges it with the other nodes, and
 * does what engine/directives/patch-steps.ts decides. The record travels only over the encrypted
 * TCP connections, never in heartbeats or disk slots, because it has the command.
 */

import type {PatchEcho, PatchRequest} from '../../operator/control/parse-patch.ts';
import {
  patchOrder,
  patchRefusal,
  servicesOn,
  whyPatchStopsWrites,
} from '../../engine/directives/patch-obstacles.ts';
import type {PatchClusterStatus} from '../../engine/directives/patch-obstacles.ts';
import {nextPatchDecision, resume, type Job} from '../../engine/directives/patch-steps.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {holderOf, isOpen, mergePatches, patchText, recordLine} from '../../base/common/patch.ts';
import {stampOf, stateOf} from '../../base/common/patch.ts';
import type {Patch, PatchOrder, PatchReport, PatchView} from '../../base/common/patch.ts';
import type {End, Origin} from '../requests/request-ports.ts';

export type PatchEnd = Omit<End, 'kind'>;

export interface PatcherPorts {
  readonly node: NodeName;
  /** Names this daemon process. No other one has the same name. */
  readonly life: string;
  readonly bootId: string;
  readonly isRoot: boolean;
  clocks(): {readonly nowMs: number; readonly wallMs: number};
  scene(): PatchClusterStatus;
  /** The other nodes. `life` is null for one that can not be asked. */
  peers(): readonly {readonly name: NodeName; readonly life: number | null}[];
  /** When the last complete check of the readiness for the service began. */
  checkedMs(service: ServiceName): number;
  /** Resolves when the record is on the disk. */
  save(patch: Patch): Promise<void>;
  /** Resolves to the answer, or to why there is none. */
  offer(node: NodeName, patch: Patch | null, waiting: string): Promise<PatchEcho | string>;
  forward(node: NodeName, action: 'continue' | 'skip', actor: string): Promise<PatchEnd>;
  /** Drains, undrains or reboots this node, as the step says. Never rejects. */
  work(patch: Patch): Promise<Job>;
  readonly command: {
    begin(key: string, order: PatchOrder): Promise<void>;
    /** The last run on this node, of whichever patch. */
    look(): Promise<{readonly key: string | null; readonly job: Job}>;
  };
  /** For the log and the journal. */
  tell(text: string, patch: Patch): void;
}

const none: Job = {state: 'none'};
const runKey = ({id, attempt}: Patch): string => `${id} ${attempt}`;
const stepKey = ({id, version}: Patch): string => `${id} ${version}`;

export class Patcher {
  readonly #ports: PatcherPorts;
  #patch: Patch | null;
  #sinceMs: number;
  /** When the work on this node was over. Earlier checks do not count. */
  #workedMs = -Infinity;
  #waiting = '';
  #job = {key: '', job: none};
  /** The last run that this process has started. */
  #begun = '';
  /** What each daemon of the others is known to have. */
  readonly #known = new Map<NodeName, string>();
  /** Whatever reads and then changes the record waits here. Nothing in it waits for a peer. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(ports: PatcherPorts, saved: Patch | null) {
    this.#ports = ports;
    this.#patch = saved;
    this.#sinceMs = ports.clocks().nowMs;
  }

  view(): PatchView | null {
    const patch = this.#patch;
    if (patch === null || !isOpen(patch)) return null;
    const ageMs = this.#ports.clocks().nowMs - this.#sinceMs;
    const text = patchText(patch, this.#waiting);
    return {node: holderOf(patch), text, isStopped: patch.stop !== null, ageMs};
  }

  /** One exchange and one decision. Returns true if the next turn should follow at once. */
  async turn(): Promise<boolean> {
    const patch = this.#patch;
    if (patch === null) return false;
    const isRunning = stateOf(patch) === 'running';
    const discord = await this.#exchange({all: isRunning && holderOf(patch) === this.#ports.node});
    if (!isRunning) return false;
    return this.#alone(async () => this.#patch !== patch || this.#decide(patch, discord));
  }

  async answer(request: PatchRequest, {actor, peer}: Origin): Promise<PatchEnd> {
    if (request.op === 'patch-record') return this.#hear(request, peer);
    if (request.action === 'show') return this.#report();
    const isForwarded = request.action === 'continue' || request.action === 'skip';
    if (!this.#ports.isRoot || (peer !== null && !isForwarded)) {
      const text = 'only root can start a patch, and only through a local daemon that runs as root';
      return refusal(exitCodes.notPermitted, text);
    }
    const discord = await this.#exchange({all: true});
    if ('order' in request) return this.#alone(() => this.#start(request, actor, discord));
    const patch = this.#patch;
    if (patch === null || !isOpen(patch))
      return refusal(exitCodes.failed, 'no patch is in progress');
    const {action} = request;
    if (action === 'abort') return this.#abort(patch, actor);
    if (holderOf(patch) === this.#ports.node || peer !== null) {
      return this.#alone(() => this.#resume(action, actor));
    }
    const end = await this.#ports.forward(holderOf(patch), action, actor);
    if (end.exit !== exitCodes.done) return end;
    await this.#exchange({all: true});
    return this.#report();
  }

  #alone<Value>(work: () => Promise<Value>): Promise<Value> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => undefined); // The caller gets the error.
    return result;
  }

  /** Returns why not all nodes have the record and are free to go on. Null if they are. */
  async #exchange({all}: {readonly all: boolean}): Promise<string | null> {
    const patch = this.#patch;
    const stamp = stampOf(patch);
    const asked = this.#ports.peers().map(async ({name, life}) => {
      if (life === null) return `${name} cannot be reached`;
      if (!all && this.#known.get(name) === `${life} ${stamp}`) return null;
      const echo = await this.#ports.offer(name, patch, this.#waiting);
      if (typeof echo === 'string') return `${name} does not answer: ${echo}`;
      await this.#alone(() => this.#adopt(echo.patch));
      this.#known.set(name, `${life} ${stampOf(echo.patch)}`);
      if (echo.isBusy) return `a command is still running on ${name}`;
      const isSame = stampOf(echo.patch) === stampOf(this.#patch);
      return isSame ? null : `${name} has another record`;
    });
    return (await Promise.all(asked)).find((why) => why !== null) ?? null;
  }

  #hear(heard: PatchRequest & {op: 'patch-record'}, peer: NodeName | null): Promise<PatchEnd> {
    return this.#alone(async () => {
      await this.#adopt(heard.patch);
      const patch = this.#patch;
      const isCurrent = patch !== null && stampOf(patch) === stampOf(heard.patch);
      if (isCurrent && holderOf(patch) === peer) this.#waiting = heard.waiting;
      const {job} = await this.#ports.command.look();
      const echo: PatchEcho = {patch, isBusy: job.state === 'running'};
      return {exit: exitCodes.done, text: '', data: echo};
    });
  }

  /** The record is on the disk BEFORE anything acts on it or tells of it. */
  async #adopt(heard: Patch | null, order = ''): Promise<void> {
    const before = this.#patch;
    const patch = mergePatches(before, heard);
    if (patch === null || patch === before) return;
    await this.#ports.save(patch);
    this.#patch = patch;
    this.#sinceMs = this.#ports.clocks().nowMs;
    this.#waiting = '';
    if (patch.step === 'undrain') this.#workedMs = this.#sinceMs;
    this.#ports.tell(`${order}${patchText(patch)}`, patch);
  }

  async #jobOf(patch: Patch): Promise<{readonly job: Job; readonly isBusy: boolean}> {
    const last = await this.#ports.command.look();
    const isOwn = last.key === runKey(patch);
    const isBusy = !isOwn && last.job.state === 'running';
    if (this.#job.key === stepKey(patch)) return {job: this.#job.job, isBusy};
    return {job: patch.step === 'run' && isOwn ? last.job : none, isBusy};
  }

  async #decide(patch: Patch, discord: string | null): Promise<boolean> {
    const {node, life, bootId} = this.#ports;
    const {job, isBusy} = await this.#jobOf(patch);
    const move = nextPatchDecision(patch, {
      scene: this.#ports.scene(),
      life,
      bootId,
      ageMs: this.#ports.clocks().nowMs - this.#sinceMs,
      whyNotAgreed: isBusy ? `a command is still running on ${node}` : discord,
      job,
      isChecked: (service) => this.#ports.checkedMs(service) >= this.#workedMs,
    });
    if (move.type === 'write') await this.#adopt(move.patch);
    else if (move.type === 'begin') await this.#begin(patch);
    else if (holderOf(patch) === node) this.#waiting = recordLine(move.why);
    return move.type === 'write';
  }

  async #begin(patch: Patch): Promise<void> {
    const key = stepKey(patch);
    this.#waiting = '';
    if (patch.step !== 'run') {
      const open = {key, job: {state: 'running'} as Job};
      this.#job = open;
      void this.#ports.work(patch).then((job) => (open.job = job));
      return;
    }
    try {
      if (!this.#ports.isRoot) throw new Error('the daemon does not run as root');
      // This process never starts it again, even if its files vanish.
      if (this.#begun === runKey(patch))
        throw new Error('it was started earlier, but its result was not recorded');
      this.#begun = runKey(patch);
      await this.#ports.command.begin(runKey(patch), patch.order);
    } catch (error) {
      const text = `the command was not started: ${(error as Error).message}`;
      this.#job = {key, job: {state: 'failed', text, lines: []}};
    }
  }

  async #start(
    {action, order}: Extract<PatchRequest, {order: unknown}>,
    actor: string,
    discord: string | null,
  ): Promise<PatchEnd> {
    const before = this.#patch;
    if (before !== null && isOpen(before)) {
      const text =
        'another patch is still in progress. To see it, run: ha patch. To cancel it, run: ' +
        'ha patch abort';
      return refusal(exitCodes.busy, text);
    }
    const scene = this.#ports.scene();
    const refused = patchRefusal(scene);
    if (refused !== null) return refusal(refusalCodes[refused.reason], refused.text);
    if (discord !== null) return refusal(exitCodes.busy, discord);
    // A reboot is certain to stop the writes, whereas the command may leave the standby running.
    const warning = whyPatchStopsWrites(scene);
    if (warning !== null && order.reboot) return refusal(exitCodes.unsafe, warning);
    const nodes = patchOrder(scene);
    if (action === 'plan') {
      const namesOn = (node: NodeName) => servicesOn(scene, node).map(({name}) => name);
      const data = nodes.map((node) => ({node, services: namesOn(node)}));
      return {exit: exitCodes.done, text: warning ?? '', data};
    }
    const serial = (before?.serial ?? 0) + 1;
    const by = recordLine(`${actor} on ${this.#ports.node}`);
    const since = new Date(this.#ports.clocks().wallMs).toISOString();
    const first = {version: 0, turn: 0, step: 'wait', attempt: 0, life: '', bootId: ''} as const;
    const patch = {id: `${this.#ports.life}.${serial}`, serial, order, by, since, nodes, ...first};
    await this.#adopt({...patch, stop: null, isAborted: false}, `ordered by ${actor}: `);
    return {...this.#report(), text: warning ?? ''};
  }

  async #abort(patch: Patch, actor: string): Promise<PatchEnd> {
    await this.#alone(() => this.#adopt({...patch, isAborted: true}, `abort by ${actor}: `));
    await this.#exchange({all: true});
    const stamp = stampOf(this.#patch);
    const unaware = this.#ports
      .peers()
      .filter(({name, life}) => this.#known.get(name) !== `${life} ${stamp}`)
      .map(
        ({name}) =>
          `${name} has not learned of the abort yet, but cannot continue without this node`,
      );
    return {...this.#report(), text: unaware.join('\n')};
  }

  async #resume(action: 'continue' | 'skip', actor: string): Promise<PatchEnd> {
    const patch = this.#patch!;
    const {node, life, bootId} = this.#ports;
    if (holderOf(patch) !== node)
      return refusal(exitCodes.busy, 'the patch has advanced to another step');
    const next = resume(patch, action, {life, bootId, ...(await this.#jobOf(patch))});
    if (typeof next === 'string') return refusal(exitCodes.failed, next);
    await this.#adopt(next, `${action} by ${actor}: `);
    return this.#report();
  }

  #report(): PatchEnd {
    const data: PatchReport = {patch: this.#patch, waiting: this.#waiting};
    return {exit: exitCodes.done, text: '', data};
  }
}

const refusalCodes: Readonly<Record<string, number>> = {
  frozen: exitCodes.frozen,
  node: exitCodes.unreachable,
};

function refusal(exit: number | undefined, text: string): PatchEnd {
  return {exit: exit ?? exitCodes.failed, text, data: null};
}
