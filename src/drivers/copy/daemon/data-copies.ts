/**
 * Replicates the data of a running service to other nodes. `ReplicaStatus` records the results. A
 * node that does not respond is skipped. Before each transfer, the receiver must confirm two
 * things:
 * - It is not running the service.
 * - The target file system is mounted. Otherwise the data would fill up the root file system.
 *
 * ZFS and btrfs protect the receiver's own data by themselves. For rsync, `Folders` does it.
 */

import type {DataCopyResource} from '../../types.ts';
import type {HandOverResource, RsyncResource} from '../rsync/type.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {Request} from '../../../operator/control/types.ts';
import {settled} from '../../../base/host/faults.ts';
import type {Untimed} from '../../kit/outcome.ts';
import type {Copier, CopyOutcome} from '../copier.ts';
import type {DriverContext, StepOutcome} from '../../../failover/types.ts';
import type {CopyView} from '../../../base/common/copy-view.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {LagTrace} from '../../../base/common/lag-trace.ts';
import {Places} from '../../../base/common/places.ts';
import type {Progress} from '../../../base/common/progress.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import type {SyncVerb} from '../../../base/common/sync-verbs.ts';
import type {TrialOrder} from '../../../base/common/trial.ts';
import {newKey, type NewNames} from '../../../base/common/new-names.ts';
import type {CopyFeed} from '../../../daemon/log/copy-news.ts';
import {notMounted} from './copy-mounts.ts';
import {copyTargets, type DataCopy} from './copy-targets.ts';
import {
  copyActionOf,
  copyBetween,
  partsOf,
  type WorkPorts,
} from '../../../daemon/sync/copy-work.ts';
import {Folders, type Sync} from './folders/folders.ts';
import type {MovePorts} from './folders/moves.ts';
import {isFolderCopy, keyOf, type FolderAnswer} from './folders/ports.ts';
import type {Hindrance} from './folders/sender.ts';
import type {LastRun} from '../../../base/common/copy-readiness.ts';
import type {End, SyncPorts} from '../../../daemon/sync/ports.ts';
import {ReplicaStatus} from './replica-status.ts';
import {isDataCopy} from '../../traits.ts';
import {askPeer} from '../../../daemon/peers/ask-peer.ts';
import {Deadline} from '../../../base/os/deadline.ts';
import type {Input} from '../../../state/inputs.ts';

export interface DataPorts extends SyncPorts, WorkPorts, MovePorts {
  readonly copierOf: (resource: DataCopyResource) => Copier;
  readonly epochOf: (service: ServiceConfig['name']) => number;
  readonly news: Pick<CopyFeed, 'take'>;
  /** Returns null if the service is not known to have run anywhere. */
  readonly lastRun: (service: ServiceConfig['name']) => LastRun | null;
  readonly give: (input: Input) => void;
  /** Has the readiness of a service measured anew. */
  readonly recheck: (service: ServiceConfig['name']) => void;
  readonly saysReady: (service: ServiceConfig['name']) => boolean;
}

type PeerRequest = Extract<Request, {readonly op: 'copy-ready' | 'copy-folder' | 'copy-done'}>;

interface CopyHow {
  readonly dryRun: boolean;
  readonly force: boolean;
  /** Called with the progress of each transfer. */
  readonly tell?: (progress: Progress) => void;
}

interface CopyPart extends CopyHow {
  readonly part: SyncVerb;
  readonly targets: readonly (NodeName | null)[];
  /** Null unless folders are copied. */
  readonly folders: Sync | null;
}

interface CopyOrder extends Omit<CopyPart, 'part' | 'targets'> {
  readonly context: DriverContext;
}

/** The share of its stop's timeout that a last transfer gets. The rest is for cleaning up. */
const lastShare = 0.8;

/** How long to wait for an answer of the receiver, ms. */
const readyMs = 10_000;
const stopping = 'skipped, because the service is being stopped';

export class DataCopies {
  readonly #ports: DataPorts;
  /** Caches the sync resources that copy data, for the current configuration. */
  #found: {
    readonly services: readonly ServiceConfig[];
    readonly copies: readonly DataCopy[];
  } | null = null;
  readonly #status: ReplicaStatus;
  readonly #folders: Folders;
  readonly #running = new Set<string>();
  /** For each sync resource, the service's epoch when `noteUse` last ran. */
  #noted: ReadonlyMap<string, number> = new Map();
  readonly #closing = new AbortController();

  constructor(ports: DataPorts) {
    this.#ports = ports;
    this.#status = new ReplicaStatus(ports);
    this.#folders = new Folders(ports, this.#status, this.#closing.signal);
  }

  async load(): Promise<void> {
    await this.#status.load();
  }

  rename(names: NewNames): void {
    this.#status.rename(names);
    this.#folders.rename(names);
    this.#noted = new Map([...this.#noted].map(([key, epoch]) => [newKey(key, names), epoch]));
  }

  all(): readonly DataCopy[] {
    const {services} = this.#ports.config();
    if (this.#found?.services === services) return this.#found.copies;
    const copies = services.flatMap((service) =>
      service.resources.filter(isDataCopy).map((resource) => ({service, resource})),
    );
    this.#found = {services, copies};
    return copies;
  }

  /**
   * Records, for each service that runs here, that this node has the current data. For ZFS and
   * btrfs, this stores the service's epoch with the source data, if no epoch is stored there yet.
   * That is the case if replication was configured while the service was running. Without a stored
   * epoch, another node could start the service on different data.
   *
   * Call this after a service has started or the configuration has changed.
   */
  async noteUse(): Promise<void> {
    const used = this.all()
      .filter(({service, resource}) => !resource.disabled && this.#ports.isUp(service.name))
      .map((copy) => ({...copy, epoch: this.#ports.epochOf(copy.service.name)}));
    const before = this.#noted;
    this.#noted = new Map(used.map((one) => [keyOf(one), one.epoch]));
    const begun = used.filter((copy) => before.get(keyOf(copy)) !== copy.epoch);
    await this.#folders.heard(this.all(), begun);
    for (const one of begun) {
      const {service, resource, epoch} = one;
      const log = (line: string): void => this.#ports.log(service.name, resource.rid, line);
      const {signal} = this.#closing;
      const context = {service, epoch, deadlineMs: readyMs, signal, log};
      const work = async (): Promise<void> =>
        this.#ports.copierOf(resource).noteUse?.(resource, context);
      await settled(`recording that this node has the current data of ${resource.rid}`, work, log);
    }
  }

  /**
   * Returns the nodes to which the `ha sync` command `verb` would send the data of `copy`. A null
   * entry stands for a replica on this node.
   */
  targetsOf(copy: DataCopy, verb: SyncVerb): readonly (NodeName | null)[] {
    return copyTargets(copy, verb, this.#ports.node);
  }

  /** Runs a `ha sync` command. Data is only sent from the node where the service is up. */
  async run(copy: DataCopy, verb: SyncVerb, how: Partial<CopyHow> = {}): Promise<End> {
    const {service, resource} = copy;
    const {dryRun = false, force = false, tell} = how;
    if (verb === 'verify') return this.#verify(copy);
    if (verb === 'resync' && !force && !dryRun) {
      const text =
        `${resource.rid}: resync was not run, because it would delete any data that ` +
        'exists only on the receiving nodes';
      return {
        exit: exitCodes.unsafe,
        text: `${text}. Add --dry-run to list that data, or --force to delete it`,
      };
    }
    const key = `${service.name}/${resource.rid}`;
    if (!this.#ports.isUp(service.name)) {
      const owner = this.#ports.ownerOf(service.name);
      const where = owner === null ? 'it is not running on any node' : `it runs on ${owner}`;
      const text = `${resource.rid}: won't sync this resource for a service not up: ${where}`;
      return {exit: exitCodes.unsafe, text};
    }
    if (this.#running.has(key)) {
      return {exit: exitCodes.busy, text: `${resource.rid}: a transfer is already running`};
    }
    this.#running.add(key);
    try {
      const ends: End[] = [];
      const folders = isFolderCopy(copy) ? this.#folders.sync(copy, 0) : null;
      for (const part of partsOf(verb)) {
        const targets = this.targetsOf(copy, part);
        if (targets.length === 0) continue;
        if (!this.#ports.isUp(service.name)) {
          ends.push({exit: exitCodes.failed, text: `${resource.rid}: ${stopping}`});
          break;
        }
        const ordered = {dryRun, force: force && part === 'resync', folders};
        const told = tell === undefined ? {} : {tell};
        ends.push(await this.#runPart(copy, {part, targets, ...ordered, ...told}));
      }
      const exit = Math.max(exitCodes.done, ...ends.map((end) => end.exit));
      return {exit, text: ends.map(({text}) => text).join('\n')};
    } finally {
      this.#running.delete(key);
    }
  }

  /** Returns why this node can not receive the transfer, or null if it can. */
  async refusal({service, resource}: DataCopy): Promise<string | null> {
    const {node, mayRun} = this.#ports;
    const {nodes, drpnodes} = service;
    if (![...nodes, ...drpnodes].includes(node))
      return `${node} is in neither "nodes" nor "drpnodes" of ${service.name}`;
    if (mayRun(service.name)) return `${service.name} might be running on ${node}`;
    return notMounted(resource);
  }

  /** Answers the node that sends the data. */
  async answer(request: PeerRequest, sender: NodeName): Promise<FolderAnswer> {
    const {service: name, rid} = request;
    const end = (exit: number, text: string): FolderAnswer => ({exit, text, data: null});
    const copy = this.all().find((one) => one.service.name === name && one.resource.rid === rid);
    if (copy === undefined) {
      return end(exitCodes.noSuch, `service ${name} has no ${rid} on the receiving node`);
    }
    if (request.op === 'copy-done') {
      const asOfMs = this.#ports.wallMs() - (request.ageMs ?? 0);
      this.#status.note(keyOf(copy), {asOfMs, detail: 'received'});
      this.#status.noteHeld(`${keyOf(copy)}@${sender}`, asOfMs);
      this.#status.noteFault(keyOf(copy), null);
      if (isFolderCopy(copy)) await this.#folders.receiver.received(copy);
      if (!this.#ports.saysReady(name)) this.#ports.recheck(name);
      return end(exitCodes.done, '');
    }
    const isBefore = request.op === 'copy-ready' || request.step.kind === 'look';
    const unready = isBefore ? await this.refusal(copy) : null;
    if (unready !== null) return end(exitCodes.unsafe, unready);
    if (request.op === 'copy-folder') {
      if (isFolderCopy(copy)) return this.#folders.answer(copy, sender, request.step);
      return end(exitCodes.noSuch, `${rid} of ${name} has another run on the receiving node`);
    }
    return end(exitCodes.done, '');
  }

  ready(resource: RsyncResource, {service}: DriverContext): Promise<Readiness> {
    return this.#folders.standing.ready({service, resource});
  }

  /** A step of the service's start: refuses if data is missing, and nobody has accepted that. */
  takeOver({copy, autoTakeover}: HandOverResource, context: DriverContext): Promise<Untimed> {
    const {service} = context;
    return this.#folders.moves.start({service, resource: copy}, context, autoTakeover);
  }

  /**
   * A step of the service's stop: sends the last changes. Triggers and conditions are left out,
   * because they are written for a service that runs.
   */
  handOver(resource: RsyncResource, stop: DriverContext): Promise<string> {
    const copy = {service: stop.service, resource};
    const late = AbortSignal.timeout(Math.floor(stop.deadlineMs * lastShare));
    const context = {...stop, forced: false, signal: AbortSignal.any([stop.signal, late])};
    const order = {dryRun: false, force: false, folders: this.#folders.sync(copy, stop.epoch)};
    return this.#folders.moves.stop(copy, context, async (targets) => {
      let ends: readonly End[] = [];
      const {detail} = await this.#ports
        .copierOf(resource)
        .within(resource, context, async (own) => {
          ends = await this.#copyToAll(copy, targets, {...order, context: own});
          return {kind: 'done', detail: '', durationMs: 0};
        });
      return ends.length > 0 ? ends : [{exit: exitCodes.failed, text: detail}];
    });
  }

  /** Returns the replication lag of the last few days, for one service or for all. */
  traces(service: string | null): readonly LagTrace[] {
    const copies = this.all().filter((one) => service === null || one.service.name === service);
    return copies.flatMap((copy) => this.#status.traces(copy));
  }

  /** Tests a replica for `ha dr test`. Returns undefined if its type can not be tested. */
  async tryOut(
    resource: DataCopyResource,
    order: TrialOrder,
    context: DriverContext,
  ): Promise<StepOutcome | undefined> {
    return this.#ports.copierOf(resource).tryOut?.(resource, order, context);
  }

  views(): readonly CopyView[] {
    return this.all().map((copy) => {
      const {service, resource} = copy;
      const {rid, optional, disabled} = resource;
      const label = this.#ports.copierOf(resource).label(resource);
      const judged = disabled
        ? {state: 'n/a' as const, logs: ['disabled']}
        : this.#status.judge(copy);
      return {service: service.name, rid, label, optional, disabled, ...judged};
    });
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#folders.close();
    await this.#status.close();
  }

  /**
   * Reports which data would be lost if the service started on this node. Unlike a transfer, this
   * check also works while the service is stopped on all nodes.
   */
  async #verify({service, resource}: DataCopy): Promise<End> {
    const context = {
      service,
      epoch: 0,
      deadlineMs: readyMs,
      signal: this.#closing.signal,
      log: () => undefined,
    };
    const loss = await this.#ports.copierOf(resource).lossHere?.(resource, context);
    const text = loss ?? 'starting the service on this node would lose no data';
    return {exit: exitCodes.done, text: `${resource.rid}: ${text}`};
  }

  /**
   * Runs the transfers to one group of nodes (`nodes` or `drp`), with that group's pre and post
   * triggers.
   */
  async #runPart(copy: DataCopy, order: CopyPart): Promise<End> {
    const {part, targets, dryRun, force} = order;
    const {service, resource} = copy;
    const {rid} = resource;
    const context = {
      service,
      epoch: this.#ports.epochOf(service.name),
      // The timeout for all transfers together, including the triggers. Each transfer also has its
      // own timeout.
      deadlineMs: resource.runMs * (targets.length + 1),
      signal: this.#closing.signal,
      log: (line: string) => this.#ports.log(service.name, rid, line),
      ...(force ? {forced: true} : {}),
    };
    let exit: number = exitCodes.failed;
    const copier = this.#ports.copierOf(resource);
    const copyAll = async (within: DriverContext): Promise<StepOutcome> => {
      const begun = dryRun ? undefined : await copier.begin?.(resource, within);
      if (begun !== undefined && begun.kind !== 'done') return begun;
      const ends = await this.#copyToAll(copy, targets, {...order, context: within});
      exit = Math.max(...ends.map((end) => end.exit));
      const kind = exit === exitCodes.done ? 'done' : 'failed';
      return {kind, detail: ends.map(({text}) => `${rid}: ${text}`).join('\n'), durationMs: 0};
    };
    const action = copyActionOf(part);
    const {kind, detail} = await copier.within(resource, context, (within) =>
      dryRun || action === null
        ? copyAll(within)
        : copyBetween({resource, action, context: within}, this.#ports, copyAll),
    );
    const isOwn = detail.startsWith(`${rid}: `);
    if (kind === 'done') return {exit: exitCodes.done, text: detail};
    return {exit: Math.max(exit, exitCodes.failed), text: isOwn ? detail : `${rid}: ${detail}`};
  }

  async #copyToAll(
    copy: DataCopy,
    targets: readonly (NodeName | null)[],
    order: CopyOrder,
  ): Promise<readonly End[]> {
    const {resource} = copy;
    const copier = this.#ports.copierOf(resource);
    const places = new Places(copier.nodesMax);
    const copying = targets.map((node) =>
      settled(
        `the copy of ${resource.rid} to ${node ?? 'this node'}`,
        () => places.within(() => this.#copyTo(copy, node, order)),
        (text) => this.#failed({copy, node, order}, {exit: exitCodes.failed, text}),
      ),
    );
    const ends = await Promise.all(copying);
    if (!order.dryRun) await copier.end?.(resource, order.context);
    return ends;
  }

  #failed(
    {copy, node, order}: {copy: DataCopy; node: NodeName | null; order: CopyOrder},
    {exit, text, refusal}: Hindrance,
  ): End {
    const name = node ?? 'local';
    const kind = refusal ?? (order.folders?.isLast === true ? 'last-failed' : undefined);
    this.#status.noteFault(`${keyOf(copy)}@${name}`, text, kind);
    return {exit, text: `${name}: ${exit === exitCodes.unsafe ? 'refused: ' : ''}${text}`};
  }

  async #copyTo(copy: DataCopy, node: NodeName | null, order: CopyOrder): Promise<End> {
    const {service, resource} = copy;
    const {dryRun, folders} = order;
    const context = {...order.context, deadlineMs: resource.runMs};
    const name = node ?? 'local';
    const isWanted = folders?.isLast === true || this.#ports.isUp(service.name);
    if (!isWanted || context.signal.aborted) {
      return {exit: exitCodes.failed, text: `${name}: ${stopping}`};
    }
    const checked = await folders?.check(node, context, dryRun);
    if (checked?.ok === false) return this.#failed({copy, node, order}, checked.error);
    const unready =
      node === null ? await notMounted(resource) : await this.#askReady(copy, node, context.signal);
    if (unready !== null) {
      return this.#failed({copy, node, order}, {exit: exitCodes.unsafe, text: unready});
    }
    if (!dryRun) return this.#transfer(copy, node, {...order, context});
    const lines = await this.#ports.copierOf(resource).forecast?.(resource, node, context);
    const own = checked?.value ?? [];
    const more = [...own, ...(lines ?? [])].map((line) => `\n  ${line}`).join('');
    const what = own.length === 0 ? 'would get a copy' : 'would get a copy only with --force';
    return {exit: exitCodes.done, text: `${name}: ${what}${more}`};
  }

  async #transfer(copy: DataCopy, node: NodeName | null, order: CopyOrder): Promise<End> {
    const {service, resource} = copy;
    const {tell, folders} = order;
    const context = {...order.context, isLast: folders?.isLast === true};
    const name = node ?? 'local';
    const key = `${keyOf(copy)}@${name}`;
    const begunMs = this.#ports.wallMs();
    const about = {service: service.name, rid: resource.rid, to: name};
    const work = (how: DataCopyResource = resource): Promise<CopyOutcome> =>
      this.#ports.copierOf(resource).copy(how, node, context, ({text, share}) => {
        this.#status.noteProgress(key, text);
        this.#ports.news.take({...about, text, phase: 'running'});
        tell?.({text: `${resource.rid}: ${name}: ${text}`, share});
      });
    const sending = folders === null ? work() : folders.send(node, context, work);
    const {kind, detail, asOfMs, datasets} = await sending.finally(() =>
      this.#status.noteProgress(key, null),
    );
    this.#ports.news.take({...about, text: detail, phase: kind === 'done' ? 'done' : 'failed'});
    // Record how recent the replica's data is. Do this even after a failed transfer, if the driver
    // reports a time, because some newer data might have arrived before the failure.
    const isAsOfMs = kind === 'done' ? (asOfMs ?? begunMs) : (asOfMs ?? null);
    if (isAsOfMs !== null) this.#status.note(key, {asOfMs: isAsOfMs, detail});
    if (datasets !== undefined) this.#status.noteDatasets(key, datasets);
    if (kind !== 'done') {
      return this.#failed({copy, node, order}, {exit: exitCodes.failed, text: detail});
    }
    this.#status.noteFault(key, null);
    if (node !== null) this.#status.noteHeld(keyOf(copy), isAsOfMs!);
    if (node !== null) this.#ports.give({...about, type: 'copied', to: node});
    const ageMs = Math.max(0, this.#ports.wallMs() - isAsOfMs!);
    const told = {op: 'copy-done', service: service.name, rid: resource.rid, ageMs} as const;
    const asking = {deadline: Deadline.in(readyMs), signal: context.signal};
    if (node !== null) await askPeer(this.#ports, node, told, asking);
    return {exit: exitCodes.done, text: `${name}: copied (${detail})`};
  }

  async #askReady(
    {service, resource}: DataCopy,
    node: NodeName,
    signal: AbortSignal,
  ): Promise<string | null> {
    const question = {op: 'copy-ready', service: service.name, rid: resource.rid} as const;
    const answer = await askPeer(this.#ports, node, question, {
      deadline: Deadline.in(readyMs),
      signal,
    });
    if (signal.aborted) return 'the service is being stopped';
    return answer.exit === exitCodes.done ? null : answer.text;
  }
}
