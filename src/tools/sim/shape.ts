/**
 * A short description of a simulated cluster: the number of nodes and links, the services, and the
 * duration of their scripts. It is converted to a normal configuration.
 */

import {retryDefaults} from '../../config/declare/deadlines.ts';
import {retriesOfMemory} from '../../config/older-keys.ts';
import {diskConfig} from '../../config/cluster/disk-lease.ts';
import type {Place} from '../../config/findings/place.ts';
import {baseDefaults} from '../../config/declare/base.ts';
import type {ScriptResource} from '../../drivers/script/type.ts';
import {
  plainPlacement,
  type Placement,
  type ParentsDown,
  type PlacementPolicy,
} from '../../config/options/placement.ts';
import {beatsPerDead} from '../../config/cluster/timing.ts';
import {requestBlocks} from '../../base/common/lease-request.ts';
import {quorumOf} from '../../config/cluster/quorum.ts';
import type {
  WitnessConfig,
  ClusterConfig,
  DiskConfig,
  FenceConfig,
  Flex,
  LinkConfig,
  QuorumConfig,
  ResourceConfig,
  ServiceClass,
  ServiceConfig,
  Timing,
} from '../../config/types.ts';
import {digestText} from '../../base/common/hash.ts';
import {diskId, linkId, nodeName, serviceName, type NodeName} from '../../base/common/ids.ts';
import type {BucketKind} from './bucket.ts';
import type {Behaviour} from './resource.ts';
import {arrange, everyTrigger, natureOf, type ResourcesShape} from './shape-resources.ts';
import type {WatchdogKind} from './watchdog.ts';
import {clusterKeys, clusterSettings} from '../../config/options/cluster-keys.ts';
import {resourcesWith} from './copies/kinds.ts';
import {witnessConfig} from '../../config/cluster/arbitrator.ts';

/** A service: the real duration of its scripts, and its configured time limits. */
export interface ServiceShape extends ResourcesShape {
  readonly name: string;
  readonly serviceClass: ServiceClass;
  readonly orchestrate: 'ha' | 'start' | 'no';
  /** The format in which the service is defined. An `openha` service starts out frozen. */
  readonly origin: 'openha' | 'service';
  /**
   * The nodes that may run the service, as numbers counted from 1. The preferred node comes first.
   */
  readonly nodes: readonly number[];
  /**
   * The numbers of the service's disaster site nodes. They come last in the placement order. Absent
   * if there are none.
   */
  readonly drp?: readonly number[];
  /** The sections of its file, such as `disk.vg:2` (texts/samples.ts). Else it has scripts. */
  readonly has?: readonly string[];
  /** False if the script of the service has no status command. */
  readonly probe: boolean;
  readonly startMs: number;
  readonly stopMs: number;
  /** The configured time limits. */
  readonly startLimitMs: number;
  readonly stopLimitMs: number;
  readonly monitorMs: number;
  readonly restarts: number;
  /**
   * The configured `failure_memory`: how many ms a failed start blocks the next start on that node.
   * If null (not configured), a failed start is retried automatically, with growing delays.
   * With 0, the start stays blocked until an operator clears the failure.
   */
  readonly failureMemoryMs: number | null;
  /**
   * The maximum delay between start retries. It applies only if `failure_memory` is not configured.
   * If absent, the default is used.
   */
  readonly retryDelayMaxMs?: number;
  /**
   * How long clients may be unable to reach the service before it moves. Absent if this is not
   * monitored.
   */
  readonly trackMs?: number;
  /** The `suspend_timeout`. Absent for the default. */
  readonly suspendMs?: number;
  /** The `failback_delay`. Absent if the service does not fail back. */
  readonly failbackMs?: number;
  /** Present for a service with `topology = flex`. */
  readonly flex?: Flex;
  /** The placement policy. If absent, it is `last start`. */
  readonly placement?: PlacementPolicy;
  /**
   * The service's dependencies on other services, as in the keys `parents`, `soft_parents`,
   * `hard_affinity` and `hard_anti_affinity`. Each is absent if it would be empty.
   */
  readonly parents?: readonly string[];
  readonly softParents?: readonly string[];
  readonly affinity?: readonly string[];
  readonly antiAffinity?: readonly string[];
  /** `parents_down`. If absent, it is `stop`. */
  readonly parentsDown?: ParentsDown;
}

export interface ClusterShape {
  readonly nodes: number;
  readonly links: number;
  readonly disks: number;
  /** Set if the disks are buckets in an object store of this kind. */
  readonly bucket?: BucketKind;
  readonly profile: 'default' | 'fast';
  /** `dead`, if it is not that of the profile. A beat is a fifth of it. */
  readonly deadMs?: number;
  /** Set for `lease = short`. */
  readonly lease?: 'short';
  readonly takeover: 'proven' | 'manual';
  readonly dampingMs: number;
  /** The timeout of each node's watchdog. 0 or absent if there is none. */
  readonly watchdogMs?: number;
  /**
   * The type of watchdog driver. It determines what happens when the device is closed, and when the
   * timeout expires. The default is `magic-close`.
   */
  readonly watchdogKind?: WatchdogKind;
  /**
   * True if the nodes are virtual machines. Suspending such a node also suspends its watchdog, so
   * the watchdog does not reset it.
   */
  readonly virtual?: true;
  /** True to provoke rare events in the daemons (see rough.ts). */
  readonly rough?: true;
  /**
   * Maximum number of starts and stops at the same time on one node. Absent for the normal limit.
   */
  readonly plans?: number;
  /** True if an etcd gives leases to all nodes. */
  readonly etcd?: true;
  /** How nodes can fence each other. Absent if they can not. */
  readonly fence?: 'off' | 'reboot';
  /** True if each node pings a target. */
  readonly ping?: true;
  /**
   * What a node without a majority does with its services. Absent if the cluster needs no majority.
   */
  readonly quorum?: QuorumConfig['policy'];
  /**
   * What happens to a node that fails to stop a service. By default the node is fenced. With
   * `latch` it is not, and the service stays in STOP_FAILED.
   */
  readonly stopFailed?: 'latch';
  /** Set for `guard_reset = no`. */
  readonly reset?: 'no';
  readonly services: readonly ServiceShape[];
}

export const defaultService: ServiceShape = {
  name: 'web',
  serviceClass: 'exclusive',
  orchestrate: 'ha',
  origin: 'service',
  nodes: [],
  resources: 1,
  probe: true,
  startMs: 500,
  stopMs: 300,
  startLimitMs: 10_000,
  stopLimitMs: 3_000,
  monitorMs: 10_000,
  restarts: 0,
  failureMemoryMs: null,
};

export const defaultShape: ClusterShape = {
  nodes: 2,
  links: 2,
  disks: 1,
  profile: 'default',
  takeover: 'proven',
  dampingMs: 300_000,
  services: [],
};

const place: Place = {file: 'simulated', line: 0};
const probeLimitMs = 5_000;
/**
 * The probe of a resource must report "up" within this many ms after the resource has started. Keep
 * this limit shorter than the start timeout.
 */
const settleLimitMs = 5_000;
/** Time limit of one attempt to fence a node, ms. */
const fenceMs = 5_000;
/** The maximum clock drift: 500 ppm, as in the real configuration. */
const clockErrorRatio = 0.0005;
const profiles = {
  default: {beatMs: 1_000, deadMs: 5_000, ioMs: 1_000, ttlMs: 10_000},
  fast: {beatMs: 200, deadMs: 1_000, ioMs: 250, ttlMs: 5_000},
} as const;

/** `node1`, `node2` ... */
export const nodeNamed = (number: number): NodeName => nodeName(`node${number}`);

/** The name of every simulated cluster. It is used in heartbeat signatures. */
export const simClusterName = 'sim';

/** How the resource at `index` of a service behaves until a fault hits it. */
export function behaviourOf(
  {services}: ClusterShape,
  service: string,
  {type, standby: isStandby}: ResourceConfig,
  index: number,
): Behaviour {
  const shape = services.find((one) => one.name === service) ?? defaultService;
  const {startMs, stopMs, weak} = shape;
  const isSpared = weak?.includes(index + 1) === false;
  const nature = type === 'ip' ? 'address' : natureOf(shape, index + 1);
  return {nature, start: 'ok', stop: 'ok', probe: 'ok', startMs, stopMs, isSpared, isStandby};
}

/**
 * Creates the cluster configuration. The `hb#N` numbers go to the links first, then to the disks.
 */
export function configOf(shape: ClusterShape): ClusterConfig {
  const nodes = Array.from({length: shape.nodes}, (_, index) => nodeNamed(index + 1));
  const timing = timingOf(shape);
  const links = Array.from({length: shape.links}, (_, index) => linkOf(index + 1, nodes, timing));
  const disks = Array.from({length: shape.disks}, (_, index) =>
    diskOf(shape, shape.links + index + 1, nodes),
  );
  const quorum = shape.quorum === undefined ? null : quorumOf(shape.quorum, {nodes, links, timing});
  const services = shape.services.map((service) => serviceOf(service, nodes));
  return uniform<ClusterConfig>({
    ...clusterSettings(nodes),
    name: simClusterName,
    nodes,
    takeover: shape.takeover,
    ...(shape.stopFailed && {stopFailed: shape.stopFailed}),
    lease: shape.lease ?? 'long',
    timing,
    links,
    disks,
    services,
    quorum,
    peerPort: new Map(nodes.map((node) => [node, 0])),
    fences: shape.fence === undefined ? [] : nodes.map((node) => fenceOf(node, shape.fence!)),
    arrays: [],
    watchdogs: watchdogsOf(shape, nodes),
    pings: shape.ping === true ? pingsOf(nodes, timing) : new Map(),
    witness: shape.etcd === true ? witnessOf(shape, nodes, timing) : null,
    neverReset: shape.reset === 'no' ? nodes : undefined,
    digest: digestText(JSON.stringify(shape)),
  });
}

/**
 * Lets an absent field be `undefined`. All clusters then have objects of one layout, as in a real
 * daemon, and V8 need not compile the engine anew for each.
 */
function uniform<Config>(config: {
  readonly [Key in keyof Config]: Config[Key] | (undefined extends Config[Key] ? undefined : never);
}): Config {
  return config;
}

function timingOf(shape: ClusterShape): Timing {
  const profile = profiles[shape.profile];
  const {deadMs = profile.deadMs} = shape;
  const beatMs = Math.min(profile.beatMs, Math.floor(deadMs / beatsPerDead));
  const delayMs = clusterKeys.delay.default;
  return uniform<Timing>({
    beatMs,
    deadMs,
    delayMs,
    stallMs: beatMs,
    graceMs: 2 * beatMs + delayMs + beatMs,
    dampingMs: shape.dampingMs,
    startupFencingMs: clusterKeys.startup_fencing.default,
    holdDownMsMax: clusterKeys.hold_down.default,
    clockErrorRatio,
  });
}

function fenceOf(node: NodeName, action: 'off' | 'reboot'): FenceConfig {
  return {
    node,
    level: 1,
    method: {kind: 'agent', agent: 'fence_simulated', parameters: new Map(), passwordFile: null},
    action,
    timeoutMs: fenceMs,
    retries: 1,
    delayMs: null,
    place,
  };
}

function pingsOf(nodes: readonly NodeName[], {beatMs: intervalMs}: Timing): ClusterConfig['pings'] {
  const ping = {targets: ['192.0.2.1'], needed: 1, intervalMs, place};
  return new Map(nodes.map((node) => [node, ping]));
}

function watchdogsOf(
  {watchdogMs: timeoutMs = 0}: ClusterShape,
  nodes: readonly NodeName[],
): ClusterConfig['watchdogs'] {
  if (timeoutMs === 0) return new Map();
  const watchdog = {
    mode: 'required',
    device: '/dev/watchdog',
    timeoutMs,
    assume: 'nothing',
    selfFence: 'watchdog',
    place,
  } as const;
  return new Map(nodes.map((node) => [node, watchdog]));
}

function witnessOf(shape: ClusterShape, nodes: readonly NodeName[], timing: Timing): WitnessConfig {
  const {ttlMs} = profiles[shape.profile];
  const files = {ca: null, cert: null, key: null, user: null, password: null};
  const access = {id: diskId('arbitrator#1'), endpoints: [], prefix: '', place};
  return witnessConfig(
    {...access, files: new Map(nodes.map((node) => [node, files]))},
    {ttlMs, timeoutMs: null},
    timing.clockErrorRatio,
  );
}

function linkOf(number: number, nodes: readonly NodeName[], timing: Timing): LinkConfig {
  const ends = nodes.map(
    (node) => [node, {iface: null, address: null, listen: [], sendTo: []}] as const,
  );
  return {
    id: linkId(`hb#${number}`),
    kind: 'multicast',
    deadMs: timing.deadMs,
    ttl: 1,
    loopback: false,
    ends: new Map(ends),
    place,
  };
}

function diskOf(shape: ClusterShape, number: number, nodes: readonly NodeName[]): DiskConfig {
  // Two records hold the heartbeat, and the states of the services.
  const slotBlocks = shape.lease === 'short' || shape.bucket ? 2 * requestBlocks : 2;
  const places = {
    id: diskId(`hb#${number}`),
    device: new Map(nodes.map((node) => [node, `/dev/disk${number}`])),
    slotBlock: new Map(nodes.map((node, index) => [node, index * slotBlocks])),
    place,
  };
  const numbers = {
    ioMs: profiles[shape.profile].ioMs,
    renewMs: shape.bucket ? 5 * profiles[shape.profile].ioMs : null,
    leaseMs: null,
    deadMs: null,
    slotBlocks,
  };
  const disk = diskConfig(places, numbers, clockErrorRatio);
  if (shape.bucket === undefined) return disk;
  const device = new Map(nodes.map((node) => [node, `https://store.example/bucket${number}`]));
  const bucket = {region: '', credentialsFile: null, credentialsCommand: null, caFile: null};
  return {...disk, device, bucket};
}

function placementOf(shape: ServiceShape): Placement {
  const {placement, parents, softParents, affinity, antiAffinity} = shape;
  const names = (list: readonly string[] = []) => list.map(serviceName);
  return {
    ...plainPlacement,
    policy: placement ?? plainPlacement.policy,
    parents: parents ?? [],
    ...(softParents !== undefined && {softParents: names(softParents)}),
    hardAffinity: names(affinity),
    hardAntiAffinity: names(antiAffinity),
  };
}

function serviceOf(shape: ServiceShape, nodes: readonly NodeName[]): ServiceConfig {
  const {name, serviceClass, orchestrate, monitorMs, restarts, origin, trackMs, failbackMs} = shape;
  const {failureMemoryMs, retryDelayMaxMs = retryDefaults.retryDelayMaxMs} = shape;
  const resources = Array.from({length: shape.resources}, (_, index): ScriptResource => ({
    ...baseDefaults,
    type: 'script',
    ...arrange(shape, index + 1, place),
    script: `/scripts/${name}`,
    checkScript: '',
    probe: shape.probe ? 'status' : 'none',
    startMs: shape.startLimitMs,
    stopMs: shape.stopLimitMs,
    probeMs: probeLimitMs,
    settleMs: settleLimitMs,
    place,
  }));
  const listed = shape.nodes.length === 0 ? nodes : shape.nodes.map((number) => nodeNamed(number));
  const drpnodes = (shape.drp ?? []).map((number) => nodeNamed(number));
  const order = [...listed.filter((node) => !drpnodes.includes(node)), ...drpnodes];
  return uniform<ServiceConfig>({
    name: serviceName(name),
    nodes: order,
    serviceClass,
    orchestrate,
    resources: shape.copies ? resourcesWith(shape.copies, nodes, resources[0]!) : resources,
    monitorMs,
    restarts,
    ...(failureMemoryMs === null
      ? {retry: {...retryDefaults, retryDelayMaxMs}}
      : retriesOfMemory(failureMemoryMs)),
    monitorActions: [],
    origin,
    placement: placementOf(shape),
    parentsDown: shape.parentsDown ?? 'stop',
    flex: shape.flex,
    suspendMs: shape.suspendMs ?? undefined,
    track:
      trackMs === undefined ? undefined : {devices: ['eth1'], usesPing: true, delayMs: trackMs},
    failback: failbackMs === undefined ? undefined : {delayMs: failbackMs},
    triggers: shape.triggers && everyTrigger,
    drpnodes,
    filesCopy: null,
    digest: digestText(JSON.stringify(shape)),
    place,
  });
}
