/**
 * The links and stores for this node's heartbeats. They are opened and closed as the configuration
 * says.
 */

import {performance} from 'node:perf_hooks';
import {overlaps, ownLinks, type OwnLink} from '../../config/cluster/own-link.ts';
import type {ClusterConfig, DiskConfig, LinkConfig, WitnessConfig} from '../../config/types.ts';
import type {Input} from '../../state/inputs.ts';
import {apart, attempt} from '../../base/host/faults.ts';
import type {DiskClientOptions, StoreClient} from '../../heartbeat/io/disk-client.ts';
import {UdpLink} from '../../heartbeat/io/udp-link.ts';
import type {DrillCommand} from '../../base/common/drill.ts';
import type {DiskId, LinkId, NodeName} from '../../base/common/ids.ts';
import {heartbeatIn, slotKey} from '../../guard/lease-watcher.ts';
import {beginDrill, Outages} from './drills.ts';
import type {Log} from '../log/log.ts';
import {diskCode} from '../process/optional-code.ts';
import {storesOf} from '../../lease/groups.ts';
import {fitsSlot} from '../../heartbeat/slot.ts';
import type {SealKey} from '../migration/witness-seal.ts';
import type {OldWitnessEntry} from '../../arbitration/witness.ts';
import {etcdCode} from '../reload/witness-code.ts';

export interface MediaOptions {
  readonly node: NodeName;
  /** The cluster keys, with which release 0.6 has signed its entries on the witness. */
  readonly keys: () => readonly SealKey[];
  readonly give: (input: Input) => void;
  readonly log: Log;
}

interface OpenLink {
  readonly key: string;
  readonly link: UdpLink;
}

interface OpenDisk {
  readonly key: string;
  readonly config: DiskConfig;
  readonly disk: StoreClient;
  /**
   * `handedMs` is when the latest write to the disk was requested. `endedMs` is also a time of
   * request: that of the last write that has finished. So a write is still running as long as
   * `endedMs` is less than `handedMs`.
   */
  handedMs: number;
  endedMs: number;
}

/** What this node does with the results of its accesses to a store. */
interface StoreUse extends Pick<DiskClientOptions, 'node' | 'nowMs' | 'onState'> {
  readonly onSlot: (peer: NodeName, bytes: Uint8Array, oldEntry: OldWitnessEntry | null) => void;
}

/** How long the exiting daemon waits for its last heartbeat to reach the disks, ms. */
const lastWriteMsMax = 1_000;

/** The fault that is reported to the engine for a disk that a drill has disabled. */
const drillFault = 'disabled by a drill';

export class Media {
  /** The heartbeat that was last read from each slot, by `slotKey`. */
  readonly lastRead = new Map<string, Uint8Array>();
  readonly #outages = new Outages(() => performance.now());
  readonly #options: MediaOptions;
  readonly #links = new Map<LinkId, OpenLink>();
  readonly #disks = new Map<DiskId, OpenDisk>();
  /** The links of another configuration: those that the engine wants, and the open ones as JSON. */
  #wantedBeside: readonly OwnLink[] = [];
  readonly #beside = new Map<string, UdpLink>();
  #inForce: readonly OwnLink[] = [];
  /**
   * The peer addresses learned on each link. The engine reports each address only once, so they are
   * kept here in case a link is reopened.
   */
  readonly #addresses = new Map<LinkId, Map<NodeName, string>>();

  constructor(options: MediaOptions) {
    this.#options = options;
  }

  /**
   * Opens and closes links and disks as the configuration says. Links and disks that have not
   * changed stay open.
   * Call this after the engine has received the configuration. A new configuration makes the engine
   * forget the faults of all links, so this method reports the state of every link again.
   */
  apply(config: ClusterConfig): void {
    const {node} = this.#options;
    const links = config.links.filter((link) => link.ends.has(node));
    const disks = storesOf(config).filter(
      (disk) => disk.device.has(node) && disk.slotBlock.has(node),
    );
    for (const [id, open] of this.#links) {
      if (links.some((link) => link.id === id && linkKey(link) === open.key)) continue;
      this.#links.delete(id);
      apart(`closing the link ${id}`, () => open.link.close());
    }
    this.#inForce = ownLinks(config, node);
    this.openBeside(this.#wantedBeside);
    for (const [id, open] of this.#disks) {
      if (disks.some((disk) => disk.id === id && diskKey(config, disk) === open.key)) continue;
      this.#disks.delete(id);
      apart(`closing the disk ${id}`, () => open.disk.close());
    }
    for (const link of links) {
      if (this.#links.has(link.id)) continue;
      const failed = (fault: string): void =>
        this.#options.give({type: 'link-state', link: link.id, fault});
      const open = (): void => void this.#links.set(link.id, this.#openLink(link));
      attempt(`opening the link ${link.id}`, open, failed);
    }
    for (const [id, {link}] of this.#links) {
      this.#options.give({type: 'link-state', link: id, fault: link.fault});
    }
    for (const disk of disks) {
      if (this.#disks.has(disk.id)) continue;
      const failed = (fault: string): void => {
        const state = {action: 'write', issuedMs: performance.now(), fault} as const;
        this.#options.give({type: 'disk-state', disk: disk.id, ...state});
      };
      const open = (): void => void this.#disks.set(disk.id, this.#openDisk(config, disk));
      attempt(`opening the disk ${disk.id}`, open, failed);
    }
  }

  /** A link that needs a port of a link in force stays closed. */
  openBeside(wanted: readonly OwnLink[]): void {
    const {give, node} = this.#options;
    this.#wantedBeside = wanted;
    const free = wanted.filter((one) => !this.#inForce.some((other) => overlaps(one, other)));
    const links = new Map(free.map((one) => [JSON.stringify(one), one]));
    for (const [key, link] of this.#beside) {
      if (links.has(key)) continue;
      this.#beside.delete(key);
      apart('closing a link of another configuration', () => link.close());
    }
    for (const [key, {end, ...rest}] of links) {
      if (this.#beside.has(key)) continue;
      apart(`opening the link ${rest.id} of another configuration`, () => {
        const link = new UdpLink({
          link: {...rest, ends: new Map([[node, end]])},
          node,
          onPacket: (bytes) => give({type: 'packet-beside', bytes}),
          onFault: () => undefined, // The status names the node that is not heard there.
        });
        for (const [peer, address] of this.#addresses.get(rest.id) ?? []) {
          link.learnPeer(peer, address);
        }
        this.#beside.set(key, link);
      });
    }
  }

  sendBeside(link: OwnLink, bytes: Uint8Array): void {
    this.#beside.get(JSON.stringify(link))?.send(bytes);
  }

  send(link: LinkId, bytes: Uint8Array): void {
    if (!this.#outages.isMute(link)) this.#links.get(link)?.link.send(bytes);
  }

  writeSlot(id: DiskId, bytes: Uint8Array): void {
    const open = this.#disks.get(id);
    // If a reload has changed the size of the slots, one slot of the old size may still arrive. It
    // is dropped.
    if (open === undefined || !fitsSlot(open.config, bytes)) return;
    const issuedMs = performance.now();
    if (this.#outages.isMute(id)) {
      const state = {action: 'write', issuedMs, fault: drillFault} as const;
      this.#options.give({type: 'disk-state', disk: id, ...state});
      return;
    }
    open.handedMs = issuedMs;
    open.disk.write(bytes);
  }

  readSlots(id: DiskId): void {
    this.#disks.get(id)?.disk.read();
  }

  /**
   * Begins a drill: a deliberate fault, such as a cut link or a paused daemon. `note` records the
   * drill in the journal, so that nobody mistakes it for a real fault.
   */
  drill(
    command: DrillCommand,
    actor: string,
    note: (text: string) => void,
  ): ReturnType<typeof beginDrill> {
    const [links, disks] = [[...this.#links.keys()], [...this.#disks.keys()]];
    const tell = (text: string): void => {
      this.#options.log.warn({reason: 'drill'}, text);
      note(text);
    };
    return beginDrill(command, actor, {outages: this.#outages, links, disks, note: tell});
  }

  /**
   * Returns the pid of the process that handles each link or disk. Links are handled by this
   * process, and disks by child processes.
   */
  pids(): Readonly<Record<string, number>> {
    const pids: Record<string, number> = {};
    for (const id of this.#links.keys()) pids[id] = process.pid;
    for (const [id, {disk}] of this.#disks) if (disk.pid !== null) pids[id] = disk.pid;
    return pids;
  }

  /** Makes the link also send its heartbeats directly to the given peer address. */
  learn(link: LinkId, node: NodeName, address: string): void {
    const known = this.#addresses.get(link) ?? new Map<NodeName, string>();
    this.#addresses.set(link, known.set(node, address));
    this.#links.get(link)?.link.learnPeer(node, address);
  }

  /** Waits until the last heartbeat is on the disks, but at most `lastWriteMsMax`. */
  async close(): Promise<void> {
    const endMs = performance.now() + lastWriteMsMax;
    while (performance.now() < endMs && [...this.#disks.values()].some(isWriting)) {
      await new Promise((resolve) => {
        setTimeout(resolve, 5);
      });
    }
    this.openBeside([]);
    for (const {link} of this.#links.values()) apart('closing a link', () => link.close());
    for (const {disk} of this.#disks.values()) apart('closing a disk', () => disk.close());
  }

  #openLink(config: LinkConfig): OpenLink {
    const {give, node} = this.#options;
    const link = new UdpLink({
      link: config,
      node,
      onPacket: (bytes, from) => {
        if (!this.#outages.isDeaf(config.id)) give({type: 'packet', link: config.id, bytes, from});
      },
      onFault: (fault) => give({type: 'link-state', link: config.id, fault}),
    });
    for (const [peer, address] of this.#addresses.get(config.id) ?? []) {
      if (config.ends.has(peer)) link.learnPeer(peer, address);
    }
    return {key: linkKey(config), link};
  }

  #openDisk(cluster: ClusterConfig, config: DiskConfig): OpenDisk {
    const {give, node, log} = this.#options;
    const {id} = config;
    const use: StoreUse = {
      node,
      nowMs: () => performance.now(),
      onSlot: (peer, bytes, oldEntry) => {
        if (this.#outages.isDeaf(id)) return;
        this.lastRead.set(slotKey(id, peer), heartbeatIn(bytes));
        give({type: 'slot', disk: id, node: peer, bytes, ...(oldEntry && {oldEntry})});
      },
      onState: (state) => {
        if (state.action === 'write') open.endedMs = state.issuedMs;
        const fault = this.#outages.isDeaf(id) ? drillFault : state.fault;
        give({type: 'disk-state', disk: id, ...state, fault});
      },
    };
    const disk =
      config === cluster.witness
        ? this.#openWitness(cluster.name, cluster.witness, use)
        : new (diskCode.get().DiskClient)({
            ...use,
            disk: config,
            onSlot: (peer, bytes) => use.onSlot(peer, bytes, null),
            onNote: (text) => log.warn(`${id}: ${text}`),
          });
    const open: OpenDisk = {key: diskKey(cluster, config), config, disk, handedMs: 0, endedMs: 0};
    return open;
  }

  #openWitness(cluster: string, disk: WitnessConfig, use: StoreUse): StoreClient {
    const {WitnessClient, OldWitnessEntries} = etcdCode.get();
    const old = new OldWitnessEntries({...use, waitMs: disk.waitMs, keys: this.#options.keys});
    const client: InstanceType<typeof WitnessClient> = new WitnessClient({
      ...use,
      disk,
      cluster,
      beforeRound: (etcd) => old.retire(etcd),
      onSlot: (peer, bytes) => use.onSlot(peer, bytes, old.entryOf(client.etcd, peer)),
    });
    return client;
  }
}

function isWriting(open: OpenDisk): boolean {
  return open.endedMs < open.handedMs;
}

function linkKey(link: LinkConfig): string {
  return JSON.stringify({...link, ends: [...link.ends], place: null});
}

function diskKey({name}: ClusterConfig, disk: DiskConfig): string {
  const listed = (_key: string, value: unknown): unknown =>
    value instanceof Map ? [...value] : value;
  return JSON.stringify([name, {...disk, place: null}], listed);
}
