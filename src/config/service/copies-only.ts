/**
 * Adds a `flag` resource to services that have only `[sync#N]` and `[task#N]` resources, such as a
 * service that clones disks for other servers. These resources are neither up nor down, so without
 * the flag nothing would show where such a service runs. The flag is a file that exists only on the
 * active node.
 */

import type {Report} from '../findings/findings.ts';
import {checkOnlyKind} from '../../drivers/app/forking/type.ts';
import {flagKind} from '../../drivers/fs/flag/type.ts';
import type {KnownSection, SortedSections} from './service-sections.ts';

/** The name of the added resource, in the form of a section name. */
const ownFlag = 'fs#i0';

const isOf = (family: string, {kind}: KnownSection): boolean =>
  kind.sections.some(({section}) => section === family);

/** Adds the flag if the service has only sync resources, tasks or check-only applications. */
export function withOwnFlag(
  sorted: SortedSections,
  hasLaunchers: boolean,
  report: Report,
): SortedSections {
  const {resources, file, unsupported} = sorted;
  const isNeutral = resources.every(
    (one) => isOf('sync', one) || isOf('task', one) || one.kind === checkOnlyKind,
  );
  const isEmpty = resources.length === 0 && !sorted.hasIdleCopy;
  if (isEmpty || unsupported > 0 || !isNeutral) return sorted;
  const task = resources.find((one) => isOf('task', one));
  if (task !== undefined) {
    // The launchers in SERVICE.d already show where the service runs.
    if (hasLaunchers) return sorted;
    const message =
      "this service's tasks run only on its active node; " +
      'OpenSVC allows them to run on every node';
    report('HA_CONF_ONLY_TASKS', task.section, message);
  }
  const entry = {file, line: 0, key: 'type', scope: null, raw: 'flag'};
  const section = {file, line: 0, name: ownFlag, entries: [entry]};
  return {...sorted, resources: [...resources, {section, kind: flagKind}]};
}

/**
 * True if the service is by default not started automatically, but only by an operator. This
 * applies to a service that has sync resources and the flag resource from `withOwnFlag`. An
 * operator should choose where such a service starts, because that node then overwrites the data of
 * the other nodes.
 */
export function startsByOrder({resources}: SortedSections): boolean {
  const flag = resources.find(({section}) => section.name === ownFlag)?.section;
  // The flag that ha adds has line 0. If the user wrote `[fs#i0]` in the file instead, the service
  // waits for an operator even without sync resources, for backward compatibility.
  return flag !== undefined && (flag.line > 0 || resources.some((one) => isOf('sync', one)));
}
