/**
 * Up to release 0.6, `parents_down` defaulted to `stop` for a service that release 0.3 had run. The
 * default is now always `keep`, so the operator is warned once about each such service.
 */

import {join} from 'node:path';
import {isObject, parseJson} from '../../base/common/fields.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {historyFileName} from '../files/history-file.ts';
import {factsFileName} from '../saved-state/facts-store.ts';
import {viewFileName} from '../saved-state/view-file.ts';
import {storedText} from '../files/stored-text.ts';

export interface Warning {
  readonly service: ServiceName;
  readonly cause: Cause;
}

/**
 * Returns true if release 0.3 has written the saved state. Its snapshot looks like that of 0.2, so
 * the files beside it decide. An unreadable file counts as a sign of 0.3, because a needless
 * warning does less harm than a missing one.
 */
export async function isStateOf03(state: string): Promise<boolean> {
  const textOf = (name: string): Promise<string | null> => storedText(join(state, name));
  try {
    // Every snapshot from release 0.4 on begins with this key.
    if ((await textOf(factsFileName))?.includes('\n"facts":{"since":') === true) return false;
    // Release 0.2 kept no history of the configuration, and its status had no orders. The history
    // begins only when the nodes agree on their files, but the status is saved at once.
    if ((await textOf(historyFileName)) !== null) return true;
    const view = parseJson((await textOf(viewFileName)) ?? '{}');
    return !isObject(view) || 'orders' in view;
  } catch {
    return true;
  }
}

/** Returns a warning for each of the `marked` services whose behaviour changes. */
export function parentsWarnings(
  {services}: ClusterConfig,
  marked: ReadonlySet<ServiceName>,
): readonly Warning[] {
  return services
    .filter(({name, placement}) => marked.has(name) && placement.parents.length > 0)
    .filter(({parentsDown}) => parentsDown === undefined)
    .map(({name}) => {
      const detail =
        `${name} used to stop when a parent failed or moved, but now keeps running. To restore ` +
        'that behaviour, set parents_down = stop in its [DEFAULT] section';
      return {service: name, cause: {reason: 'default-changed', detail}};
    });
}
