/**
 * Lists what changes when a service is imported from an OpenSVC namespace. OpenSVC includes the
 * namespace in container names and paths, but understudy does not. So the daemon would not find a
 * running container, and would start a second one.
 */

import {IniView} from '../ini-view.ts';
import {changed, type ImportNote} from '../types.ts';

export interface Moved {
  readonly namespace: string;
  /** The name of the service in OpenSVC. */
  readonly service: string;
  /** The name of the service in understudy. */
  readonly name: string;
}

const ofNamespace = ['domain', 'fqdn', 'namespace', 'path', 'private_var', 'svcpath'];
const ofName = ['name', 'short_name', 'svcname'];

export function namespaceNotes(text: string, moved: Moved): readonly ImportNote[] {
  const {namespace, service, name} = moved;
  const file = new IniView(text);
  const lacking = (family: string, key: string): readonly string[] =>
    file
      .family(family)
      .filter(({section}) => file.get(section.name, key) === null)
      .map(({section}) => section.name);
  const containers = lacking('container', 'name')
    .filter((rid) => ['docker', 'podman', 'oci'].includes(file.get(rid, 'type') ?? 'oci'))
    .map((rid) => rid.replace('#', '.'))
    .map(
      (end) =>
        `rename the container ${namespace}..${service}.${end} to ${name}.${end} with docker or ` +
        'podman. Do this before you start the ha daemon, because ha uses only the new name',
    );
  const volumes = lacking('volume', 'path').map(
    (rid) =>
      `${rid} has a different default directory in ha than in OpenSVC. To keep using its ` +
      `data, set "path" to /srv/NAME.${namespace}.vol.CLUSTER, where NAME is the name of ` +
      'the volume and CLUSTER is the name of the cluster',
  );
  const values = file.sections.flatMap(({entries}) => entries.map(({raw}) => raw)).join('\n');
  const references = [...ofNamespace, ...(name === service ? [] : ofName)]
    .filter((word) => new RegExp(`\\{(?:\\w+:)?${word}\\}`).test(values))
    .map(
      (word) =>
        `the reference {${word}} has a different value in ha; in the service file, replace it ` +
        'with the value that it had in OpenSVC',
    );
  return [...containers, ...volumes, ...references].map((said) => changed(`${name}: ${said}`));
}
