/**
 * Finds the names in a scenario that its cluster does not have. A fault that names a misspelled
 * node, link or service would have no effect, and the scenario would seem to pass.
 */

import type {Action} from './actions.ts';
import {formatEdit} from './files.ts';
import type {ClusterShape} from './shape.ts';
import {nodesOf} from './swarm.ts';

type Kind = 'node' | 'link' | 'disk' | 'service';

/** The fields of an action that hold a name, and what each one names. */
const fields: Readonly<Record<string, Kind>> = {
  node: 'node',
  from: 'node',
  to: 'node',
  link: 'link',
  disk: 'disk',
  medium: 'disk',
  service: 'service',
};

interface Written {
  readonly lineNumber: number;
  readonly action: Action;
}

/** Returns one message for each unknown name. */
export function unknownNames(shape: ClusterShape, actions: readonly Written[]): readonly string[] {
  const media = Array.from({length: shape.links + shape.disks}, (_, at) => `hb#${at + 1}`);
  const known: Readonly<Record<Kind, readonly string[]>> = {
    node: nodesOf(shape),
    link: media.slice(0, shape.links),
    disk: [...media.slice(shape.links), ...(shape.etcd === true ? ['etcd'] : [])],
    service: shape.services.map(({name}) => name),
  };
  // An edit of the configuration can introduce a name, for example when it renames a service.
  const introduced = new Set(
    actions.flatMap(({action}) => ('edit' in action ? formatEdit(action.edit).split(/[ +]/) : [])),
  );
  return actions.flatMap(({lineNumber, action}) =>
    Object.entries(action).flatMap(([field, value]: [string, unknown]) => {
      const kind = fields[field];
      if (kind === undefined || typeof value !== 'string') return [];
      if (value === '*' || known[kind].includes(value) || introduced.has(value)) return [];
      const others = known[kind].length === 0 ? '' : `; it has ${known[kind].join(', ')}`;
      return `line ${lineNumber}: the cluster has no ${kind} "${value}"${others}`;
    }),
  );
}
