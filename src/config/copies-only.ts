/**
 * Adds a `flag` resource to services that have only `[sync#N]` and `[task#N]` resources, such as a
 * service that clones disks for other servers. These resources are neither up nor down, so without
 * the flag nothing would show where such a service runs. The flag is a file that exists only on the
 * active node.
 */

import type {Report} from './findings.ts';
import {checkOnlyKind} from './resources/app.ts';
import {flagKind} from './resources/fs-flag.ts';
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
 * True if, by default, only an operator starts the service. This is the case if it has sync
 * resources and the flag that `withOwnFlag` added. The node on which such a service starts
 * overwrites the data of the other nodes, so an operator should choose that node.
 */
export function startsByOrder({resources}: SortedSections): boolean {
  const flag = resources.find(({section}) => section.name === ownFlag)?.section;
  // A line number above 0 means that the user wrote the section `[fs#i0]` in the file. For backward
  // compatibility, such a service counts too, even without sync resources.
  return flag !== undefined && (flag.line > 0 || resources.some((one) => isOf('sync', one)));
}
