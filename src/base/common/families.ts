/**
 * The resource families in start order. They stop in reverse order.
 * - `script` is for OpenHA services, which have no other resources.
 * - IP addresses start before all other families. If another node already answers on an address,
 *   the service probably runs there, and the start fails before it has changed anything else.
 * - Next, the local replica of the data is made writable.
 * - Resources that serve clients start last.
 */

export const resourceFamilies = [
  'script',
  'ip',
  'sync',
  'volume',
  'disk',
  'fs',
  'share',
  'container',
  'app',
  'task',
] as const;
export type ResourceFamily = (typeof resourceFamilies)[number];

/** `FAMILY` or `FAMILY.KIND`. Each type has its own driver. */
export type ResourceTypeName = ResourceFamily | `${ResourceFamily}.${string}`;

export function familyOf(type: ResourceTypeName): ResourceFamily {
  return type.split('.')[0] as ResourceFamily;
}

/**
 * Returns a resource's position in the start order, from 0. Four kinds of resources deviate from
 * the order of the families:
 * - The hand-over of copied folders comes after all file systems.
 * - An address in a container's network starts right after the containers.
 * - A container that joins another container's network starts after those addresses.
 * - Resources inside a container start after all resources outside of it.
 */
export function startRank(resource: {
  readonly type: ResourceTypeName;
  readonly encap: boolean;
  readonly joins?: true;
}): number {
  const container = resourceFamilies.indexOf('container');
  if (resource.type === 'fs.handover') return resourceFamilies.indexOf('fs') + 0.5;
  if (resource.type === 'ip.netns') return container + 0.3;
  if (resource.joins === true) return container + 0.6;
  const rank = resourceFamilies.indexOf(familyOf(resource.type));
  return resource.encap ? resourceFamilies.length + rank : rank;
}
