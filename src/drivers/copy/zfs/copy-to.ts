/**
 * Replicates a dataset to one node. Compares the snapshots on both sides, sends what is missing,
 * and protects the common snapshot from deletion.
 */

import {verdictOnCopy} from '../../../base/common/overwrite.ts';
import {plural} from '../../../base/common/plural.ts';
import {holdTag, markOf} from './rules/copy-names.ts';
import {markProperty} from '../../disk/zpool/rules/copy-mark.ts';
import {latestCommon, planCopy, type CopyEnds, type DatasetPlan} from './rules/plan-copy.ts';
import type {Dataset, Point, Tree} from './rules/types.ts';
import {done, failed, formatDuration, refused, sentence, succeeded, timed} from '../../kit.ts';
import type {Untimed} from '../../kit.ts';
import type {CopyOutcome, DatasetTime} from '../copier.ts';
import {nameOf, withConnection, callAt, type Place} from '../place.ts';
import {isOld, lookAt, order, quietly} from './ask.ts';
import {formOf, sealedIn, warningsOf, type Route} from './encryption.ts';
import {copyNameOf, ownOf, type CopyJob} from './job.ts';
import {holdGoal, keepCommon, keepSnapshots, markCommon} from './keep.ts';
import {standingOf} from './original-or-copy.ts';
import {receiveCommand, sendCommand, type Transfer} from './rules/commands.ts';
import {complaintsOf, sendProgress} from './rules/send-progress.ts';
import {faultOfTransfer, type TransferFault} from './rules/transfer-faults.ts';
import {runJoined, slowStage, type Stage} from '../joined.ts';

type Ends = CopyEnds & {readonly target: Tree | null};

/**
 * A sync with one node works in rounds: each round compares the snapshots on both sides and sends
 * what is missing. This is the maximum number of rounds. One is not always enough, because
 * completing an interrupted earlier transfer takes a round of its own.
 */
const roundsMax = 4;
/** Maximum number of datasets whose errors are reported. */
const faultsMax = 3;
/** Maximum number of datasets whose ages are reported for one replica. */
const timesMax = 16;

interface ZfsOutcome extends CopyOutcome {
  /** Set if the sync failed although the receiver has all data. */
  readonly hasArrived?: true;
}

/** Sends the snapshot with that name, or else the latest. */
export function copyTo(job: CopyJob, place: Place, snapshot?: string): Promise<ZfsOutcome> {
  return timed(() => withConnection(job, place, (within) => copyInRounds(within, place, snapshot)));
}

type Outcome = Untimed & Pick<ZfsOutcome, 'asOfMs' | 'datasets' | 'hasArrived'>;

async function copyInRounds(job: CopyJob, place: Place, snapshot?: string): Promise<Outcome> {
  const faults = new Map<string, string>();
  let sentCount = 0;
  let goal: Point | null = null;
  for (let round = 0; round < roundsMax; round += 1) {
    const ends = await lookAtBoth(job, place);
    if (typeof ends === 'string') return refused(ends);
    const newer = await newerThere(job, place, ends);
    if (newer !== null) return refused(newer);
    goal ??=
      ownOf(job, ends.source.datasets[0]!).findLast(({name}) => name === (snapshot ?? name)) ??
      null;
    if (goal === null)
      return refused(`${ends.src} has no snapshot to send, because no sync has created one yet`);
    const sealed = await sealedIn(job, null, {dataset: ends.src, tree: ends.source});
    if (typeof sealed === 'string') return refused(sealed);
    const {intermediary} = job.resource;
    const plans = planCopy(ends, {snapshot: goal.name, intermediary});
    const due = plans.filter(({path, steps}) => steps.length > 0 && !faults.has(path));
    const odd = plans.filter(({path, fault}) => fault !== null && !faults.has(path));
    const back = await Promise.all(odd.map((plan) => rollBack(job, place, ends, plan)));
    if (back.includes('done')) continue;
    for (const [index, {path, fault}] of odd.entries()) {
      faults.set(
        path,
        back[index] === null
          ? fault!
          : `${fault}; --force tried to roll back the replica, but that failed: ${back[index]}`,
      );
    }
    if (due.length === 0) return settle({job, place, goal, ends, sealed, faults, sentCount});
    await holdGoal(job, place, goal);
    const unready = await prepare(job, place, ends);
    if (unready !== null) return failed(unready);
    for (const [index, plan] of due.entries()) {
      const counted = due.length === 1 ? job : countedIn(job, `${index + 1} of ${due.length}`);
      const fault = await send({job: counted, place, ends, sealed}, plan);
      if (fault === null) sentCount += 1;
      else faults.set(plan.path, fault);
    }
  }
  return failed(
    `the replica is still incomplete after ${roundsMax} transfers: see the service's log`,
  );
}

/**
 * True if the receiver may lose writes that the source lacks. They are not set aside, because a
 * renamed dataset would need a full transfer and twice the space. So an operator has to decide.
 */
function mayDiscard({context: {forced}}: CopyJob): boolean {
  return verdictOnCopy(forced === true ? 'given-up' : 'unknown', null) === 'overwrite';
}

/**
 * A node that returns after a failover may still hold its dataset for the original. Its changes
 * must not go into the dataset that the service has used since, which would also become read-only.
 */
async function newerThere(job: CopyJob, place: Place, ends: Ends): Promise<string | null> {
  const {src, dst, source, target} = ends;
  if (mayDiscard(job) || target?.datasets[0]!.copyOf !== null) return null;
  const theirs = await standingOf(job, place, {dataset: dst, tree: target});
  if (typeof theirs === 'string') return theirs;
  if (theirs.last === null) return null;
  const ours = await standingOf(job, null, {dataset: src, tree: source});
  if (typeof ours === 'string') return ours;
  if (ours.last === null || ours.last >= theirs.last) return null;
  return (
    `the service has used ${dst} there later than ${src} here, so nothing was sent. To ` +
    'overwrite the data of the node that does not run it, run ' +
    `"ha dr failback ${job.context.service.name}"`
  );
}

/** Adds the number of the dataset that is being sent to each progress message, such as `2 of 5`. */
function countedIn({tell, ...job}: CopyJob, count: string): CopyJob {
  if (tell === undefined) return job;
  return {...job, tell: ({text, share}) => tell({text: `${count}: ${text}`, share})};
}

export async function lookAtBoth(job: CopyJob, place: Place): Promise<Ends | string> {
  const {src, dst} = job.resource;
  const [source, target] = await Promise.all([lookAt(job, null, src), lookAt(job, place, dst)]);
  if (source === null) return `${src} does not exist on ${nameOf(job.host, null)}`;
  if (typeof source === 'string') return source;
  return typeof target === 'string' ? target : {src, dst, source, target};
}

/** Creates the parent datasets that the first transfer needs on the receiver. */
async function prepare(job: CopyJob, place: Place, ends: Ends): Promise<string | null> {
  const parent = ends.dst.slice(0, ends.dst.lastIndexOf('/'));
  if (ends.target !== null || !parent.includes('/')) return null;
  return order(job, place, ['zfs', 'create', '-p', '-o', 'canmount=off', parent]);
}

async function send(route: Route, plan: DatasetPlan): Promise<string | null> {
  const {job, place, ends} = route;
  const {path, steps, common} = plan;
  const form = await formOf(route, plan);
  if (typeof form === 'string') return form;
  const chooses = !isOld(place);
  const modern = ends.source.modern && chooses;
  const [from, to] = [`${ends.src}${path}`, `${ends.dst}${path}`];
  const target = ends.target?.datasets.find((one) => one.path === path);
  const last = target?.points.findLast(({kind}) => kind === 'snapshot')?.name ?? null;
  // Only the top dataset gets the property that marks a replica. Its children inherit it.
  const mark = path === '' ? markOf(copyNameOf(job)) : null;
  const about = {from, to, last, modern, chooses, mark, ...form};
  for (const step of steps) {
    const sinceMs = performance.now();
    const isMade = form.target === 'inherits' && step.type !== 'full';
    const fault = await transfer(job, place, {
      ...about,
      step,
      ...(isMade && {target: 'encrypted'}),
    });
    if (fault === null) {
      job.context.log(`the transfer to ${to} took ${formatDuration(performance.now() - sinceMs)}`);
      continue;
    }
    const back = fault.kind === 'changed' ? await rollBack(job, place, ends, {path, common}) : null;
    if (back === 'done') return null;
    if (fault.kind !== 'stale') return `${to}: ${fault.text}${back === null ? '' : `; ${back}`}`;
    // The receiver holds partial data from an interrupted transfer that can no longer be resumed.
    // Discard that data (`zfs receive -A`), so that the next transfer can start over.
    const left = await order(job, place, ['zfs', 'receive', '-A', to]);
    return left === null ? null : `${to}: ${left}`;
  }
  return null;
}

/**
 * With `--force`, rolls the dataset on the receiver back to the last common snapshot. Later changes
 * on the receiver are lost.
 * Returns `done`, or why the rollback failed. Returns null if nothing was tried, because there is
 * no `--force` or no common snapshot.
 */
async function rollBack(
  job: CopyJob,
  place: Place,
  ends: Ends,
  {path, common}: Pick<DatasetPlan, 'path' | 'common'>,
): Promise<string | null> {
  if (!mayDiscard(job) || common === null) return null;
  const target = ends.target?.datasets.find((one) => one.path === path);
  const last = target?.points.find(({kind, guid}) => kind === 'snapshot' && guid === common.guid);
  if (last === undefined) return null;
  // A former sender has held the snapshots that it was about to send. ZFS would not discard them.
  const held = ownOf(job, target!).filter(({txg, holdCount}) => txg > last.txg && holdCount > 0);
  for (const one of held) {
    for (const node of job.context.service.nodes) {
      const tag = holdTag(copyNameOf(job), node);
      await quietly(job, place, ['zfs', 'release', tag, `${ends.dst}${path}@${one.name}`]);
    }
  }
  const name = `${ends.dst}${path}@${last.name}`;
  return (await order(job, place, ['zfs', 'rollback', '-r', name])) ?? 'done';
}

interface Settled extends Route {
  readonly goal: Point;
  readonly faults: ReadonlyMap<string, string>;
  readonly sentCount: number;
}

/**
 * Finishes the sync with one node. Success is judged by the snapshots that the receiver has now,
 * and not by the results of the transfers.
 */
async function settle(settled: Settled): Promise<Outcome> {
  const {job, place, goal, ends, faults, sentCount} = settled;
  const times = timesOf(ends, goal);
  const asOfMs = times[0]?.asOfMs ?? null;
  const told = times.length > timesMax ? [...times.slice(0, timesMax - 1), times.at(-1)!] : times;
  const datasets = times.length > 1 ? told : [];
  if (faults.size > 0) {
    const [first = '', ...rest] = faults.values();
    const more = rest.slice(0, faultsMax - 1);
    const others = rest.length - more.length;
    const tail = others > 0 ? [`and errors in ${plural(others, 'more dataset')}`] : [];
    return {...failed([first, ...more, ...tail].join('; ')), asOfMs, datasets};
  }
  const root = ends.target!.datasets[0]!;
  const lacks = await protect(job, place, root);
  await markCommon(job, place, {goal, source: ends.source});
  await keepCommon(job, place, {goal, source: ends.source.datasets[0]!, target: root});
  await keepSnapshots(job, place, ends.target!);
  const count = ends.source.datasets.length;
  const many = count === 1 ? '' : `, child datasets: ${count - 1}`;
  const was = sentCount === 0 ? 'was already' : 'is';
  const warnings = await warningsOf(settled, ends.target!);
  for (const warning of warnings) job.context.log(warning);
  const state = `${ends.dst} ${was} up to date as of ${new Date(asOfMs!).toISOString()}${many}`;
  const detail = [state, ...warnings].join('; ');
  if (lacks.length === 0) return {...done(detail), asOfMs, datasets};
  const but = `${detail}, but ${lacks.join('; ')}`;
  return {...failed(but), asOfMs, datasets, hasArrived: true};
}

/**
 * Makes the replica read-only, because after a write ZFS would refuse the next incremental
 * transfer. Also marks it as a replica, so that a start does not mistake it for the original.
 * Returns an error message for each step that failed.
 */
async function protect(job: CopyJob, place: Place, root: Dataset): Promise<readonly string[]> {
  const set = (property: string): Promise<string | null> =>
    order(job, place, ['zfs', 'set', property, job.resource.dst]);
  const mark = markOf(copyNameOf(job));
  const writable = root.readonly ? null : await set('readonly=on');
  const unmarked = root.copyOf === mark ? null : await set(`${markProperty}=${mark}`);
  const {dst} = job.resource;
  return [
    ...(writable === null ? [] : [`${dst} could not be made read-only: ${writable}`]),
    ...(unmarked === null ? [] : [`${dst} could not be marked as a replica: ${unmarked}`]),
  ];
}

/**
 * Returns how current the replica of each dataset is: the time of the last snapshot that sender and
 * receiver both have, or null if they have none in common. The list is sorted, oldest first.
 */
function timesOf({src, source, target}: Ends, goal: Point): readonly DatasetTime[] {
  const targets = new Map(target?.datasets.map((one) => [one.path, one]));
  const meant = source.datasets.filter(({points}) => points.some(({name}) => name === goal.name));
  const times = meant.map((one): DatasetTime => {
    const copy: Dataset | undefined = targets.get(one.path);
    const common = copy === undefined ? null : latestCommon(one, copy);
    return {name: `${src}${one.path}`, asOfMs: common?.createdMs ?? null};
  });
  return times.toSorted((left, right) => (left.asOfMs ?? 0) - (right.asOfMs ?? 0));
}

// Connects `zfs send` on this host with `zfs receive` on the other one. If the bandwidth is
// limited, mbuffer runs between them.

/** Sends one dataset. Returns null if the receiver has everything. */
async function transfer(job: CopyJob, place: Place, what: Transfer): Promise<TransferFault | null> {
  const astray = await strayToken(job, place, what);
  if (astray !== null) return astray;
  const stages: readonly Stage[] = [
    {name: 'zfs receive', place, argv: receiveCommand(what)},
    ...slowStage(job.resource.bandwidth),
    {name: 'zfs send', place: null, argv: sendCommand(what)},
  ];
  const progress = sendProgress();
  const results = await runJoined(job, stages, (text) => {
    const news = progress(text);
    if (news !== null) job.tell?.(news);
  });
  const ended = results.map((result, index) => ({result, name: stages[index]!.name}));
  if (ended.length === stages.length && results.every(succeeded)) return null;
  const silent = ended.find(({result}) => !['exited', 'signalled'].includes(result.kind));
  if (silent !== undefined) {
    const {name: program, result} = silent;
    return {kind: 'broken', text: sentence(program, result)};
  }
  const [receiver = '', ...others] = results.map(({stderr}) => complaintsOf(stderr));
  const sender = others.at(-1) ?? '';
  return faultOfTransfer({...what, node: nameOf(job.host, place), receiver, sender});
}

/**
 * A token comes from the receiver, and could name any snapshot of this host, also an encrypted one.
 * A dry run shows what ZFS would send for it.
 */
async function strayToken(
  job: CopyJob,
  place: Place,
  what: Transfer,
): Promise<TransferFault | null> {
  if (what.step.type !== 'resume') return null;
  const argv = ['zfs', 'send', '-n', ...sendCommand(what).slice(2)];
  const result = await callAt(job, null, {argv, action: 'status'});
  const node = nameOf(job.host, place);
  if (!succeeded(result))
    return faultOfTransfer({...what, node, receiver: '', sender: result.stderr});
  // The token's own content is printed first, and could imitate such a line.
  const lines = result.stdout.matchAll(/^(?:full|incremental\t[^\t\n]+)\t([^\t\n@]+)@/gm);
  if ([...lines].at(-1)?.[1] === what.from) return null;
  return {
    kind: 'strangers',
    text:
      `the interrupted transfer is not one of ${what.from}; to discard it, run ` +
      `"zfs receive -A ${what.to}" on ${node}`,
  };
}
