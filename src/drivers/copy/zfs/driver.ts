/**
 * The driver for `[sync#N]` with `type = zfs`. Each sync takes one snapshot of all datasets. Then
 * each receiver gets the changes since the last snapshot that it shares with this node.
 *
 * `zfs hold` protects the new snapshot from deletion BEFORE it is sent. The snapshot is needed to
 * resume an interrupted transfer, and as the base of the next incremental transfer.
 */

import type {ZfsCopyResource} from './type.ts';
import {beside} from '../../beside/beside.ts';
import type {DriverHost} from '../../kit/call.ts';
import {timed} from '../../kit/outcome.ts';
import {createCopier, type Copier} from '../copier.ts';
import {copyTo} from './copy-to.ts';
import {foresee} from './foresee.ts';
import {keepHere} from './keep.ts';
import {lossHere} from './origin.ts';
import {noteRun} from './original-or-copy.ts';
import {takeSnapshot} from './snapshot.ts';
import {tryOut} from './trial.ts';
import {actOf} from '../../kit/act.ts';

/**
 * Maximum number of parallel transfers, one per node. With only one, a slow node would delay the
 * others.
 */
const nodesMax = 4;

export function createZfsCopyDriver(host: DriverHost): Copier<ZfsCopyResource> {
  return createCopier(host, 'task.zfs', {
    label: ({src, targets}) => `zfs of ${src} to ${targets.join(', ')}`,
    noteUse: (resource, context) => noteRun(actOf(host, resource, context)),
    begin: (resource, context) =>
      timed(async () => {
        const job = actOf(host, resource, context);
        await noteRun(job);
        return takeSnapshot(job);
      }),
    copy: (resource, node, context, tell) =>
      beside('zfs', copyTo, {...actOf(host, resource, context), ...(tell && {tell})}, node),
    end: (resource, context) => keepHere(actOf(host, resource, context)),
    forecast: (resource, node, context) => foresee(actOf(host, resource, context), node),
    lossHere: (resource, context) => lossHere(actOf(host, resource, context)),
    tryOut: (resource, order, context) =>
      timed(() => tryOut(actOf(host, resource, context), order)),
    nodesMax,
  });
}
