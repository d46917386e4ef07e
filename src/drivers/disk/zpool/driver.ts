/**
 * The driver for a ZFS pool. The pool is imported on the node that runs the service, and exported
 * on all others.
 */

import type {ZpoolResource} from './type.ts';
import {system} from '../../../base/os/system.ts';
import {allOf, answer, call, commandLine, defineDriver, done, failed, notReady} from '../../kit.ts';
import {refused, runStep, succeeded, unmeasured, withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {mountAnswers, readMounts} from '../../fs/read-mounts.ts';
import {exportCommand, exportPool, poolMounts} from './export-pool.ts';
import {importCommand, importPool, type PoolAct} from './import-pool.ts';
import {askPool, lookPool, type PoolSeen} from './look-pool.ts';
import {openDatasets} from './open-datasets.ts';
import {absentOf, listWanted, mountVerdict, mountRest, type PoolFs} from './pool-mounts.ts';
import {epochText, parseEpoch, scanFailed, type PoolStatus} from './pool-text.ts';
import {FoundDisks} from '../../kit/ready/found-disks.ts';
import {hostIdFault} from '../../../base/common/host-id.ts';
import {hostIdHere} from '../../../base/host/host-id.ts';
import {labelledDisks} from '../../../base/host/pool-label.ts';
import {hostIdRefusal, otherHostIds} from './host-id-guard.ts';

/**
 * The property that stores the epoch of the last start that used the pool. It is set on the root
 * dataset, so it moves with the pool.
 */
const epochKey = 'ha:epoch';
/** How often the details of a healthy pool are read, ms. */
const detailsMs = 60_000;

/** Cached details of a healthy pool. They are cached because reading them starts a process. */
interface Details {
  readonly atMs: number;
  readonly status: PoolStatus | null;
  /** The property `multihost` of the pool: `on` or `off`. Empty if this ZFS does not have it. */
  readonly multihost: string;
}

/** The cached list of the file systems that should be mounted. */
interface Wanted {
  readonly atMs: number;
  readonly list: readonly PoolFs[];
}

export function createZpoolDriver(host: DriverHost): DefinedDriver<ZpoolResource> {
  const known = new Map<string, Details>();
  const wanted = new Map<string, Wanted>();
  const disks = new FoundDisks();
  const {poolStates} = system.zfs;
  const withStats = (act: Act<ZpoolResource>): PoolAct => ({
    ...act,
    stats: poolStates === null ? null : `${host.root ?? ''}${poolStates}`,
  });
  return defineDriver(host, {
    type: 'disk.zpool',
    label: ({name}) => name,
    describe,
    foresee: async ({resource, context: {service, epoch}}, action) =>
      describe(resource, action, epochText(service.name, epoch)),
    async probe(act) {
      const asked = withStats(act);
      const verdict = await probe(asked, known);
      return verdict.state === 'up' ? ((await probeMounts(asked, wanted)) ?? verdict) : verdict;
    },
    ready: (act) => poolReady(act, disks),
    start: (act) => start(withStats(act)),
    stop: (act) => {
      known.delete(act.resource.name);
      wanted.delete(act.resource.name);
      return stop(withStats(act));
    },
  });
}

function describe(
  resource: ZpoolResource,
  action: 'start' | 'stop',
  epoch = 'SERVICE:EPOCH',
): readonly string[] {
  const {name, multihost} = resource;
  if (action === 'stop') {
    return [
      commandLine(exportCommand(name, 'plain')),
      `# if the pool is busy: unmount the file systems of ${name}, end the processes that use ` +
        'them, then ' +
        commandLine(exportCommand(name, 'forced')),
    ];
  }
  return [
    commandLine(importCommand(resource, 'plain')),
    '# if the pool was not exported, and the node that last used it is proved to be off: ' +
      commandLine(importCommand(resource, 'forced')),
    commandLine(readEpoch(name)),
    `zfs set ${epochKey}=${epoch} ${name}`,
    ...(multihost === null ? [] : [commandLine(setMultihost(name, multihost))]),
  ];
}

function readEpoch(name: string): readonly string[] {
  return ['zfs', 'get', '-H', '-p', '-o', 'value', epochKey, name];
}

function setMultihost(name: string, isOn: boolean): readonly string[] {
  return ['zpool', 'set', `multihost=${isOn ? 'on' : 'off'}`, name];
}

async function probe(act: PoolAct, known: Map<string, Details>): Promise<ProbeOutcome> {
  const {name, statMs} = act.resource;
  const seen = await lookPool(act, act.stats);
  if (seen.kind === 'unknown') return answer('unknown', seen.why);
  if (seen.kind === 'absent') return answer('down', seen.why);
  const {status, multihost} = await detailsOf(act, seen, known);
  const verdict = judgePool({name, state: seen.state, status, multihost});
  if (verdict.state !== 'up') return verdict;
  // Detect a hung pool by accessing one of its file systems. One is enough, because a suspended
  // pool blocks all of them.
  const [first] = poolMounts(await readMounts(), name);
  if (first === undefined || (await mountAnswers(first.mountPoint, statMs))) return verdict;
  const hung = `${first.source}, mounted on ${first.mountPoint}, is not responding to stat`;
  return answer('unknown', `${name}: ${hung}; the pool's disks might not be responding`);
}

/**
 * Returns null if all file systems are mounted. While that is so, only the mount table is read.
 * Before a fault is reported, ZFS is asked again, because a file system may have been destroyed.
 */
async function probeMounts(
  act: PoolAct,
  wanted: Map<string, Wanted>,
): Promise<ProbeOutcome | null> {
  const {name} = act.resource;
  const atMs = performance.now();
  const before = wanted.get(name);
  if (before !== undefined && atMs - before.atMs < detailsMs) {
    const absent = await absentOf(act, before.list);
    if (typeof absent !== 'string' && absent.length === 0) return null;
  }
  const listed = await listWanted(act);
  if (typeof listed === 'string') return answer('unknown', listed);
  wanted.set(name, {atMs, list: listed});
  return mountVerdict(act, listed);
}

/**
 * Returns the details of the pool. No command is sent to a suspended pool, because the command
 * might never end.
 */
async function detailsOf(
  act: PoolAct,
  seen: PoolSeen & {readonly kind: 'imported'},
  known: Map<string, Details>,
): Promise<Details> {
  const {name} = act.resource;
  const atMs = performance.now();
  if (seen.state === 'SUSPENDED') return {atMs, status: seen.status, multihost: ''};
  const before = known.get(name);
  const isFresh = before !== undefined && atMs - before.atMs < detailsMs;
  const isWell = seen.state === 'ONLINE';
  if (isFresh && isWell) return {...before, status: seen.status ?? before.status};
  const asked = seen.status === null ? await askPool(act) : seen;
  const details = {
    atMs,
    status: asked.kind === 'imported' ? asked.status : null,
    multihost: isFresh ? before.multihost : await multihostOf(act),
  };
  known.set(name, details);
  return details;
}

async function multihostOf(act: PoolAct): Promise<string> {
  const argv = ['zpool', 'get', '-H', '-o', 'value', 'multihost', act.resource.name];
  const result = await call({...act, action: 'status', argv});
  const value = result.stdout.trim();
  return succeeded(result) && /^(?:on|off)$/.test(value) ? value : '';
}

async function start(act: PoolAct): Promise<Untimed> {
  const {name, multihost} = act.resource;
  const seen = await lookPool(act, act.stats);
  if (seen.kind === 'unknown') return refused(seen.why);
  const imported: Untimed =
    seen.kind === 'imported' ? done(`${name} is already imported`) : await importPool(act);
  if (imported.kind !== 'done') return imported;
  const stale = await claim(act);
  if (stale !== null) return failed(stale);
  const unmounted = (await mountRest(act)) ?? (await openDatasets(act, name));
  if (unmounted !== null) return failed(unmounted);
  if (multihost === null) return imported;
  const argv = setMultihost(name, multihost);
  const set = await runStep(act, 'start', argv);
  return set.kind === 'done' ? imported : set;
}

/**
 * Guards against an outdated start. Returns an error message if the epoch stored in the pool is
 * higher than this start's epoch. Otherwise stores this start's epoch in the pool. If that write
 * fails, the failure is only logged.
 */
async function claim(act: PoolAct): Promise<string | null> {
  const {resource, context} = act;
  const {name} = resource;
  const own = context.service.name;
  const read = await call({...act, action: 'status', argv: readEpoch(name)});
  const found = succeeded(read) ? parseEpoch(read.stdout, own) : null;
  if (found !== null && found > context.epoch) {
    const hint = `zpool import ${name}; zfs inherit ${epochKey} ${name}; zpool export ${name}`;
    return (
      `${own} has already used ${name} in a later start (number ${found}), so this start ` +
      `(number ${context.epoch}) is outdated and was refused. If you have reset the cluster ` +
      `state, clear the number in the pool: ${hint}`
    );
  }
  if (found === context.epoch) return null;
  const argv = ['zfs', 'set', `${epochKey}=${epochText(own, context.epoch)}`, name];
  const written = await call({...act, action: 'start', argv});
  if (!succeeded(written)) {
    context.log(
      `${name}: the number of this start could not be stored in the pool; the start continues ` +
        'without it. ha uses that number to detect an outdated start',
    );
  }
  return null;
}

async function stop(act: PoolAct): Promise<Untimed> {
  const seen = await lookPool(act, act.stats);
  if (seen.kind === 'absent') return done(`${act.resource.name} is exported`);
  return exportPool(act);
}

// Says whether a ZFS pool could be imported here.

function poolReady(act: Act<ZpoolResource>, found: FoundDisks): Promise<Readiness> {
  const disks = () => found.ready(act, `the pool ${act.resource.name}`, () => search(act));
  return withTools(act, ['zpool', 'zfs'], () => allOf(disks(), hostIdReady(act)));
}

/** `zpool import` is not asked for its list, because it would hold up a real import. */
async function search(act: Act<ZpoolResource>): Promise<readonly string[] | Readiness> {
  const {resource} = act;
  const disks = await labelledDisks(resource, (argv) => call({...act, action: 'status', argv}));
  if (disks === null) return unmeasured(`blkid and zdb do not report where ${resource.name} is`);
  return disks.length > 0 ? disks : notReady(`no disk of the pool ${resource.name} is there`);
}

/** The labels are read only if the host ids are at fault. */
async function hostIdReady(act: Act<ZpoolResource>): Promise<Readiness | null> {
  const {root, platform} = act.host;
  if (hostIdFault(await hostIdHere(root, platform), otherHostIds(act)) === null) return null;
  const refusal = await hostIdRefusal(act);
  return refusal === null ? null : notReady(refusal);
}

// Determines the state of a pool resource from what ZFS reports about its imported pool.

interface PoolFacts {
  readonly name: string;
  /** The state of the pool, as ZFS names it. */
  readonly state: string;
  /** What `zpool status` reports. Null if that command was not run, or did not answer. */
  readonly status: PoolStatus | null;
  /** The property `multihost` of the pool: `on`, `off` or empty. */
  readonly multihost: string;
}

/** The states in which the data of a pool can be read and written. */
const working = new Set(['ONLINE', 'DEGRADED']);

export function judgePool(facts: PoolFacts): ProbeOutcome {
  const text = textOf(facts);
  const {state, status} = facts;
  if (state === 'SUSPENDED') {
    return answer(
      'unknown',
      `${text}: the pool cannot be used. Reconnect its disks, then run: zpool clear ${facts.name}`,
    );
  }
  if (!working.has(state)) return answer('unknown', text);
  const isWhole =
    state === 'ONLINE' &&
    (status === null ||
      (status.faulty.length === 0 && status.errors === '' && !scanFailed(status.scan)));
  return isWhole ? answer('up', text) : {...answer('up', text), impaired: true};
}

function textOf({name, state, status, multihost}: PoolFacts): string {
  const parts = [
    `${name} ${state}`,
    ...(status?.faulty ?? []),
    status?.errors ?? '',
    status?.scan ?? '',
    multihost === '' ? '' : `multihost ${multihost}`,
  ];
  return parts.filter((part) => part !== '').join(', ');
}
