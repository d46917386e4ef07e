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
