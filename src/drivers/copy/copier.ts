/**
 * Creates the drivers that replicate data to other nodes while the service runs. Such a resource is
 * neither up nor down. Stopping the service cancels a running transfer. The caller has already
 * checked that the other node can receive the data.
 */

import type {CopyBase} from './config/copy.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {KeptCopy} from '../../base/common/overwrite.ts';
import type {Progress} from '../../base/common/progress.ts';
import type {TrialOrder} from '../../base/common/trial.ts';
import {confirmEnd} from '../worker/worker-runs.ts';
import {defineDriver, done, neutral, restOf, unmeasured} from '../kit.ts';
import type {DefinedDriver, DriverContext, DriverHost, ResourceConfig} from '../kit.ts';
import type {StepOutcome} from '../kit.ts';
import {callsKillTarget} from '../kit/calls-kill-target.ts';
import {keyOf} from '../kit/resource-groups.ts';
import {Runs} from '../kit/runs.ts';

export interface CopyOutcome extends StepOutcome {
  /**
   * The replica contains all writes up to this time (ms since 1970). A driver can report this time
   * even if the transfer has failed. If a successful transfer does not report it, the time at which
   * the transfer began is used.
   */
  readonly asOfMs?: number | null;
  /** How current each dataset is, if there are several. See `CopyLag.datasets`. */
  readonly datasets?: readonly DatasetTime[];
}

export interface DatasetTime {
  readonly name: string;
  /**
   * The replica has the data up to this time (ms since 1970). Null if it has never received any
   * data.
   */
  readonly asOfMs: number | null;
}

/** The files that a transfer would delete or overwrite, relative to its destination. */
export interface Replaced {
  readonly names: readonly string[];
  /** True if there may be more than these. */
  readonly isCut: boolean;
}

/** Called with the progress of a transfer to one node. */
export type TellProgress = (progress: Progress) => void;

/** The functions that each type of replication implements. */
export interface CopyWays<Config> {
  label(resource: Config): string;
  /**
   * Stores the current epoch with the local data, to record that the service is using it. Normally
   * the start has done this already, but not if replication was configured while the service was
   * running. Absent in drivers whose start does not depend on the replica.
   */
  noteUse?(resource: Config, context: DriverContext): Promise<void>;
  /** Called once before the transfers to the nodes begin. Absent if there is nothing to do. */
  begin?(resource: Config, context: DriverContext): Promise<StepOutcome>;
  /**
   * Transfers the data to `node`, or to a local destination if `node` is null. If `context.forced`
   * is true, data that exists only at the destination may be deleted. `isLast` marks the transfer
   * of a stop, which must not depend on the worker process.
   */
  copy(
    resource: Config,
    node: NodeName | null,
    context: DriverContext & {readonly isLast?: boolean},
    tell?: TellProgress,
  ): Promise<CopyOutcome>;
  /**
   * Called when all transfers have ended, successfully or not. Absent if there is nothing to do.
   */
  end?(resource: Config, context: DriverContext): Promise<void>;
  /**
   * For `--dry-run`: what would be sent to a node, and what would be deleted there. Absent if this
   * is not supported.
   */
  forecast?(
    resource: Config,
    node: NodeName | null,
    context: DriverContext,
  ): Promise<readonly string[]>;
  /** Changes nothing. Absent in drivers that protect the receiver's own data by themselves. */
  replaced?(
    resource: Config,
    node: NodeName | null,
    context: DriverContext,
  ): Promise<Replaced | string>;
  /**
   * Describes which data would be lost if the service started on this node. Null if nothing would
   * be lost. Absent in drivers whose start does not depend on the replica.
   */
  lossHere?(resource: Config, context: DriverContext): Promise<string | null>;
  /**
   * Makes a snapshot of this node's replica available for a test (`ha dr test`). Absent if this is
   * not supported.
   */
  tryOut?(resource: Config, act: TrialOrder, context: DriverContext): Promise<StepOutcome>;
  /** The old data that is set aside on this node. Absent in drivers that set none aside. */
  kept?(resource: Config, context: DriverContext): Promise<readonly KeptCopy[]>;
  /** Maximum number of parallel transfers, one per node. */
  readonly nodesMax: number;
}

type CopyConfig = CopyBase & ResourceConfig;

export interface Copier<Config extends CopyConfig = CopyConfig>
  extends DefinedDriver<Config>, CopyWays<Config> {
  /**
   * Runs `work`, which contains all steps of one request. Stopping the service cancels it. Only one
   * request per resource can run at a time.
   */
  within(
    resource: Config,
    context: DriverContext,
    work: (context: DriverContext) => Promise<StepOutcome>,
  ): Promise<StepOutcome>;
}

export function createCopier<Config extends CopyConfig>(
  host: DriverHost,
  type: Config['type'],
  ways: CopyWays<Config>,
): Copier<Config> {
  const runs = new Runs();

  const driver = defineDriver<Config>(host, {
    type,
    label: (resource) => ways.label(resource),
    describe: ({rid}, action) =>
      action === 'start' ? [] : [`cancel the transfer of ${rid}, if one is running`],
    async probe({resource, context}) {
      const kept = (await ways.kept?.(resource, restOf(context))) ?? [];
      return {...neutral('replication has no up or down state'), ...(kept.length > 0 && {kept})};
    },
    ready: async () => unmeasured('a start does not run it'),
    // The next transfer makes up for one that was ended.
    killTarget: async ({resource, context}) => ({
      ...callsKillTarget(host, resource, context),
      suspend: 'end',
    }),
    start: async () => ({...done('nothing to do'), untouched: true}),
    stop: async (act) => confirmEnd(act, await runs.end(keyOf(act), act.context.deadline)),
  });
  return {
    ...ways,
    ...driver,
    within: (resource, context, work) => runs.run(keyOf({resource, context}), context, work),
  };
}
