/**
 * `[sync#N]` with `type = rsync`. rsync is run once for each node that receives the folders, over
 * ssh without a password. The caller has already checked that the other node can receive them,
 * and that no files of its own would be destroyed (daemon/sync/folders).
 */

import type {RsyncResource} from './type.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {inWorker} from '../../worker/worker-runs.ts';
import {actOf, call, Deadline, failed, outcomeOf} from '../../kit.ts';
import type {DriverHost, StepOutcome} from '../../kit.ts';
import {createCopier, type Copier, type CopyOutcome, type Replaced} from '../copier.ts';
import {KeptCopies, namesOf} from '../kept.ts';
import {keptFolderOf} from '../../../base/common/folder-step.ts';
import type {PlaceJob} from '../place.ts';
import {
  damageOf,
  foreseeSnapshots,
  onSnapshots,
  removeLeftovers,
  removeSnapshots,
  takeSnapshots,
  type Taken,
} from '../snap/snap.ts';
import {detached, namePrefix, type Volume} from '../snap/volume.ts';
import {remoteOptions} from '../../../base/common/remote-shell.ts';

/**
 * The options that OpenSVC uses, without `-v`. They copy hard links, owners, ACLs and extended
 * attributes, and do not enter other file systems.
 */
const baseOptions = ['-HAXpogDtrlx', '--stats', '--delete', '--force'];
/** rsync's I/O timeout: it exits if no data is transferred for this many seconds. */
const silenceS = 600;
/**
 * rsync's exit code if source files vanished during the transfer. This is not a failure, because it
 * is normal for running programs to delete files.
 */
const vanished = 24;

/** These options of ssh hide login messages, but show every error. */
const shellOptions = ['-o', 'LogLevel=ERROR', ...remoteOptions];

export function rsyncArguments(
  {src, dst, options, resetOptions, exclude, bandwidth, snap}: RsyncResource,
  node: NodeName | null,
): readonly string[] {
  const hasShell = options.some((word) => word === '-e' || word.startsWith('--rsh'));
  // With `snap`, switch off persistent ssh connections. A background ssh process would stay in
  // rsync's mount namespace, and keep the snapshot mounted after rsync has exited.
  const shell = [...shellOptions, ...(snap ? ['-o', 'ControlPersist=no'] : [])];
  return [
    'rsync',
    ...(resetOptions ? [] : baseOptions),
    `--timeout=${silenceS}`,
    ...(bandwidth > 0 ? [`--bwlimit=${bandwidth}`] : []),
    // Other resources can have their own btrfs snapshots inside the source. In our snapshot these
    // appear as empty folders, so exclude them from the transfer.
    ...(snap ? [`--exclude=.${namePrefix}*`] : []),
    ...exclude.map((word) => (word.startsWith('--') ? word : `--exclude=${word}`)),
    ...options,
    ...(node === null || hasShell ? [] : ['-e', `ssh ${shell.join(' ')}`]),
    '--',
    ...src,
    node === null ? dst : `${node}:${dst}`,
  ];
}

/** The snapshots of one sync. They are taken for the first transfer and reused for the others. */
interface Snapshots {
  readonly taken: Promise<Taken | string>;
  readonly made: readonly Volume[];
}

export function createRsyncDriver(host: DriverHost): Copier<RsyncResource> {
  const running = new Map<string, Snapshots>();
  const kept = new KeptCopies();
  const keyOf = ({resource, context}: PlaceJob): string =>
    `${context.service.name}/${resource.rid}`;

  const snapshotsOf = (job: PlaceJob, src: readonly string[]): Snapshots => {
    const made: Volume[] = [];
    const snapshots = running.get(keyOf(job)) ?? {taken: takeSnapshots(job, src, made), made};
    running.set(keyOf(job), snapshots);
    return snapshots;
  };
  const copier = createCopier<RsyncResource>(host, 'task.rsync', {
    label: ({src, targets}) => `rsync ${src.join(' ')} to ${targets.join(', ')}`,
    async copy(resource, node, context) {
      const job = actOf(host, resource, context);
      const argv = rsyncArguments(resource, node);
      const send = context.isLast === true ? copyOnce : copyInWorker;
      if (!resource.snap) return send(job, argv);
      return copySnapshots(job, await snapshotsOf(job, resource.src).taken, argv, send);
    },
    async end(resource, context) {
      // A stop of the service may be waiting for this cleanup. So the cleanup gets only half of the
      // stop's timeout.
      const job = detached(actOf(host, resource, context), resource.stopMs / 2);
      const made = running.get(keyOf(job))?.made ?? [];
      running.delete(keyOf(job));
      await removeSnapshots(job, made);
    },
    forecast: async (resource, node, context) =>
      resource.snap
        ? foreseeSnapshots(
            actOf(host, resource, context),
            resource.src,
            rsyncArguments(resource, node),
          )
        : [],
    replaced: (resource, node, context) =>
      listReplaced(actOf(host, resource, context), resource, node),
    kept: async ({dst}) => kept.describe(keptFolderOf(dst), await namesOf(keptFolderOf(dst))),
    // All transfers read the same disks, so they run one at a time.
    nodesMax: 1,
  });
  return {
    ...copier,
    describe: (resource, action) => [
      ...copier.describe(resource, action),
      ...(resource.snap && action === 'stop'
        ? [`remove the snapshots of ${resource.rid}, if any are left`]
        : []),
    ],
    async stop(resource, context) {
      const deadline = Deadline.in(context.deadlineMs);
      const outcome = await copier.stop(resource, context);
      if (!resource.snap || outcome.kind !== 'done') return outcome;
      // Clean up leftover snapshots. Allow only half of the remaining time for this, so that a slow
      // cleanup can not make the stop time out.
      const deadlineMs = deadline.leftMs / 2;
      // Run the cleanup through `copier.within`, which blocks new transfers meanwhile. A new
      // transfer would create a snapshot with the same name as the one being removed.
      await copier.within(resource, {...context, deadlineMs}, async (within) => {
        await removeLeftovers(actOf(host, resource, within), resource.src);
        return outcome;
      });
      return {...outcome, durationMs: deadline.spentMs};
    },
  };
}

async function copySnapshots(
  job: PlaceJob,
  taken: Taken | string,
  argv: readonly string[],
  send: typeof copyOnce,
): Promise<CopyOutcome> {
  const {deadline} = job.context;
  if (typeof taken === 'string') {
    const detail = `nothing was copied, because no snapshot could be taken: ${taken}`;
    return {...failed(detail), durationMs: deadline.spentMs};
  }
  const outcome = await send(job, onSnapshots(job, taken, argv));
  if (outcome.kind === 'unknown') return outcome;
  // A snapshot that fills up during the transfer becomes invalid. So check the snapshot even if
  // rsync has reported success.
  const damage = await damageOf(job, taken);
  if (damage !== null) return {...failed(damage), durationMs: deadline.spentMs};
  return outcome.kind === 'done' ? {...outcome, asOfMs: taken.asOfMs} : outcome;
}

const copyInWorker: typeof copyOnce = (job, argv) => inWorker('rsync', copyOnce, job, argv);

export async function copyOnce(job: PlaceJob, argv: readonly string[]): Promise<StepOutcome> {
  const {host, resource} = job;
  const {context} = job;
  const result = await call({host, resource, context, action: 'run', argv});
  const outcome = outcomeOf('rsync', {...result, stderr: causeIn(result.stderr)});
  if (result.kind !== 'exited' || result.code !== vanished) return outcome;
  return {
    ...outcome,
    kind: 'done',
    detail: `${outcome.detail} (some source files vanished during the transfer)`,
  };
}

/** The most of a dry run's output that is read, in bytes. */
const listedBytesMax = 1_024 * 1_024;
/**
 * `--existing` leaves new files out, so each listed item is deleted, gets other content or another
 * type, or only gets other attributes (it then begins with a dot).
 */
const listOptions = ['--dry-run', '--existing', '--stats', '-8', '--out-format=|%i|%n'];

async function listReplaced(
  {host, context}: PlaceJob,
  resource: RsyncResource,
  node: NodeName | null,
): Promise<Replaced | string> {
  const loud = resource.options
    .map((word) => (/^-[a-zA-Z]+$/.test(word) ? word.replaceAll('q', '') : word))
    .filter((word) => word !== '-' && word !== '--quiet');
  const argv = rsyncArguments({...resource, options: [...loud, ...listOptions]}, node);
  const how = {action: 'status', argv, outputBytesMax: listedBytesMax} as const;
  const result = await call({host, resource, context, ...how});
  const {kind, code, stdout, stderr} = result;
  if (kind !== 'exited' || (code !== 0 && code !== vanished)) {
    const told = {...result, stderr: causeIn(stderr)};
    return outcomeOf('rsync', told).detail;
  }
  const names = [...stdout.matchAll(/(?<=^|\n)\|[*<>ch][^|\n]*\|([^\n]*)/g)]
    .map(([, name]) => unescaped(name!).replace(/\/$/, ''))
    .filter((name) => name !== '.');
  // Without the statistics, something has suppressed the output.
  const isCut = Buffer.byteLength(stdout) >= listedBytesMax || !stdout.includes('Number of files');
  return {names, isCut};
}

/** rsync prints a control character as `\#` and three octal digits. */
function unescaped(name: string): string {
  return name.replaceAll(/\\#([0-7]{3})/g, (_, digits: string) =>
    String.fromCodePoint(parseInt(digits, 8)),
  );
}

/**
 * Returns the first error that rsync has printed, because it is the cause. The last error is only a
 * consequence of it.
 */
function causeIn(stderr: string): string {
  const lines = stderr.split('\n').filter((line) => line.trim() !== '');
  const follows = /^rsync error: |^rsync: connection unexpectedly closed/;
  return lines.find((line) => !follows.test(line)) ?? lines.at(-1) ?? '';
}
