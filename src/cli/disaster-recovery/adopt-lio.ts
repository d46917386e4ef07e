/** Reads the disk definitions from targetcli's saveconfig.json. */

import type {ServedDisk} from './adopt-text.ts';

interface StorageObject {
  readonly name: string;
  readonly plugin: string;
  readonly dev?: string;
  readonly wwn?: string;
  readonly attributes?: {readonly emulate_model_alias?: number};
}

interface Group {
  readonly luns?: readonly {readonly index: number; readonly storage_object: string}[];
  readonly portals?: readonly {readonly ip_address: string; readonly port: number}[];
  readonly node_acls?: readonly {readonly node_wwn: string; readonly chap_userid?: string}[];
  readonly attributes?: {readonly generate_node_acls?: number};
}

interface Saved {
  readonly storage_objects: readonly StorageObject[];
  readonly targets: readonly {
    readonly fabric: string;
    readonly wwn: string;
    readonly tpgs?: readonly Group[];
  }[];
}

/**
 * Matches the wildcard addresses. They are omitted, because a section without `portals` already
 * listens on all addresses.
 */
const anyAddress = /^(?:0\.0\.0\.0|\[?::0?\]?)$/;

/**
 * Returns the disks that the file exports over iSCSI. Null if the text is not a saveconfig.json.
 */
export function disksOfLio(text: string): readonly ServedDisk[] | null {
  let saved: Partial<Saved>;
  try {
    saved = JSON.parse(text) as Partial<Saved>;
  } catch {
    return null; // The text is not JSON, so it is not a saveconfig.json.
  }
  const {storage_objects: objects, targets} = saved;
  if (!Array.isArray(objects) || !Array.isArray(targets)) return null;
  const all = targets as Saved['targets'];
  return all
    .filter(({fabric}) => fabric === 'iscsi')
    .flatMap(({wwn: iqn, tpgs = []}) =>
      tpgs.flatMap((group) =>
        (group.luns ?? []).flatMap(({index, storage_object: path}) => {
          // Find the disk by its backend type (`plugin`) as well as its name, because disks of
          // different types may have the same name.
          const object = (objects as Saved['storage_objects']).find(
            ({plugin, name}) => path === `/backstores/${plugin}/${name}`,
          );
          return object?.dev === undefined ? [] : [diskOf({iqn, lun: index, group, object})];
        }),
      ),
    );
}

function diskOf(found: {
  readonly iqn: string;
  readonly lun: number;
  readonly group: Group;
  readonly object: StorageObject;
}): ServedDisk {
  const {iqn, lun, group, object} = found;
  const {dev = '', wwn = '', name, plugin, attributes} = object;
  const acls = group.node_acls ?? [];
  const isOpen = group.attributes?.generate_node_acls === 1;
  const portals = (group.portals ?? []).filter(({ip_address: ip}) => !anyAddress.test(ip));
  const user = acls.find(({chap_userid: one = ''}) => one !== '')?.chap_userid;
  const digits = wwn.toLowerCase().replaceAll(/[^\da-f]/g, '');
  const model = plugin === 'block' ? 'IBLOCK' : 'FILEIO';
  return {
    server: 'lio',
    dev,
    iqn,
    lun: String(lun),
    clients: isOpen ? 'ALL' : acls.map(({node_wwn: client}) => client).join(' '),
    portals: portals.map(({ip_address: ip, port}) => `${ip}:${port}`).join(' '),
    naa: `6001405${digits.slice(0, 25).padEnd(25, '0')}`,
    serial: wwn,
    vendor: 'LIO-ORG',
    // Keep the SCSI product name that clients saw under LIO. If LIO's attribute
    // `emulate_model_alias` is off, that name is `model`. Otherwise it is the first 15 characters
    // of the disk's name.
    product: attributes?.emulate_model_alias === 0 ? model : name.slice(0, 15),
    ...(user === undefined ? {} : {chap_user: user, chap_file: `/etc/ha/chap.${name}`}),
  };
}
