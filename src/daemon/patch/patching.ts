/** Connects `ha patch` to the disk, the other nodes, the engine and the machine, and paces it. */

import {randomBytes} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {parseEcho, parsePatch, type PatchRequest} from '../../operator/control/parse-patch.ts';
import {settled} from '../../base/host/faults.ts';
import {LastingCommand} from '../../base/host/lasting-command.ts';
import {run} from '../../base/host/run.ts';
import {view, type Command, type Engine} from '../../engine/index.ts';
import type {Job} from '../../engine/directives/patch-steps.ts';
import {isAlive} from '../../state/peer.ts';
import {isTooOld} from '../../state/peer-release.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {recordLine, type Patch, type PatchView} from '../../base/common/patch.ts';
import type {ConfFilesPorts} from '../reload/conf-files.ts';
import {CommandRequests} from '../requests/command-requests.ts';
import {OtherNodes} from '../requests/other-nodes.ts';
import {nobody, type Origin, type RequestPorts} from '../requests/request-ports.ts';
import {Patcher, type PatchEnd, type PatcherPorts} from './patcher.ts';
import {askPeer} from '../peers/ask-peer.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {replaceFile} from '../../base/host/replace-file.ts';

interface PatchingSetup {
  readonly state: string;
  readonly bootId: string;
  readonly note: ConfFilesPorts['note'];
}

export type PatchingPorts = RequestPorts & {engine(): Engine; changed(): void};

/**
 * The pause between two turns while a patch is under way, and after it. That one doubles up to
 * `most`, since a turn then only tells the end to a node that has missed it.
 */
const pausesMs = {open: 500, idle: 1_000, most: 16_000};
const answerMsMax = {record: 3_000, order: 10_000};
/** It stops the daemon in order, on FreeBSD too. There reboot(8) would skip rc.shutdown. */
const rebootCommand = ['shutdown', '-r', 'now'];
const rebootCallMs = 60_000;
const actor = 'ha patch';

export class Patching {
  readonly #ports: PatchingPorts;
  readonly #command: LastingCommand;
  readonly #patcher: Patcher;
  /** True while the last run may have output that is not in the log. */
  #mayHaveOutput = true;
  #timer: NodeJS.Timeout | undefined;
  /** The pause that is running. 0 during a turn. */
  #restMs = 0;
  #isClosed = false;
  #lastFault = '';

  constructor(ports: PatchingPorts, {state, bootId, note}: PatchingSetup) {
    const {node, log} = ports;
    const path = `${state}/patch.json`;
    this.#ports = ports;
    this.#command = new LastingCommand({folder: `${state}/patch`, bootId});
    const own: PatcherPorts = {
      node,
      life: randomBytes(8).toString('hex'),
      bootId,
      isRoot: process.getuid?.() === 0,
      clocks: () => ports.clocks(),
      scene: () => view(ports.engine(), ports.clocks().nowMs),
      peers: () =>
        [...ports.engine().peers.values()].map((peer) => ({
          name: peer.name,
          life: isAlive(peer) && !isTooOld(peer) ? peer.incarnation : null,
        })),
      checkedMs: (name) => ports.engine().byName.get(name)?.ready.beganMs ?? -Infinity,
      save: (patch) => replaceFile(path, `${JSON.stringify(patch)}\n`),
      offer: async (to, patch, waiting) => {
        const end = await this.#ask(to, {op: 'patch-record', patch, waiting}, actor);
        if (end.exit !== exitCodes.done) return end.text;
        return parseEcho(end.data) ?? 'its response cannot be parsed';
      },
      forward: (to, action, by) => this.#ask(to, {op: 'patch', action}, by),
      work: (patch) => settled('a step of the patch', () => this.#work(patch), failed),
      command: {begin: (key, order) => this.#begin(key, order), look: () => this.#look()},
      tell: (detail, {id, step, stop}) => {
        log[stop === null ? 'info' : 'warn']({reason: 'operator-order'}, detail);
        note({reason: 'operator-order', detail}, {patch: id, step});
        ports.changed();
      },
    };
    const saved = readSaved(path);
    if (saved === 'damaged')
      log.warn(`${path} cannot be read, so it is requested from the other nodes`);
    this.#patcher = new Patcher(own, saved === 'damaged' ? null : saved);
  }

  view(): PatchView | null {
    return this.#patcher.view();
  }

  answer(request: PatchRequest, origin: Origin): Promise<PatchEnd> {
    return this.#patcher.answer(request, origin).finally(() => {
      if (this.#restMs > pausesMs.idle) this.start();
    });
  }

  /** Call it when the engine exists. */
  readonly start = (pauseMs = 0): void => {
    if (this.#isClosed) return;
    clearTimeout(this.#timer);
    this.#restMs = pauseMs;
    this.#timer = setTimeout(() => void this.#turn(pauseMs).then(this.start), pauseMs);
    const isOpen = this.view() !== null;
    if (isOpen === this.#ports.engine().isPatching) return;
    this.#ports.give({type: 'patching', isOpen}, () => undefined);
  };

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  /** Resolves to the next pause. A fault that lasts, such as a full disk, is logged once. */
  async #turn(restedMs: number): Promise<number> {
    this.#restMs = 0;
    try {
      const isDue = await this.#patcher.turn();
      if (this.#mayHaveOutput) await this.#logOutput();
      this.#lastFault = '';
      if (isDue) return 0;
      if (this.view() !== null) return pausesMs.open;
      if (this.#mayHaveOutput) return pausesMs.idle;
      return Math.min(pausesMs.most, Math.max(pausesMs.idle, 2 * restedMs));
    } catch (error) {
      const fault = `ha patch cannot continue: ${String(error)}`;
      if (fault !== this.#lastFault) this.#ports.log.warn(fault);
      this.#lastFault = fault;
      return pausesMs.idle;
    }
  }

  async #logOutput(): Promise<void> {
    const isOver = (await this.#command.look()).state !== 'running';
    for (const line of await this.#command.takeLines({isOver})) {
      this.#ports.log.info(`patch: | ${recordLine(line)}`);
    }
    this.#mayHaveOutput = !isOver;
  }

  async #begin(key: string, {command, commandMs}: Patch['order']): Promise<void> {
    const {node, log} = this.#ports;
    log.info({reason: 'operator-order'}, `patch: $ ${command}`);
    this.#mayHaveOutput = true;
    const environment = {HOME: '/root', HA_NODE: node, DEBIAN_FRONTEND: 'noninteractive'};
    await this.#command.begin(key, {command, limitMs: commandMs, environment});
  }

  async #look(): ReturnType<PatcherPorts['command']['look']> {
    const last = await this.#command.look();
    if (last.state === 'none') return {key: null, job: last};
    const {key} = last;
    if (last.state === 'running') return {key, job: {state: 'running'}};
    if (last.state === 'ended' && last.isDone) return {key, job: {state: 'done'}};
    const how = last.state === 'ended' ? last.how : 'was interrupted, and its outcome is unknown';
    return {key, job: failed(`the command ${how}`, await this.#command.lastLines())};
  }

  async #work({step, order: {acceptsLoss}}: Patch): Promise<Job> {
    if (step === 'reboot') return reboot();
    const on = this.#ports.node;
    const freeze = {by: actor, why: actor, since: '', untilMs: null, until: null};
    const consent = acceptsLoss === true && {acceptsLoss};
    const command: Command =
      step === 'drain' ? {verb: step, freeze, on, ...consent} : {verb: 'undrain', on};
    const commands = new CommandRequests(this.#ports, new OtherNodes(this.#ports));
    const {exit, text} = await commands.order({command, wait: true}, nobody, actor);
    if (exit === exitCodes.done) return {state: 'done'};
    return failed(`ha ${command.verb} exited with code ${exit}`, text.split('\n'));
  }

  async #ask(node: NodeName, request: PatchRequest, by: string): Promise<PatchEnd> {
    const deadline = Deadline.in(answerMsMax[request.op === 'patch' ? 'order' : 'record']);
    const end = await askPeer(this.#ports, node, request, {deadline, withdraws: true, actor: by});
    return end.exit === exitCodes.timeout ? {...end, exit: exitCodes.unreachable} : end;
  }
}

function failed(text: string, lines: readonly string[] = []): Job {
  return {state: 'failed', text, lines};
}

/** The shutdown itself may end the call with a signal. Only a new boot id proves the reboot. */
async function reboot(): Promise<Job> {
  const {kind, code, fault, stderr} = await run({argv: rebootCommand, deadlineMs: rebootCallMs});
  if (kind !== 'spawn-failed' && (kind !== 'exited' || code === 0)) return {state: 'done'};
  return failed(`${rebootCommand.join(' ')} has failed`, `${fault}${stderr}`.trim().split('\n'));
}

/** Called once, before the first heartbeat, so it may block. */
function readSaved(path: string): Patch | null | 'damaged' {
  try {
    return parsePatch(JSON.parse(readFileSync(path, 'utf8'))) ?? 'damaged';
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? null : 'damaged';
  }
}
