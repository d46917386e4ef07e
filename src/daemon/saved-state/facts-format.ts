/**
 * Reads and writes `facts.json`, the snapshot of the state that must survive a restart of the
 * daemon. A checksum over the whole text detects a file that was edited or truncated. Changes since
 * the snapshot are in a separate log, see `facts-log.ts`.
 */

import {parseJson} from '../../base/common/fields.ts';
import {sha256Text} from '../../journal/io/journal-directory.ts';
import type {FreezeInfo, NodeFacts, ServiceFacts} from '../../state/saved-state.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {nodeName, resourceId, serviceName, diskId} from '../../base/common/ids.ts';
import {resourcesMax} from '../../config/findings/limits.ts';
import {nodesMax} from '../../base/common/limits.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {OwnLink} from '../../config/cluster/own-link.ts';
import {readDirectives} from './saved-directives.ts';
import {
  anyText,
  choice,
  count,
  entries,
  expecting,
  fits,
  fitting,
  flag,
  ifFits,
  isObject,
  list,
  mapped,
  object,
  only,
  or,
  orNull,
  readOrNull,
} from '../../base/common/fields.ts';
import {confirmedPositionField, replicationRecordField} from '../../replica/record-field.ts';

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
  /** The snapshot's sequence number, which also appears in the file name of its change log. */
  readonly generation: number;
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

/** The entry of one service as it is stored, before its fields are validated. */
export type StoredEntry = Readonly<Record<string, unknown>>;

export interface ReadOptions extends BothClocks {
  /** Converts an entry that an earlier release may have written (../migration). */
  readonly convert?: (name: ServiceName, entry: StoredEntry) => StoredEntry;
}

const format = 'understudy-facts';
const version = 2;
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
    // Without this key, release 0.6 and the migration take the file for one of release 0.3.
    since: '0.4',
    cluster: facts.cluster,
    node: facts.node,
    incarnation: facts.incarnation,
    generation,
    nodeFacts: facts.nodeFacts,
  });
  return sealSnapshot(`${head.slice(0, -1)},"services":{\n${services.join(',\n')}}}`);
}

/** Adds the format, the version and the checksum to the JSON text of the facts. */
export function sealSnapshot(body: string): {readonly text: string; readonly checksum: string} {
  const checksum = sha256Text(body);
  const first = `{"format":"${format}","version":${version},"checksum":"${checksum}",`;
  return {text: `${first}\n${bodyKey}${body}}\n`, checksum};
}

/** Returns the facts in a snapshot of format version `expected`, if its checksum is correct. */
export function unsealSnapshot(
  text: string,
  expected: number,
): Result<{readonly facts: unknown; readonly checksum: string}, string> {
  const file = parseJson(text);
  if (file === undefined) return err(`its content is not valid JSON (${text.length} characters)`);
  if (!isObject(file) || file['format'] !== format)
    return err(`its key "format" is missing or is not ${format}`);
  if (file['version'] !== expected) {
    return err(`format version ${String(file['version'])} is not supported (expected ${expected})`);
  }
  const start = text.indexOf(bodyKey);
  const checksum = sha256Text(text.slice(start + bodyKey.length, text.lastIndexOf('}')));
  if (start < 0 || file['checksum'] !== checksum) return err('its checksum is wrong');
  return ok({facts: file['facts'], checksum});
}

/** Parses the text of `facts.json`. Returns an error message if it is invalid. */
export function parseFacts(text: string, options: ReadOptions): Result<FactsSnapshot, string> {
  const sealed = unsealSnapshot(text, version);
  if (!sealed.ok) return sealed;
  const facts = readBody(sealed.value.facts, options);
  if (!facts.ok) return facts;
  const head = readOrNull(object({generation: count()}), sealed.value.facts);
  if (head === null) return err('the key "generation" is missing');
  return ok({facts: facts.value, generation: head.generation, checksum: sealed.value.checksum});
}

// A field that is damaged or missing gets the value that is safe, or its entry is left out. Only
// the fields without `or` and `ifFits` make the whole invalid.
const node = mapped(anyText, nodeName);
const service = mapped(anyText, serviceName);
const isSet = ifFits(choice([true]));
const date = or(
  only(anyText, 'a date', (text) => Number.isFinite(Date.parse(text))),
  null,
);
const words = or(anyText, '');
/** A freeze with an invalid end never expires. */
const freeze = or(object({by: words, why: words, since: words, until: date}), null);
const action = choice(['start', 'stop']);
const rids = fitting(
  mapped(
    only(anyText, 'an id', (rid) => rid !== ''),
    resourceId,
  ),
);

const knownPositions = object({
  confirmed: confirmedPositionField,
  held: ifFits(confirmedPositionField),
});

const serviceFacts = object({
  epoch: count(),
  owner: flag,
  bootId: anyText,
  frozen: orNull(action),
  failed: orNull(action),
  lastAction: orNull(choice(['started', 'stopped'])),
  freeze,
  peerLatch: or(object({node, state: choice(['FROZEN_START', 'STOP_FAILED'])}), null),
  underWay: or(action, null),
  held: ifFits(mapped(rids, (all) => all.slice(0, resourcesMax))),
  copies: ifFits(
    object({
      record: replicationRecordField,
      unsure: isSet,
      open: isSet,
      openTo: ifFits(list(node)),
      reloaded: isSet,
      relies: isSet,
      primaryBoot: ifFits(anyText),
      positions: ifFits(entries(knownPositions)),
    }),
  ),
  holder: ifFits(node),
  outlives: ifFits(choice(['service', 'frozen'])),
  outlasting: ifFits(fitting(node)),
  unlooked: isSet,
  spared: isSet,
  suspended: isSet,
  marked: isSet,
  unseen: isSet,
  startsMs: ifFits(fitting(count())),
  tries: ifFits(object({count: count(), pauses: count(), latched: isSet})),
  failback: ifFits(object({tries: count(), isChosen: or(flag, false)})),
  inventory: ifFits(anyText),
  inventoryBoot: ifFits(anyText),
  startedAs: ifFits(anyText),
  removed: ifFits(anyText),
  renamedTo: ifFits(service),
});

const addresses = list(object({}));
const isOwnLink = fits<OwnLink>(
  object({id: anyText, end: object({listen: addresses, sendTo: addresses})}),
);
/** To be safe, a missing flag that blocks automatic fencing counts as set. */
const fence = object({
  node,
  lied: or(flag, true),
  spent: or(flag, true),
  saidOn: ifFits(anyText),
  expected: ifFits(choice(['on', 'unknown'])),
});
const peer = object({
  node,
  incarnation: count(),
  sequence: count(),
  keepingUntil: date,
  nonce: ifFits(count()),
  since: ifFits(anyText),
});
const medium = object({
  id: anyText,
  location: anyText,
  identity: ifFits(anyText),
  seen: or(fitting(object({writer: anyText, incarnation: count(), sequence: count()})), []),
  verified: or(fitting(node), []),
  disqualified: ifFits(anyText),
  isBroken: isSet,
  replaced: ifFits(anyText),
});

const nodeFacts = object({
  life: ifFits(count()),
  frozen: freeze,
  drained: freeze,
  clusterFrozen: freeze,
  fences: or(fitting(fence), []),
  peers: or(fitting(peer, nodesMax), []),
  confirmed: ifFits(fitting(object({node, by: anyText, incarnation: count(), bootId: anyText}))),
  stillSlots: ifFits(fitting(object({node, disk: mapped(anyText, diskId)}))),
  media: ifFits(fitting(medium)),
  configDigest: ifFits(anyText),
  skewed: ifFits(list((name) => nodeName(String(name)))),
  supersededBy: ifFits(fitting(node)),
  refusedBy: ifFits(fitting(node)),
  holds: ifFits(fitting(object({node, heir: service, holder: ifFits(service), isAsked: isSet}))),
  formerLinks: ifFits(fitting(expecting<OwnLink>('a link', isOwnLink))),
});
const author = object({cluster: anyText, node: anyText, incarnation: count()});

function readBody(body: unknown, options: ReadOptions): Result<StoredFacts, string> {
  if (!isObject(body) || !isObject(body['services']) || !isObject(body['nodeFacts'])) {
    return err('the key "services" or "nodeFacts" is missing');
  }
  const read = readOrNull(author, body);
  if (read === null) return err('the key "cluster", "node" or "incarnation" is missing');
  const services = readServices(body['services'], options);
  if (!services.ok) return services;
  return ok({
    ...read,
    services: services.value,
    nodeFacts: readNodeFacts(body['nodeFacts'], options),
  });
}

/** Returns the saved services by name, or an error message if one of them is incomplete. */
export function readServices(
  value: Readonly<Record<string, unknown>>,
  options: ReadOptions,
): Result<Map<ServiceName, ServiceFacts>, string> {
  const services = new Map<ServiceName, ServiceFacts>();
  for (const [name, one] of Object.entries(value)) {
    const entry = isObject(one) ? (options.convert?.(serviceName(name), one) ?? one) : one;
    const read = readOrNull(serviceFacts, entry);
    if (read === null) return err(`the saved state of ${name} is incomplete`);
    services.set(serviceName(name), {...read, freeze: timed(read.freeze, options)});
  }
  return ok(services);
}

export function readNodeFacts(
  value: Readonly<Record<string, unknown>>,
  clocks: BothClocks,
): NodeFacts {
  const read = readOrNull(nodeFacts, value)!;
  return {
    ...read,
    frozen: timed(read.frozen, clocks),
    drained: timed(read.drained, clocks),
    clusterFrozen: timed(read.clusterFrozen, clocks),
    ...('orders' in value && {orders: readDirectives(value['orders'], clocks)}),
  };
}

function timed(read: Omit<FreezeInfo, 'untilMs'> | null, clocks: BothClocks): FreezeInfo | null {
  if (read === null) return null;
  const leftMs = read.until === null ? null : Math.max(0, Date.parse(read.until) - clocks.wallMs);
  return {...read, untilMs: leftMs === null ? null : clocks.nowMs + leftMs};
}
