/** Where each recipe stands, by the name of its test and of its figures. */

const places: Readonly<Record<string, string>> = {
  'nginx': 'web-servers.md#nginx',
  'haproxy': 'web-servers.md#haproxy',
  'postgresql-replication': 'postgresql-replication.md',
  'postgresql-shared-disk': 'databases.md#postgresql-on-a-shared-disk',
  'postgresql-drbd': 'databases.md#postgresql-on-drbd',
  'mariadb-shared-disk': 'databases.md#mariadb-on-a-shared-disk',
  'mariadb-replication': 'databases.md#mariadb-with-replication',
  'nfs': 'file-servers.md#nfs',
  'samba-zfs': 'file-servers.md#samba-on-zfs',
  'samba-rsync': 'file-servers.md#samba-with-rsync',
  'iscsi': 'file-servers.md#iscsi',
  'containers': 'containers-and-guests.md#podman-or-docker',
  'proxmox': 'containers-and-guests.md#guests-of-proxmox-ve',
  'libvirt': 'containers-and-guests.md#guests-of-libvirt',
  'bgp': 'routed-addresses.md#bgp-with-bfd',
  'virtual-mac': 'routed-addresses.md#a-virtual-mac',
  'freebsd-hast': 'freebsd-hast.md',
  'two-sites': 'two-sites.md',
};

export const recipeNames: readonly string[] = Object.keys(places);

/** A page, or a section of one as in `docs/recipes/databases.md#postgresql-on-drbd`. */
export function placeOf(recipe: string): string {
  const place = places[recipe];
  if (place === undefined) throw new Error(`expected the recipe ${recipe}, found none`);
  return `docs/recipes/${place}`;
}
