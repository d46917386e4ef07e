/**
 * Works out which settings of hast.conf apply to one node. A setting for the node overrides the
 * same setting for the resource, which in turn overrides the global setting.
 */

import type {HastFault} from './tokens.ts';
import type {HastConf, HastEnd, HastResource, HastSection} from './types.ts';

/**
 * Returns the names by which hastd recognizes this host in an `on` block: the full host name, the
 * host name up to the first dot, and kern.hostuuid.
 */
export function namesOfHost(hostName: string, hostUuid: string | null): readonly string[] {
  const short = hostName.split('.')[0] ?? hostName;
  return [...new Set([hostName, short, ...(hostUuid === null ? [] : [hostUuid.toLowerCase()])])];
}

/**
 * Returns the settings of a HAST resource for one host. `names` are the names by which hastd knows
 * that host.
 * - Returns an error if the resource does not exist, or if hastd would refuse it on this host.
 * - Returns null if the host's `on` block can not be identified. This happens if no block matches
 *   `names`, but a block is labelled with a host ID, which might belong to this host.
 */
export function resourceOn(
  conf: HastConf,
  resource: string,
  names: readonly string[],
): HastResource | HastFault | null {
  const section = conf.resources.find((one) => one.resource === resource);
  if (section === undefined) {
    const known = conf.resources.map((one) => one.resource).join(' ') || 'none';
    const hint = `The resources in this file are: ${known}.`;
    return {line: 1, message: `this file has no resource ${resource}`, hint};
  }
  const own = section.ends.filter(({node}) => names.includes(node) || isUuid(node, names));
  const [end] = own;
  if (end === undefined) {
    if (section.ends.some(({node}) => isNumber(node))) return null;
    const found = section.ends.map(({node}) => node).join(' ') || 'none';
    const message =
      `resource ${resource} has no "on" block for this host (${names.join(' or ')}); ` +
      `found "on" blocks for: ${found}`;
    return {
      line: section.line,
      message,
      hint: 'Add an "on" block for this host. Use the full or the short host name.',
    };
  }
  return settled(conf, section, Object.assign({}, ...own, {line: end.line}) as HastEnd);
}

/**
 * True if the name of an `on` block is a host ID instead of a host name. A host ID is either a UUID
 * (`kern.hostuuid`) or the word `hostid` followed by a number (`kern.hostid`).
 */
function isNumber(node: string): boolean {
  return /^(?:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|hostid\d+)$/i.test(node);
}

function isUuid(node: string, names: readonly string[]): boolean {
  return node.length === 36 && names.includes(node.toLowerCase());
}

function settled(
  {defaults}: HastConf,
  section: HastSection,
  end: HastEnd,
): HastResource | HastFault {
  const local = end.local ?? section.local;
  const {remote} = end;
  if (local === undefined || remote === undefined) {
    const key = local === undefined ? 'local' : 'remote';
    const where = `resource ${section.resource} on ${end.node}`;
    const message = `${where} lacks the key "${key}"`;
    return {line: end.line, message};
  }
  return {
    resource: section.resource,
    line: section.line,
    device: end.name ?? section.name,
    local: local.startsWith('/') ? local : `/dev/${local}`,
    remote: remote === 'none' ? null : remote,
    replication: section.replication ?? defaults.replication ?? null,
    exec: section.exec ?? defaults.exec ?? null,
  };
}
