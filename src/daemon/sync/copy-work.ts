/**
 * Wraps a transfer in its configured conditions (`sync_nodes_requires = fs#1(up)`) and triggers
 * (`pre_sync_nodes`). These keys are the same as in OpenSVC.
 *
 * Conditions depend on the states of other resources, so the service is probed just before the
 * transfer. `ha sync all` counts as `ha sync nodes` plus `ha sync drp`, each with its own
 * conditions and triggers.
 */

import type {ActionName} from '../../config/section/action-keys.ts';
import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {aroundService} from '../../drivers/service/triggers.ts';
import type {Around, Between, Work} from '../../drivers/kit/triggers.ts';
import {unmetOf} from '../../failover/conditions.ts';
import type {DriverContext, ServiceProbe, StepOutcome} from '../../failover/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {SyncVerb} from '../../base/common/sync-verbs.ts';
import type {End} from './ports.ts';

export interface WorkPorts {
  readonly between: Between;
  /** Probes the service now. */
  readonly look: (service: ServiceConfig) => Promise<ServiceProbe>;
}

export interface CopyWork {
  readonly resource: Pick<ResourceConfig, 'rid' | 'triggers' | 'workRequires'>;
  readonly action: ActionName;
  readonly context: DriverContext;
}

/**
 * Maps each `ha sync` command to the name that the service file uses for it. For example, `ha sync
 * nodes` is `sync_nodes`, as in the key `sync_nodes_requires`.
 */
const actions: Readonly<Partial<Record<SyncVerb, ActionName>>> = {
  nodes: 'sync_nodes',
  drp: 'sync_drp',
  update: 'sync_update',
  resync: 'sync_resync',
  break: 'sync_break',
  restore: 'sync_restore',
};

/**
 * Returns the action name that the service file uses for a command, such as `sync_nodes` for `ha
 * sync nodes`. Returns null if the command can have no conditions or triggers.
 */
export function copyActionOf(verb: SyncVerb): ActionName | null {
  return actions[verb] ?? null;
}

/** Splits `all` into `nodes` and `drp`, because each has its own conditions and triggers. */
export function partsOf(verb: SyncVerb): readonly SyncVerb[] {
  return verb === 'all' ? ['nodes', 'drp'] : [verb];
}

/**
 * Checks the resource's conditions for a transfer. Returns a message about an unmet condition, or
 * null if all are met. OpenSVC 3's key `sync_requires` applies to every sync action except
 * `sync_break`.
 */
export async function unmetCopy(
  {resource, action, context}: CopyWork,
  {look}: WorkPorts,
): Promise<string | null> {
  const conditions = resource.workRequires.filter(
    (one) => one.action === action || (one.action === 'sync' && action !== 'sync_break'),
  );
  return conditions.length === 0 ? null : unmetOf(conditions, await look(context.service));
}

export async function copyBetween(
  work: CopyWork,
  ports: WorkPorts,
  run: (context: DriverContext) => Promise<StepOutcome>,
): Promise<StepOutcome> {
  const unmet = await unmetCopy(work, ports);
  if (unmet !== null) return {kind: 'failed', detail: unmet, durationMs: 0, untouched: true};
  const {action, context} = work;
  const {rid, triggers} = work.resource;
  return ports.between({rid, triggers, action, context}, run);
}

/**
 * Runs the pre triggers, then `work`, then the post triggers. If `order.whose` names a resource,
 * that resource's triggers run. Otherwise the service's triggers run. For `ha sync all`, the
 * triggers of both `nodes` and `drp` run.
 */
export async function orderBetween(
  order: {
    readonly verb: SyncVerb;
    readonly context: DriverContext;
    readonly whose?: Pick<Around, 'rid' | 'triggers'>;
  },
  {between}: Pick<WorkPorts, 'between'>,
  work: () => Promise<End>,
): Promise<End> {
  const {verb, context, whose = {}} = order;
  let exit: number = exitCodes.failed;
  const inner: Work = async () => {
    const end = await work();
    ({exit} = end);
    return {kind: exit === exitCodes.done ? 'done' : 'failed', detail: end.text, durationMs: 0};
  };
  const whole = partsOf(verb).reduceRight<Work>((within, part) => {
    const action = copyActionOf(part);
    if (action === null) return within;
    return (rest) => between({...aroundService({context: rest}), ...whose, action}, within);
  }, inner);
  const {kind, detail} = await whole(context);
  if (kind === 'done') return {exit: exitCodes.done, text: detail};
  return {exit: Math.max(exit, exitCodes.failed), text: detail};
}
