/**
 * Reads and writes `facts.json`, the snapshot of the state that must survive a restart of the
 * daemon. A checksum over the whole text detects a file that was edited or truncated. Changes since
 * the snapshot are in a separate log, see `facts-log.ts`.
 */

import {sha256Text} from '../../journal/io/journal-directory.ts';
import type {
  FenceFact,
  FreezeInfo,
  NodeFacts,
  PeerFacts,
  PeerLatch,
  ServiceFacts,
  Confirmation,
} from '../../state/saved-state.ts';
import {err, ok} from '../../base/common/result.ts';
import {nodeName, resourceId, serviceName, diskId} from '../../base/common/ids.ts';
import {resourcesMax} from '../../config/read/limits.ts';
import {nodesMax} from '../../base/common/limits.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Result} from '../../base/common/result.ts';
import type {OwnLink} from '../../config/cluster/own-link.ts';
import {readOrders} from './saved-orders.ts';

/** The content of `facts.json`. */
export interface StoredFacts {
  readonly cluster: string;
  readonly node: string;
  /** Identifies the latest start of the daemon on this node. It grows with each start. */
  readonly incarnation: number;
  readonly services: ReadonlyMap<ServiceName, ServiceFacts>;
  readonly nodeFacts: NodeFacts;
}

/** A snapshot as it was read from disk. */
export interface FactsSnapshot {
  readonly facts: StoredFacts;
  /**
   * The snapshot's sequence number, which also appears in the file name of its change log. Null for
   * format version 1, which has no change log.
   */
  readonly generation: number | null;
  readonly checksum: string;
}

/**
 * The current time on both the monotonic clock (`nowMs`) and the wall clock (`wallMs`). Both are
 * needed to convert the expiry of a freeze: it is saved as wall time, but used as monotonic time.
 */
export interface BothClocks {
  readonly nowMs: number;
  readonly wallMs: number;
}

export const noNodeFacts: NodeFacts = {
  frozen: null,
  drained: null,
  clusterFrozen: null,
  fences: [],
  peers: [],
};

const format = 'understudy-facts';
const version = 2;
/** The format version that has no change log. Its whole file was rewritten at each change. */
const versionWithoutLog = 1;
const bodyKey = '"facts":';

/**
 * Returns the text of `facts.json`, and its checksum. The checksum also starts the checksum chain
 * of the change log (`facts-log.ts`).
 */
export function formatFacts(
  facts: StoredFacts,
  generation: number,
): {readonly text: string; readonly checksum: string} {
  const services = [...facts.services].map(
    ([name, one]) => `${JSON.stringify(name)}:${JSON.stringify(one)}`,
  );
  const head = JSON.stringify({
    cluster: facts.cluster,
    node: facts.node,
    incarnation: facts.incarnation,
    generation,
    nodeFacts: facts.nodeFacts,
  });
  const body = `${head.slice(0, -1)},"services":{\n${services.join(',\n')}}}`;
  const checksum = sha256Text(body);
  const first = `{"format":"${format}","version":${version},"checksum":"${checksum}",`;
  return {text: `${first}\n${bodyKey}${body}}\n`, checksum};
}

/** Parses the text of `facts.json`. Returns an error message if it is invalid. */
export function parseFacts(text: string, clocks: BothClocks): Result<FactsSnapshot, string> {
  let file: unknown;
  try {
    file = JSON.parse(text);
  } catch {
    return err(`its content is not valid JSON (${text.length} characters)`);
  }
  if (!isObject(file) || file['format'] !== format)
    return err(`its key "format" is missing or is not ${format}`);
  const isOld = file['version'] === versionWithoutLog;
  if (file['version'] !== version && !isOld) {
    return err(`format version ${String(file['version'])} is not supported (expected ${version})`);
  }
  const start = text.indexOf(bodyKey);
  const body = text.slice(start + bodyKey.length, text.lastIndexOf('}'));
  const checksum = sha256Text(body);
  if (start < 0 || file['checksum'] !== checksum) return err('its checksum is wrong');
  const facts = readBody(file['facts'], clocks);
  if (!facts.ok) return facts;
  const generation = isOld ? null : (file['facts'] as Record<string, unknown>)['generation'];
  if (generation !== null && !isCount(generation)) return err('the key "generation" is missing');
  return ok({facts: facts.value, generation, checksum});
}

function readBody(body: unknown, clocks: BothClocks): Result<StoredFacts, string> {
  if (!isObject(body) || !isObject(body['services']) || !isObject(body['nodeFacts'])) {
    return err('the key "services" or "nodeFacts" is missing');
  }
  const {cluster, node, incarnation, nodeFacts} = body;
  if (typeof cluster !== 'string' || typeof node !== 'string' || !isCount(incarnation)) {
    return err('the key "cluster", "node" or "incarnation" is missing');
  }
  const services = readServices(body['services'], clocks);
  if (!services.ok) return services;
  return ok({
    cluster,
    node,
    incarnation,
    services: services.value,
    nodeFacts: readNodeFacts(nodeFacts, clocks),
  });
}

/** Returns the saved services by name, or an error message if one of them is incomplete. */
export function readServices(
  value: Readonly<Record<string, unknown>>,
  clocks: BothClocks,
): Result<Map<ServiceName, ServiceFacts>, string> {
  const services = new Map<ServiceName, ServiceFacts>();
  for (const [name, one] of Object.entries(value)) {
    const facts = readService(one, clocks);
    if (facts === null) return err(`the saved state of ${name} is incomplete`);
    services.set(serviceName(name), facts);
  }
  return ok(services);
}

export function readNodeFacts(
  value: Readonly<Record<string, unknown>>,
  clocks: BothClocks,
): NodeFacts {
  const {life, confirmed, stillSlots, configDigest, skewed, formerLinks} = value;
  return {
    ...(isCount(life) ? {life} : {}),
    frozen: readFreeze(value['frozen'], clocks),
    drained: readFreeze(value['drained'], clocks),
    clusterFrozen: readFreeze(value['clusterFrozen'], clocks),
    fences: readFences(value['fences']),
    peers: readPeers(value['peers']),
    ...(Array.isArray(confirmed) ? {confirmed: readConfirmed(confirmed)} : {}),
    ...('orders' in value && {orders: readOrders(value['orders'], clocks)}),
    ...(Array.isArray(stillSlots) ? {stillSlots: readStillSlots(stillSlots)} : {}),
    ...(typeof configDigest === 'string' ? {configDigest} : {}),
    ...(Array.isArray(skewed) ? {skewed: skewed.map((name) => nodeName(String(name)))} : {}),
    ...(Array.isArray(formerLinks) ? {formerLinks: formerLinks.filter(isOwnLink)} : {}),
  };
}

/** Reads the confirmations of `ha confirm-dead`. An incomplete one proves nothing. */
function readConfirmed(list: readonly unknown[]): readonly Confirmation[] {
  return list.filter(isObject).flatMap(({node, by, incarnation, bootId}) => {
    const isText = typeof node === 'string' && typeof by === 'string' && typeof bootId === 'string';
    return isText && isCount(incarnation) ? [{node: nodeName(node), by, incarnation, bootId}] : [];
  });
}

function isOwnLink(value: unknown): value is OwnLink {
  if (!isObject(value) || typeof value['id'] !== 'string' || !isObject(value['end'])) return false;
  const {listen, sendTo} = value['end'];
  return [listen, sendTo].every((list) => Array.isArray(list) && list.every(isObject));
}

function readStillSlots(list: readonly unknown[]): NonNullable<NodeFacts['stillSlots']> {
  return list.filter(isObject).flatMap(({node, disk}) => {
    const isWhole = typeof node === 'string' && typeof disk === 'string';
    return isWhole ? [{node: nodeName(node), disk: diskId(disk)}] : [];
  });
}

/**
 * Reads the saved fencing state of each node. Two flags block automatic fencing of a node:
 * - `lied`: a heartbeat came from the node after its fence device had reported it as off.
 * - `spent`: the node was fenced recently.
 *
 * Older files lack these flags. To be safe, a missing flag counts as true.
 */
function readFences(value: unknown): readonly FenceFact[] {
  if (!Array.isArray(value)) return [];
  return value.filter(isObject).flatMap(({node, lied, spent, saidOn}) => {
    if (typeof node !== 'string') return [];
    const said = typeof saidOn === 'string' ? {saidOn} : {};
    return [{node: nodeName(node), lied: lied !== false, spent: spent !== false, ...said}];
  });
}

function readService(value: unknown, clocks: BothClocks): ServiceFacts | null {
  if (!isObject(value)) return null;
  const {epoch, owner, frozen, failed, lastAction, bootId} = value;
  if (!isCount(epoch) || typeof owner !== 'boolean' || typeof bootId !== 'string') return null;
  if (frozen !== null && frozen !== 'stop' && frozen !== 'start') return null;
  if (failed !== null && failed !== 'start' && failed !== 'stop') return null;
  if (lastAction !== null && lastAction !== 'started' && lastAction !== 'stopped') return null;
  const freeze = readFreeze(value['freeze'], clocks);
  const peerLatch = readLatch(value['peerLatch']);
  // Version 1 of the file has no `underWay`. Assume that no start or stop was running.
  const begun = value['underWay'];
  const underWay = begun === 'start' || begun === 'stop' ? begun : null;
  const nodes = {...readNode('ahead', value), ...readNode('holder', value), ...readOutlives(value)};
  const unlooked = value['unlooked'] === true ? {unlooked: true as const} : {};
  const spared = value['spared'] === true ? {spared: true as const} : {};
  const later = {...readHeld(value['held']), ...nodes, ...unlooked, ...readTries(value['tries'])};
  return {
    ...later,
    ...spared,
    ...(value['suspended'] === true && {suspended: true as const}),
    ...(value['marked'] === true && {marked: true as const}),
    ...readFailback(value['failback']),
    ...readNames(value),
    ...readOutlasting(value['outlasting']),
    epoch,
    owner,
    frozen,
    freeze,
    failed,
    lastAction,
    bootId,
    peerLatch,
    underWay,
  };
}

function readFailback(value: unknown): Pick<ServiceFacts, 'failback'> {
  if (!isObject(value) || !isCount(value['tries'])) return {};
  return {failback: {tries: value['tries'], isChosen: value['isChosen'] === true}};
}

/** What is saved of a service that was renamed or removed. */
function readNames({startedAs, removed, renamedTo}: Readonly<Record<string, unknown>>) {
  return {
    ...(typeof startedAs === 'string' && {startedAs}),
    ...(typeof removed === 'string' && {removed}),
    ...(typeof renamedTo === 'string' && {renamedTo: serviceName(renamedTo)}),
  };
}

/** Reads the node name that is saved under `key`. Returns an empty object if the key is missing. */
function readNode(
  key: 'ahead' | 'holder',
  {[key]: value}: Readonly<Record<string, unknown>>,
): Pick<ServiceFacts, 'ahead' | 'holder'> {
  return typeof value === 'string' ? {[key]: nodeName(value)} : {};
}

function readOutlasting(value: unknown): Pick<ServiceFacts, 'outlasting'> {
  if (!Array.isArray(value)) return {};
  return {outlasting: value.filter((one) => typeof one === 'string').map(nodeName)};
}

function readOutlives({
  outlives,
}: Readonly<Record<string, unknown>>): Pick<ServiceFacts, 'outlives'> {
  return outlives === 'service' || outlives === 'frozen' ? {outlives} : {};
}

/** Reads how many starts have failed. Returns an empty object if no count was saved. */
function readTries(value: unknown): Pick<ServiceFacts, 'tries'> {
  if (!isObject(value)) return {};
  const {count, pauses, latched} = value;
  if (!isCount(count) || !isCount(pauses)) return {};
  return {tries: {count, pauses, ...(latched === true ? {latched: true} : {})}};
}

/**
 * Reads the resources that an operator has stopped. Returns an empty object if the file has no such
 * list.
 */
function readHeld(value: unknown): Pick<ServiceFacts, 'held'> {
  if (!Array.isArray(value)) return {};
  const rids = value.filter((one): one is string => typeof one === 'string' && one !== '');
  return {held: rids.slice(0, resourcesMax).map(resourceId)};
}

/** Reads what is known about the other nodes. Entries that can not be read are left out. */
function readPeers(value: unknown): readonly PeerFacts[] {
  if (!Array.isArray(value)) return [];
  const peers: PeerFacts[] = [];
  for (const one of value.slice(0, nodesMax)) {
    if (!isObject(one)) continue;
    const {node, incarnation, sequence, keepingUntil} = one;
    if (typeof node !== 'string' || !isCount(incarnation) || !isCount(sequence)) continue;
    const ends = typeof keepingUntil === 'string' && Number.isFinite(Date.parse(keepingUntil));
    const until = ends ? keepingUntil : null;
    peers.push({node: nodeName(node), incarnation, sequence, keepingUntil: until});
  }
  return peers;
}

function readLatch(value: unknown): PeerLatch | null {
  if (!isObject(value)) return null;
  const {node, state} = value;
  if (typeof node !== 'string' || (state !== 'FROZEN_START' && state !== 'STOP_FAILED'))
    return null;
  return {node: nodeName(node), state};
}

/**
 * Reads a saved freeze. If the expiry date is invalid, the freeze never expires, which is the safe
 * choice.
 */
function readFreeze(value: unknown, clocks: BothClocks): FreezeInfo | null {
  if (!isObject(value)) return null;
  const {by, why, since, until} = value;
  const endMs = typeof until === 'string' ? Date.parse(until) : Number.NaN;
  const ends = Number.isFinite(endMs);
  return {
    by: typeof by === 'string' ? by : '',
    why: typeof why === 'string' ? why : '',
    since: typeof since === 'string' ? since : '',
    untilMs: ends ? clocks.nowMs + Math.max(0, endMs - clocks.wallMs) : null,
    until: ends ? String(until) : null,
  };
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}
