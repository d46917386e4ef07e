/**
 * Handles requests from clients and peers. A request is answered locally, forwarded to one peer, or
 * sent to all nodes that it affects. A forwarded request is never forwarded again, so it can not
 * loop.
 */

import {isApplyOp, type ApplyRequest} from '../../operator/control/apply-types.ts';
import type {PatchRequest} from '../../operator/control/parse-patch.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {answering, type Exchange} from '../../operator/control/io/session.ts';
import {protocolVersion, type Request} from '../../operator/control/types.ts';
import {concerns} from '../../drivers/service/hinted-resources.ts';
import {unreachable} from '../../base/common/assert.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Hint} from '../../base/common/hint.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {ServiceState} from '../../base/common/words.ts';
import {ownHardware} from '../peers/for-drivers.ts';
import {copyFenceCode} from '../sync/lazy.ts';
import type {CopyFence} from '../sync/copy-fence.ts';
import {narrowView} from '../../operator/control/view-parts.ts';
import {loadForCommand} from '../process/optional-code.ts';
import {dryRunCode} from './lazy.ts';
import {readSshKeys} from '../sync/ssh-keys.ts';
import {CheckExchange} from './check-exchange.ts';
import {CommandRequests} from './command-requests.ts';
import {OtherNodes} from './other-nodes.ts';
import type {Lane} from './reader-turns.ts';
import {nobody, type Answering, type Origin, type RequestPorts} from './request-ports.ts';
import {runningNodes} from '../../operator/status/running.ts';
import {isAlive} from '../../state/peer.ts';
import {isTooOld} from '../../state/peer-release.ts';
import {tooOldText} from '../../base/common/too-old.ts';

/** Requests that only daemons send to each other. Clients have no reason to use them. */
const peerOnly: readonly Request['op'][] = [
  'task-ran',
  'postsync',
  'copy-ready',
  'copy-folder',
  'copy-done',
  'node-news',
  'config-sums',
  'config-entries',
  'log-part',
  'ready-checks',
  'storage-ids',
  'stored-data',
  'agent-news',
  'connections',
  'hardware',
  'outdate-copy',
  'files-state',
  'files-history',
  'files-contents',
  'files-step',
  'patch-record',
];

/** Requests that change nothing, and whose work grows with the cluster. */
const slowReads: readonly Request['op'][] = [
  'plan',
  'processes',
  'copy-lags',
  'config-sums',
  'config-entries',
];

type PlainRequest = Exclude<Request, ApplyRequest | PatchRequest | {op: 'revoked-tokens'}>;
/** The requests that the drivers of one service answer. */
const serviceOps = [
  'processes',
  'storage-ids',
  'stored-data',
  'hand-back',
  'hand-over',
  'agent-news',
] as const;
type ServiceRequest = Extract<Request, {readonly op: (typeof serviceOps)[number]}>;
const isAboutService = (request: Request): request is ServiceRequest =>
  serviceOps.some((op) => op === request.op);
type TaskRequest = Extract<Request, {readonly op: 'run-task'}>;
type SyncRequest = Extract<Request, {readonly op: 'sync'}>;
type PlanRequest = Extract<Request, {readonly op: 'plan'}>;

export class Requests {
  readonly checks: CheckExchange;
  readonly #ports: RequestPorts;
  readonly #others: OtherNodes;
  readonly #commands: CommandRequests;
  /** Notes about the alerts that this node has sent. Other nodes ask for them. */
  #alertNotes: readonly string[] = [];

  constructor(ports: RequestPorts) {
    this.#ports = ports;
    this.checks = new CheckExchange(ports);
    this.#others = new OtherNodes(ports);
    this.#commands = new CommandRequests(ports, this.#others);
  }

  async #copyFence(): Promise<CopyFence> {
    // It came with the first DRBD resource. Without one, it only serves to refuse the request.
    await copyFenceCode.load();
    const ports = this.#ports;
    return new (copyFenceCode.get().CopyFence)({
      ...ports,
      stateOf: (name) => stateHere(ports.view(name), name),
      command: (command, actor) => this.#commands.order({command, wait: true}, nobody, actor),
    });
  }

  /** Handles a request of a local client. */
  fromClient(request: Request, exchange: Exchange): void {
    void this.#answerClient(request, exchange);
  }

  readonly #answerClient = answering((request, exchange) => this.#ofClient(request, exchange));

  #ofClient(request: Request, exchange: Exchange): Answering {
    if (peerOnly.includes(request.op)) {
      // Refuse peer-only requests from a local client, even if they are addressed to another node.
      // If one were forwarded, the other node would believe that it came from this daemon.
      const text = "this request is accepted only from another node's daemon";
      exchange.reply({kind: 'end', exit: exitCodes.notPermitted, text, data: null});
      return;
    }
    if (request.node === null || request.node === this.#ports.node) {
      const forward = request.node === null;
      return this.#serve(request, exchange, {actor: request.actor, forward, peer: null});
    }
    const peer = request.op === 'command' && this.#ports.engine().peers.get(request.node);
    if (peer && isTooOld(peer) && isAlive(peer)) {
      return exchange.reply(endOf({exit: exitCodes.unsafe, text: tooOldText(peer.name)}));
    }
    const answered = request.op === 'drill' ? this.#notingDrill(request, exchange) : exchange;
    return this.#others.forward(request.node, request, answered);
  }

  /** A daemon that a drill pauses or kills has no time to announce that, so this node does it. */
  #notingDrill({actor, forMs}: Request & {readonly op: 'drill'}, exchange: Exchange): Exchange {
    const {orders, node} = this.#ports;
    return {
      onGone: (listener) => exchange.onGone(listener),
      reply(line) {
        if (line.kind === 'end' && line.exit === exitCodes.done)
          orders.noteDrill(node, actor, forMs);
        exchange.reply(line);
      },
    };
  }

  /**
   * Handles a request from an authenticated peer. A request that the peer forwards for one of its
   * clients is trusted too, without a further check.
   */
  fromPeer(peer: NodeName, request: Request, exchange: Exchange): Answering {
    if (request.node !== null && request.node !== this.#ports.node) {
      const text =
        `${this.#ports.node} does not forward requests from other nodes: send the request ` +
        `directly to ${request.node}`;
      exchange.reply({kind: 'end', exit: exitCodes.usage, text, data: null});
      return;
    }
    const actor = `peer ${peer} (${request.actor})`;
    return this.#serve(request, exchange, {actor, forward: false, peer});
  }

  /** Commands are handled at once. Readers wait for their turn. */
  #serve(request: Request, exchange: Exchange, origin: Origin): Answering {
    if (isAboutApply(request)) {
      const answer = this.#ports.applier.answer(request, origin);
      return answer.then((end) => exchange.reply({kind: 'end', ...end}));
    }
    if (request.op === 'patch' || request.op === 'patch-record') {
      const answer = this.#ports.patch().answer(request, origin);
      return answer.then((end) => exchange.reply({kind: 'end', ...end}));
    }
    if (request.op === 'revoked-tokens') {
      const answer = this.#ports.tokens.answer(request, origin.peer);
      return answer.then((end) => exchange.reply({kind: 'end', ...end}));
    }
    const lane = laneOf(request);
    if (lane === null) return this.#handle(request, exchange, origin);
    const inTurn = (): Promise<unknown> =>
      this.#ports.turns.serve(lane, exchange, () => this.#handle(request, exchange, origin));
    const about = request.op === 'view' && request.withChecks === true ? request.about : null;
    return about == null ? inTurn() : this.checks.fetchAll(about as ServiceName).then(inTurn);
  }

  #handle(request: PlainRequest, exchange: Exchange, origin: Origin): Answering {
    const done = (text: string, data: unknown): void =>
      exchange.reply({kind: 'end', exit: exitCodes.done, text, data});
    if (isAboutService(request)) return this.#ofService(request).then((found) => done('', found));
    switch (request.op) {
      case 'still-asked': // `still-asked.ts` intercepts it from a peer; no client has a use for it.
      case 'forget': // The session of the client has already handled `forget`.
      case 'hello':
        return done('', {v: protocolVersion, ...this.#ports.identity()});
      case 'view':
        return done('', this.#viewFor(request));
      case 'ready-checks':
        return done('', this.checks.own(request.services));
      case 'connections':
        return this.#ports.wake.serve(origin.peer!, exchange);
      case 'hardware':
        return ownHardware().then((found) => done('', found));
      case 'events':
        return this.#ports.events.answer(request, exchange);
      case 'run-task':
        return this.#runTask(request, exchange, origin);
      case 'task-ran':
        // Only peers get here (`peerOnly`): a local client could make the scheduler skip a task.
        this.#ports.tasks.note(`${request.service}/${request.rid}`, request.run);
        return done('', null);
      case 'sync':
        leaveSoon(exchange, request, `sync ${request.verb} ${request.service}`);
        return this.#ports.copies.serve(request, this.#lookingAfter(request, exchange), origin);
      case 'trial':
        leaveSoon(exchange, request, `the test of ${request.service}`);
        return this.#ports.copies.serve(request, exchange, origin);
      case 'postsync':
      case 'copy-ready':
      case 'copy-folder':
      case 'copy-done':
      case 'copy-lags':
      case 'node-news':
      case 'config-sums':
      case 'config-entries':
        return this.#ports.copies.serve(request, exchange, origin);
      case 'log-part':
        return this.#logPart(request).then((part) => done('', part));
      case 'ssh-keys':
        return readSshKeys().then((keys) => done('', keys));
      case 'fence-copy':
      case 'outdate-copy':
        return this.#copyFence().then((fence) => fence.serve(request, exchange, origin.peer));
      case 'hint':
        return exchange.reply(endOf(this.heed(request.hint)));
      case 'drill':
      case 'drill-notice':
        return exchange.reply(endOf(this.#ports.drill(request, origin.actor)));
      case 'alert-notes':
        if (origin.peer === null) this.#alertNotes = request.notes ?? this.#alertNotes;
        return done('', this.#alertNotes);
      case 'reload':
        return this.#reload(exchange, origin.actor);
      case 'plan':
        return this.#plan(request, exchange, origin);
      case 'command':
        return this.#commands.answer(request, exchange, origin);
      default:
        unreachable(request);
    }
  }

  #viewFor({about, allAlarms}: Extract<Request, {readonly op: 'view'}>): DaemonView {
    if (about === undefined) return this.#ports.view();
    if (about === null) return narrowView(this.#ports.view(), null);
    const part = narrowView(this.#ports.view(about as ServiceName), about);
    if (allAlarms !== true) return part;
    return {...narrowView(this.#ports.view(), about, true), services: part.services};
  }

  async #ofService(request: ServiceRequest): Promise<unknown> {
    const service = this.#ports.config().services.find((one) => one.name === request.service);
    if (service === undefined) return null;
    const {processesOf, storageIdsOf, hearAgent, storedData, handBack} = this.#ports.registry;
    if (request.op === 'stored-data') return storedData(service, request.rid);
    if (request.op === 'hand-back') return handBack(service, request.dryRun);
    if (request.op === 'hand-over') return this.#ports.registry.handOver(service, request.step);
    if (request.op === 'agent-news') return hearAgent(service, request);
    return request.op === 'processes' ? processesOf(service) : storageIdsOf(service);
  }

  async #reload(exchange: Exchange, actor: string): Promise<void> {
    exchange.reply({kind: 'end', ...(await this.#ports.reload(actor)), data: null});
  }

  #logPart({service, after, waitMs}: Extract<Request, {op: 'log-part'}>): Promise<unknown> {
    const from = after ?? Number.MAX_SAFE_INTEGER;
    return this.#ports.news.recent.after(service, from, after === null ? 0 : waitMs);
  }

  /**
   * Reacts to an operating system event, such as a replicated disk losing its connection, by
   * probing the affected services. The response lists these services.
   */
  heed(hint: Hint): {readonly exit: number; readonly text: string} {
    const {driverFor} = this.#ports.registry;
    const actor = `hook ${hint.source}`;
    const names = this.#ports
      .config()
      .services.filter((service) => concerns(service, hint, driverFor))
      .map(({name}) => name);
    if (names.length === 0) {
      return {exit: exitCodes.done, text: 'no service on this node is affected by this event'};
    }
    const left = names.filter((service) => !this.probe(service, actor));
    if (left.length === 0) return {exit: exitCodes.done, text: `checking ${names.join(' ')}`};
    const text = `could not check ${left.join(' ')}: too many commands are running. Try again`;
    return {exit: exitCodes.busy, text};
  }

  /**
   * Wraps `exchange` so that the service is probed when `ha sync` ends. The status then shows the
   * result at once. A dry run causes no probe.
   */
  #lookingAfter({service, dryRun}: SyncRequest, exchange: Exchange): Exchange {
    return {
      onGone: (listener) => exchange.onGone(listener),
      reply: (line) => {
        if (line.kind === 'end' && !dryRun) this.probe(service, 'ha sync');
        exchange.reply(line);
      },
    };
  }

  /** Requests a probe without waiting for it. Returns false if the queue is full. */
  probe(service: ServiceName, actor: string): boolean {
    const {orders} = this.#ports;
    const id = orders.open({progress: () => undefined, end: () => undefined});
    if (id === null) return false;
    const command = {verb: 'probe', service} as const;
    const taken = this.#ports.give({type: 'command', id, command, actor}, () => undefined);
    if (!taken) orders.detach(id);
    return taken;
  }

  /** Runs a task on the node where its service runs. */
  async #runTask(request: TaskRequest, exchange: Exchange, origin: Origin): Promise<void> {
    const service = this.#ports
      .view(request.service)
      .services.find((one) => one.name === request.service);
    const up = service?.flex === undefined ? [] : (runningNodes(service) as NodeName[]);
    const owner = up.includes(this.#ports.node) ? null : (up[0] ?? service?.owner ?? null);
    if (owner !== null && owner !== this.#ports.node && origin.forward) {
      this.#others.forward(owner, request, exchange);
      return;
    }
    const {service: name, rid, dryRun = false} = request;
    leaveSoon(exchange, request, `${rid} of ${name}`);
    const end = await this.#ports.tasks.run(name, rid, {dryRun});
    exchange.reply({kind: 'end', ...end, data: null});
  }

  async #plan(request: PlanRequest, exchange: Exchange, origin: Origin): Promise<void> {
    const {command, handed = []} = request;
    const {node} = this.#ports;
    const name = 'service' in command ? command.service : null;
    const owner = this.#ports.view().services.find((one) => one.name === name)?.owner ?? null;
    const planned = ['stop', 'restart', 'switch'].includes(command.verb);
    if (planned && owner !== null && owner !== node && origin.forward) {
      return this.#others.forward(owner, request, exchange);
    }
    const text = await loadForCommand(dryRunCode);
    if (text !== null)
      return exchange.reply({kind: 'end', exit: exitCodes.failed, text, data: null});
    const rehearsal = this.#ports.rehearse({command, handed, handedBy: origin.peer});
    const there = rehearsal.answer?.askNode ?? null;
    if (there !== null && origin.forward) return this.#others.forward(there, request, exchange);
    const {fences, services: configs} = this.#ports.config();
    const {services} = this.#ports.view();
    const answer = await dryRunCode.get().answerPlan({
      node,
      command,
      rehearsal,
      fences,
      configs,
      services,
      driverFor: (resource) => this.#ports.registry.driverFor(resource),
      startThere: (heir, moved) => this.#planThere({heir, moved}, request, exchange),
    });
    exchange.reply({kind: 'end', ...answer});
  }

  async #planThere(
    {heir, moved}: {readonly heir: NodeName; readonly moved: readonly ServiceName[]},
    request: PlanRequest,
    exchange: Exchange,
  ): Promise<string> {
    const command = {verb: 'start', service: moved.at(-1)!} as const;
    const start = {...request, node: heir, command, handed: moved};
    return (await this.#others.endOf(heir, start, exchange)).text;
  }
}

function endOf(answer: {readonly exit: number; readonly text: string}) {
  return {kind: 'end', ...answer, data: null} as const;
}

function isAboutApply(request: Request): request is Extract<Request, ApplyRequest> {
  return isApplyOp(request.op);
}

/** Null for a request that needs no turn. The event feed takes its own turns. */
function laneOf(request: Request): Lane | null {
  if (request.op !== 'view') return slowReads.includes(request.op) ? 'slow' : null;
  return typeof request.about === 'string' && request.allAlarms !== true ? 'quick' : 'slow';
}

function stateHere({services, node}: DaemonView, name: ServiceName): ServiceState {
  const instances = services.find((one) => one.name === name)?.instances ?? [];
  return instances.find((one) => one.node === node)?.state ?? 'UNKNOWN';
}

/**
 * If the client asked not to wait, replies that the work continues in the background. The reply is
 * deferred by one event loop iteration, so that an immediate error can reach the client first. A
 * dry run gets no such reply: it always returns its full result.
 */
function leaveSoon(
  exchange: Exchange,
  {wait, dryRun}: Pick<TaskRequest, 'wait' | 'dryRun'>,
  what: string,
): void {
  if (wait !== false || dryRun === true) return;
  const text = `${what} has started and continues in the background`;
  setImmediate(() => exchange.reply({kind: 'end', exit: exitCodes.running, text, data: null}));
}
