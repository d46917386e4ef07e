/**
 * Starts standby storage only if no other node of the service has the same. The nodes compare the
 * UUID of the volume group or file system: different ones can not be on one disk. What a node has
 * once answered is kept, so that the service also starts while that node is away.
 */

import {mkdir} from 'node:fs/promises';
import {dirname} from 'node:path';
import {setTimeout as pause} from 'node:timers/promises';
import {textOf} from '../../base/os/linux/file-text.ts';
import {isVolume, type StorageIds} from '../../base/common/disk-source.ts';
import {actOf, begun, Deadline, refused, restOf, runQuery, stepOf, timed} from '../kit.ts';
import type {Act, Driver, DriverContext, DriverHost, ProbeOutcome, ResourceConfig} from '../kit.ts';
import type {ServiceConfig} from '../kit.ts';
import {rowsOf} from '../disk/volume-group.ts';
import {apart} from '../../base/host/faults.ts';
import {traitsOf, storedOn} from '../traits.ts';
import {replaceFile} from '../../base/host/replace-file.ts';

type Verdict = {readonly kind: 'own'} | {readonly kind: 'same' | 'unknown'; readonly why: string};

/** The id of a resource that its node never starts. */
const unused = 'unused';
const readMs = 5_000;
/** A start waits so long for an answer: the other node may be starting the disks below. */
const waitMsMax = 20_000;
const againMs = 1_000;
const uuidPattern = /^[\w-]{4,64}$/;

/** The answer to another node. */
export async function storageIdsOf(host: DriverHost, service: ServiceConfig): Promise<StorageIds> {
  const context = begun(readingContext(service));
  const asked = service.resources.map(async (resource) => {
    if (resource.disabled) return [[resource.rid, unused] as const];
    const read = await readId({host, resource, context});
    return typeof read === 'string' ? [] : [[resource.rid, read.id] as const];
  });
  return Object.fromEntries((await Promise.all(asked)).flat());
}

export class OwnStorage {
  readonly #host: DriverHost;
  /** The last verdict about storage that was found up. */
  readonly #found = new WeakMap<ResourceConfig, Verdict | 'asking'>();

  constructor(host: DriverHost) {
    this.#host = host;
  }

  guard(driver: Driver, {isCompared}: ResourceConfig): Driver {
    if (isCompared !== true) return driver;
    return {
      ...driver,
      probe: async (resource, context) =>
        this.#judgeUp(await driver.probe(resource, context), resource, context.service),
      start: (resource, context) =>
        timed(async () => {
          const act = actOf(this.#host, resource, context);
          const verdict = await compareSoon(act);
          this.#found.set(resource, verdict);
          if (verdict.kind !== 'own') return refused(verdict.why);
          return driver.start(resource, restOf(act.context));
        }),
    };
  }

  /** The boot or OpenSVC may have started it. No probe waits for the comparison. */
  #judgeUp(seen: ProbeOutcome, resource: ResourceConfig, service: ServiceConfig): ProbeOutcome {
    const found = this.#found.get(resource);
    if (seen.state !== 'up' || found === 'asking' || found?.kind === 'own') return seen;
    if (found?.kind !== 'same') this.#found.set(resource, 'asking');
    apart(`comparing the storage of ${resource.rid}`, async () => {
      const act = actOf(this.#host, resource, readingContext(service));
      const unread = (error: unknown): Verdict => ({kind: 'unknown', why: String(error)});
      this.#found.set(resource, await compare(act).catch(unread));
    });
    if (found?.kind !== 'same') return seen;
    return {...seen, impaired: true, detail: `${seen.detail}, but ${found.why}`};
  }
}

function readingContext(service: ServiceConfig): DriverContext {
  const {signal} = new AbortController();
  return {service, epoch: 0, deadlineMs: readMs, signal, log: () => undefined};
}

async function compareSoon(act: Act): Promise<Verdict> {
  const {deadline, signal} = act.context;
  const wait = Deadline.in(Math.min(waitMsMax, deadline.leftMs / 2));
  for (;;) {
    const verdict = await compare(act);
    if (verdict.kind !== 'unknown' || wait.leftMs < againMs) return verdict;
    await pause(againMs, undefined, {signal}).catch(() => undefined);
    if (signal.aborted) return verdict;
  }
}

async function compare(act: Act): Promise<Verdict> {
  const {host, resource, context} = act;
  const own = await readId(act);
  if (typeof own === 'string') return {kind: 'unknown', why: `its UUID cannot be read: ${own}`};
  const {name, nodes} = context.service;
  const state = host.environment?.['HA_STATE'];
  const path = state === undefined ? null : `${state}/own-storage/${name}.${resource.rid}`;
  const record = (path === null ? null : await textOf(path)) ?? '';
  const [keptId, ...kept] = record.split(' ');
  const judged = await Promise.all(
    nodes
      .filter((node) => node !== host.node)
      .map(async (node) => {
        const ids = (await host.storageOn?.(node, name)) ?? null;
        const wasOwn = keptId === own.id && kept.includes(node);
        return {node, verdict: judgeNode({node, ids, wasOwn}, resource.rid, own.id)};
      }),
  );
  const apartFrom = judged.filter(({verdict}) => verdict.kind === 'own').map(({node}) => node);
  const text = [own.id, ...apartFrom].join(' ');
  if (path !== null && text !== record) {
    await mkdir(dirname(path), {recursive: true, mode: 0o700})
      .then(() => replaceFile(path, text))
      .catch((error: unknown) => context.log(`${path} cannot be written: ${String(error)}`));
  }
  const first = (kind: Verdict['kind']): Verdict | undefined =>
    judged.find(({verdict}) => verdict.kind === kind)?.verdict;
  return first('same') ?? first('unknown') ?? {kind: 'own'};
}

function judgeNode(
  other: {readonly node: string; readonly ids: StorageIds | null; readonly wasOwn: boolean},
  rid: string,
  id: string,
): Verdict {
  const {node, ids, wasOwn} = other;
  // Any of its resources counts: two nodes may name two shared disks the other way round.
  if (Object.values(ids ?? {}).includes(id)) {
    const why =
      `${node} has the same storage (${id}). If it is shared, remove "standby". ` +
      'If each node has its own clone, write tags = local';
    return {kind: 'same', why};
  }
  const theirs = ids?.[rid] ?? '';
  if (wasOwn || theirs === unused || theirs.startsWith(`${id.split(':')[0]}:`)) {
    return {kind: 'own'};
  }
  const lack = ids === null ? 'does not answer' : `cannot read the UUID of its ${rid}`;
  const why =
    `${node} might have the same storage: it ${lack}. ` +
    'If you are sure that each node has its own, write tags = local';
  return {kind: 'unknown', why};
}

/** The volume group on which the resource lies. It can be read while its volumes are inactive. */
function groupOf(resource: ResourceConfig, service: ServiceConfig): string | null {
  const named = (one: ResourceConfig): readonly string[] =>
    storedOn(one).flatMap((on) => (on.kind === 'group' ? [on.name] : []));
  const mount = traitsOf(resource).mount?.(resource);
  if (mount === undefined) return named(resource)[0] ?? null;
  return service.resources.flatMap(named).find((group) => isVolume(mount.device, group)) ?? null;
}

async function readId(act: Act): Promise<{readonly id: string} | string> {
  const {resource, context} = act;
  const group = groupOf(resource, context.service);
  const mount = traitsOf(resource).mount?.(resource);
  const device = mount?.isBind === false ? mount.device : '';
  if (group === null && !device.startsWith('/')) return 'it is on no disk';
  // With -p, blkid reads the disk, and not its cache.
  const argv =
    group === null
      ? ['blkid', '-p', '-o', 'value', '-s', 'UUID', device]
      : ['vgs', '--reportformat', 'json', '-o', 'vg_name,vg_uuid', group];
  const program = argv.join(' ');
  const result = await runQuery(stepOf(act, readMs), argv);
  if (typeof result === 'string') return result;
  const rows = rowsOf(result.stdout, 'vg');
  const uuid = group === null ? result.stdout.trim() : rows.length === 1 && rows[0]!['vg_uuid'];
  if (typeof uuid !== 'string' || !uuidPattern.test(uuid)) return `${program}: no UUID`;
  return {id: `${group === null ? 'fs' : 'vg'}:${uuid}`};
}
