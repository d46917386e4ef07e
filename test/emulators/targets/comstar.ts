/**
 * COMSTAR as stmfadm(8) and itadm(8) show it, with what the two refuse (illumos,
 * usr/src/cmd/stmfadm and usr/src/cmd/itadm). The identity of a disk lies in its volume.
 */

import {readFileSync} from 'node:fs';
import type {LunIdentity} from '../../../src/drivers/share/iscsi/type.ts';
import {Refusal} from './programs.ts';

interface View {
  readonly host: string | null;
  readonly target: string | null;
  readonly lun: number;
}

type Properties = Readonly<Record<string, string>>;

export class Comstar {
  /** What each volume keeps of the disk that it was. */
  readonly volumes = new Map<string, Properties>();
  readonly disks = new Map<string, {readonly device: string; views: View[]}>();
  readonly targets = new Map<string, {isOnline: boolean; auth: string; readonly tpg: string}>();
  readonly targetGroups = new Map<string, string[]>();
  readonly hostGroups = new Map<string, string[]>();
  readonly initiators = new Map<string, {readonly user: string; readonly secret: string}>();
  readonly portals: string;

  constructor(portals: string) {
    this.portals = portals;
  }

  readonly answer = ([program = '', verb = '', ...rest]: readonly string[]): string => {
    const options = new Map<string, string>();
    const properties: Record<string, string> = {};
    const words: string[] = [];
    for (let at = 0; at < rest.length; at += 1) {
      const word = rest[at]!;
      if (['-v', '-f', '-a'].includes(word) && verb !== 'modify-target') options.set(word, '');
      else if (word === '-p') {
        const [key = '', value = ''] = rest[(at += 1)]!.split('=');
        properties[key] = value;
      } else if (word.startsWith('-')) options.set(word, rest[(at += 1)]!);
      else words.push(word);
    }
    const [name = ''] = words;
    const order = {verb, name, words, options, properties};
    return program === 'itadm' ? this.#itadm(order) : this.#stmfadm(order);
  };

  /** What an initiator sees of a target; one that wants a secret lets nobody in without. */
  readonly find = (iqn: string, initiator: string): ReadonlyMap<number, LunIdentity> | null => {
    const target = this.targets.get(iqn);
    if (target?.isOnline !== true || target.auth === 'chap') return null;
    const isIn = (groups: Map<string, string[]>, group: string | null, member: string): boolean =>
      group === null || groups.get(group)!.includes(member);
    const units = new Map<number, LunIdentity>();
    for (const [guid, {device, views}] of this.disks) {
      // One without a serial number answers with four blanks (sbd_scsi.c).
      const {serial = '    ', vid = 'SUN', pid = 'COMSTAR'} = this.volumes.get(device)!;
      for (const view of views) {
        if (!isIn(this.hostGroups, view.host, initiator)) continue;
        if (!isIn(this.targetGroups, view.target, iqn)) continue;
        units.set(view.lun, {naa: guid.toLowerCase(), serial, vendor: vid, product: pid});
      }
    }
    return units;
  };

  #stmfadm(order: Order): string {
    const {verb, name, words, options, properties} = order;
    const fail = (text: string): never => {
      throw new Refusal(`stmfadm: ${text}`);
    };
    const groups = /-tg/.test(verb) ? this.targetGroups : this.hostGroups;
    const kind = /-tg/.test(verb) ? 'target' : 'host';
    const isUsed = (group: string): boolean =>
      [...this.disks.values()].some(({views}) => views.some((view) => view[kind] === group));
    switch (verb) {
      case 'import-lu':
      case 'create-lu': {
        const own = verb === 'create-lu' ? properties : this.volumes.get(name);
        if (own === undefined) return fail(`${name}: meta data error`);
        const guid = own['guid']!;
        if (!/^[\dA-F]{32}$/.test(guid)) return fail('unable to set guid: bad format');
        if (this.disks.has(guid)) return fail(`${name}: guid already in use`);
        this.volumes.set(name, own);
        this.disks.set(guid, {device: name, views: []});
        return `Logical unit ${verb === 'create-lu' ? 'created' : 'imported'}: ${guid}\n`;
      }
      case 'list-lu':
        return [...this.disks].map(([guid, disk]) => this.#describe(guid, disk)).join('');
      case 'delete-lu':
        return this.disks.delete(name) ? '' : fail(`${name.toLowerCase()}: not found`);
      case 'create-tg':
      case 'create-hg':
        if (groups.has(name)) return fail(`${name}: already exists`);
        groups.set(name, []);
        return '';
      case 'delete-tg':
      case 'delete-hg':
        if (!groups.has(name)) return fail(`${name}: not found`);
        if (isUsed(name)) return fail(`${name}: group is in use by existing view entry`);
        groups.delete(name);
        return '';
      case 'list-tg':
      case 'list-hg':
        return [...groups]
          .map(([group, members]) => {
            const lines = members.map((member) => `\tMember: ${member}\n`).join('');
            return `${kind === 'target' ? 'Target' : 'Host'} Group: ${group}\n${lines}`;
          })
          .join('');
      case 'add-tg-member':
      case 'add-hg-member': {
        const members = groups.get(options.get('-g')!);
        if (members === undefined) return fail(`${options.get('-g')}: not found`);
        if ([...groups.values()].flat().includes(name)) return fail(`${name}: already exists`);
        if (kind === 'target' && this.targets.get(name)?.isOnline === true) {
          return fail('STMF target must be offline');
        }
        members.push(name);
        return '';
      }
      case 'online-target':
      case 'offline-target': {
        const target = this.targets.get(name) ?? fail(`${name}: not found`);
        target.isOnline = verb === 'online-target';
        return '';
      }
      default:
        return this.#view({...order, words});
    }
  }

  #view({verb, name, options}: Order): string {
    const fail = (text: string): never => {
      throw new Refusal(`stmfadm: ${text}`);
    };
    const guid = options.get('-l') ?? name;
    const disk = this.disks.get(guid);
    if (disk === undefined) return fail(`${guid.toLowerCase()}: not found`);
    if (verb === 'remove-view') disk.views = [];
    else if (verb === 'list-view') {
      if (disk.views.length === 0) return fail(`${guid.toLowerCase()}: no views found`);
      return disk.views
        .map(({host, target, lun}, index) => {
          const rows = [`Host group   : ${host ?? 'All'}`, `Target group : ${target ?? 'All'}`];
          const lines = [...rows, `LUN          : ${lun}`].map((row) => `    ${row}\n`);
          return `View Entry: ${index}\n${lines.join('')}`;
        })
        .join('');
    } else if (verb === 'add-view') {
      const [host = null, target = null] = [options.get('-h'), options.get('-t')];
      if (host !== null && !this.hostGroups.has(host)) return fail(`${host}: not found`);
      if (target !== null && !this.targetGroups.has(target)) return fail(`${target}: not found`);
      disk.views.push({host, target, lun: Number(options.get('-n'))});
    } else return fail(`${verb}: invalid subcommand`);
    return '';
  }

  #describe(guid: string, {device, views}: {device: string; views: readonly View[]}): string {
    const {serial = 'not set', vid = 'SUN', pid = 'COMSTAR'} = this.volumes.get(device)!;
    const rows = {
      'Operational Status': 'Online',
      'Provider Name     ': 'sbd',
      'Alias             ': device,
      'View Entry Count  ': String(views.length),
      'Data File         ': device,
      'Vendor ID         ': vid.padEnd(8),
      'Product ID        ': pid.padEnd(16),
      'Serial Num        ': serial,
    };
    const lines = Object.entries(rows).map(([key, value]) => `    ${key}: ${value}\n`);
    return `LU Name: ${guid}\n${lines.join('')}`;
  }

  #itadm({verb, name, options}: Order): string {
    const fail = (text: string): never => {
      throw new Refusal(`${text}\nitadm ${verb} failed with error 1`);
    };
    switch (verb) {
      case 'list-target': {
        const rows = [...this.targets].map(
          ([iqn, {isOnline}]) => `${iqn.padEnd(61)}${isOnline ? 'online' : 'offline'}   0\n`,
        );
        const head = `${'TARGET NAME'.padEnd(61)}STATE    SESSIONS \n`;
        return rows.length === 0 ? '' : `${head}${rows.join('')}`;
      }
      case 'create-target': {
        const iqn = options.get('-n')!;
        if (this.targets.has(iqn)) return fail(`iSCSI target ${iqn} already configured`);
        const tpg = options.get('-t') ?? 'default';
        if (!['default', 'san0'].includes(tpg)) {
          return fail(`Invalid tpg-tag ${tpg}, tag not defined`);
        }
        this.targets.set(iqn, {isOnline: true, auth: 'none', tpg});
        return `Target ${iqn} successfully created\n`;
      }
      case 'modify-target':
        (this.targets.get(name) ?? fail(`Target ${name} not found`)).auth = options.get('-a')!;
        return `Target ${name} successfully modified\n`;
      case 'delete-target':
        if (!this.targets.has(name)) return fail(`Target ${name} not found`);
        if (this.targets.get(name)!.isOnline && !options.has('-f')) {
          return fail('The target is online or busy. Use the -f (force) option');
        }
        this.targets.delete(name);
        return '';
      case 'list-tpg':
        return `TARGET PORTAL GROUP  PORTAL COUNT\nsan0    1\n    portals:\t${this.portals}\n`;
      case 'create-initiator':
      case 'modify-initiator': {
        if (this.initiators.has(name) === (verb === 'create-initiator')) {
          return fail(`Initiator ${name} ${this.initiators.has(name) ? 'exists' : 'not found'}`);
        }
        const secret = readFileSync(options.get('-S')!, 'utf8').trimEnd();
        if (secret.length < 12) return fail('Secret must be between 12 and 255 characters');
        this.initiators.set(name, {user: options.get('-u')!, secret});
        return '';
      }
      default:
        return fail('Error, no subcommand specified');
    }
  }
}

interface Order {
  readonly verb: string;
  readonly name: string;
  readonly words: readonly string[];
  readonly options: ReadonlyMap<string, string>;
  readonly properties: Properties;
}
