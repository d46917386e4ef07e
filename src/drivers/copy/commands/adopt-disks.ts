/**
 * `ha dr adopt FILE` reads the configuration of another iSCSI server, and prints a section
 * [share#N] for each of its disks. The disks keep their identifiers, so that clients recognize
 * them. The other server is not changed.
 */

import {readFile} from 'node:fs/promises';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {parseJson} from '../../../base/common/fields.ts';
import {printable} from '../../../operator/status/text.ts';
import {disksOfComstar} from './adopt-comstar.ts';
import {disksOfCtl} from './adopt-ctl.ts';
import {AdoptFault, type ServedDisk, type Tell} from './adopt-text.ts';
import type {Invocation} from '../../../cli/command-line/invocation.ts';

const bytesMax = 16 * 1_024 * 1_024;

export async function adopt({world}: Invocation, path: string): Promise<number> {
  const complain = (text: string, line?: number): number => {
    const where = line === undefined ? path : `${path}:${line}`;
    world.stderr.write(`ha: ${printable(where)}: ${printable(text)}\n`);
    return exitCodes.failed;
  };
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    return complain(`the file cannot be read: ${(error as NodeJS.ErrnoException).code}`);
  }
  if (text.length > bytesMax) return complain('the file is too long to be an iSCSI configuration');
  const disks = read(text, (line, said) => void complain(said, line));
  if (disks instanceof AdoptFault) return complain(disks.message, disks.line);
  if (disks === null) {
    const known = 'the output of "targetcli saveconfig FILE" or "svccfg export iscsitgt"';
    const others = 'a ctl.conf, or the output of stmfadm';
    return complain(`unknown file format; use ${known}, ${others}`);
  }
  if (disks.length === 0) return complain('this configuration exports no disk over iSCSI');
  const names = new Set<string>();
  for (const [index, disk] of disks.entries()) {
    const {iqn = '', lun = ''} = disk;
    const isTaken = names.has(iqn);
    names.add(iqn);
    if (isTaken) {
      const why =
        'ha gives each disk its own target. This disk shared a target with another disk, ' +
        `so it gets the new target ${printable(iqn)}.${lun}. ` +
        'The clients of this disk must also log in to the new target';
      world.stderr.write(`share#${index + 1}: ${printable(iqn)}.${lun}: ${why}\n`);
    }
    const keys = Object.entries({...disk, iqn: isTaken ? `${iqn}.${lun}` : iqn}).filter(
      ([, value]) => value !== '',
    );
    const lines = keys.map(([key, value]) => `${key} = ${printable(value)}`);
    world.stdout.write(`[share#${index + 1}]\ntype = iscsi\n${lines.join('\n')}\n\n`);
  }
  world.stderr.write(
    'If a node at another site needs different values for dev, clients or portals, ' +
      'add dev@NODE, clients@NODE or portals@NODE to the section.\n',
  );
  if (disks.some((disk) => disk['chap_file'] !== undefined)) {
    world.stderr.write(
      'CHAP secrets are not copied. ' +
        'Write each secret into the file that chap_file names, with mode 0600.\n',
    );
  }
  return exitCodes.done;
}

/** Returns null if the format of the text is unknown. */
function read(text: string, tell: Tell): readonly ServedDisk[] | AdoptFault | null {
  try {
    return (
      disksOfLio(text) ?? disksOfSmf(text) ?? disksOfCtl(text, tell) ?? disksOfComstar(text, tell)
    );
  } catch (error) {
    if (error instanceof AdoptFault) return error;
    throw error;
  }
}

// Reads the disk definitions from targetcli's saveconfig.json.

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
  const {storage_objects: objects, targets} = (parseJson(text) ?? {}) as Partial<Saved>;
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

// Reads the disks of iscsitgt, the iSCSI target that Solaris had before COMSTAR. The input is the
// output of `svccfg export iscsitgt`.

/** Maps the name of each property to its values. */
type Properties = ReadonlyMap<string, readonly string[]>;

/** Returns a section for each disk. Null if the text is not an export of iscsitgt. */
function disksOfSmf(text: string): readonly ServedDisk[] | null {
  if (!/<service\s[^>]*name='system\/iscsitgt'/.test(text)) return null;
  const groups = new Map<string, Properties>();
  for (const block of text.split('<property_group ').slice(1)) {
    const [, name] = /^name='([^']*)'/.exec(block) ?? [];
    if (name !== undefined) groups.set(name, propertiesOf(block.split('</property_group>')[0]!));
  }
  const one = (group: string, key: string): string => groups.get(group)?.get(key)?.[0] ?? '';
  return [...groups.keys()].flatMap((param) => {
    const [, alias, lun] = /^param_(.+)_(\d+)$/.exec(param) ?? [];
    const target = `target_${alias}`;
    if (lun === undefined || !groups.has(target)) return [];
    const access = groups.get(target)!.get('acl-list') ?? [];
    const clients = access.map((name) => one(`initiator_${name}`, 'iscsi-name') || name);
    const user = access.map((name) => one(`initiator_${name}`, 'chap-name')).find(Boolean);
    const disk: ServedDisk = {
      dev: one(param, 'backing-store'),
      iqn: one(target, 'iscsi-name'),
      lun,
      clients: clients.length === 0 ? 'ALL' : clients.join(' '),
      naa: one(param, 'guid').replace(/^0x/, '').toLowerCase(),
      vendor: one(param, 'vid'),
      product: one(param, 'pid'),
      ...(user === undefined ? {} : {chap_user: user, chap_file: `/etc/ha/chap.${alias}`}),
    };
    return [disk];
  });
}

function propertiesOf(text: string): Properties {
  const properties = new Map<string, readonly string[]>();
  for (const [, name = '', value = ''] of text.matchAll(
    /<propval name='(.*?)'.*? value='(.*?)'/g,
  )) {
    properties.set(name, [plain(value)]);
  }
  for (const block of text.split("<property name='").slice(1)) {
    const values = [...block.split('</property>')[0]!.matchAll(/<value_node value='(.*?)'/g)];
    properties.set(
      block.slice(0, block.indexOf("'")),
      values.map(([, value]) => plain(value!)),
    );
  }
  return properties;
}

const marks = {'&lt;': '<', '&gt;': '>', '&apos;': "'", '&quot;': '"', '&amp;': '&'} as const;

const plain = (text: string): string =>
  text.replaceAll(/&(?:lt|gt|apos|quot|amp);/g, (mark) => marks[mark as keyof typeof marks]);
