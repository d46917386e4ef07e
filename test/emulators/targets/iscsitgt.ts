/**
 * iscsitgtd of OpenSolaris: its configuration is a service's properties in SMF, of which it knows
 * what was there when it started. svccfg(8) reads commands from its input.
 */

import type {LunIdentity} from '../../../src/drivers/share/iscsi/type.ts';
import {Refusal} from './programs.ts';

export class Iscsitgt {
  /** `GROUP` -> its type, `GROUP/PROPERTY` -> `TYPE VALUE`. */
  readonly properties = new Map<string, string>([['iscsitgt', 'basic']]);
  /** After a refresh, and after a restart. */
  #snapshot = new Map<string, string>();
  #running = new Map<string, string>();
  readonly portal: string;

  constructor(portal: string) {
    this.portal = portal;
  }

  readonly answer = (argv: readonly string[], input: string): string => {
    const line = argv.join(' ');
    if (line === 'svccfg -s iscsitgt listprop') {
      const rows = [...this.properties].map(([name, value]) => {
        const [type, ...rest] = value.split(' ');
        return `${name.padEnd(60)} ${type!.padEnd(8)} ${rest.join(' ')}`.trimEnd();
      });
      return `${rows.join('\n')}\n`;
    }
    if (line === 'svccfg -s iscsitgt') return this.#edit(input);
    if (line === 'svcadm refresh iscsitgt') this.#snapshot = new Map(this.properties);
    else if (line === 'svcadm restart iscsitgt') this.#running = this.#snapshot;
    else if (line === 'iscsitadm list tpgt -v 1')
      return `TPGT: 1\n    IP Address: ${this.portal}\n`;
    else if (line.startsWith('zfs get -Hpo value volsize')) return '1048576\n';
    else throw new Refusal(`${argv[0]}: usage`, 2);
    return '';
  };

  readonly find = (iqn: string, initiator: string): ReadonlyMap<number, LunIdentity> | null => {
    const read = (name: string): string =>
      (this.#running.get(name) ?? '').replace(/^\S+ /, '').replaceAll('"', '');
    const names = [...this.#running.keys()];
    const target = names.find((name) => name.startsWith('target_') && read(name) === iqn);
    if (target === undefined) return null;
    const alias = target.slice('target_'.length, target.indexOf('/'));
    const access = read(`target_${alias}/acl-list`).split(' ');
    const isIn = access.some((name) => read(`initiator_${name}/iscsi-name`) === initiator);
    if (!isIn && access[0] !== '') return null;
    return new Map(
      names
        .filter((name) => name.startsWith(`param_${alias}_`) && !name.includes('/'))
        .map((name) => [
          Number(name.slice(name.lastIndexOf('_') + 1)),
          {
            naa: read(`${name}/guid`).slice(2),
            serial: 'its own',
            vendor: read(`${name}/vid`),
            product: read(`${name}/pid`),
          },
        ]),
    );
  };

  #edit(input: string): string {
    for (const line of input.trimEnd().split('\n')) {
      const [, verb, name = '', type = '', value = ''] =
        /^(\w+) (\S+)(?: = (\w+):)? ?(.*)$/.exec(line) ?? [];
      const group = name.split('/')[0]!;
      const fail = (text: string): never => {
        throw new Refusal(`svccfg: ${text}`);
      };
      if (verb === 'addpg') {
        if (this.properties.has(name)) fail(`Object already exists (${name}).`);
        this.properties.set(name, value);
      } else if (!this.properties.has(group)) fail(`No such property group "${group}".`);
      else if (verb === 'setprop') {
        this.properties.set(name, `${type} ${value.replaceAll(/[()]/g, '')}`);
      } else if (verb === 'delprop') this.properties.delete(name);
      else if (verb === 'delpg') {
        const own = [...this.properties.keys()].filter((one) => `${one}/`.startsWith(`${name}/`));
        for (const one of own) this.properties.delete(one);
      } else fail(`Unknown command "${verb}".`);
    }
    return '';
  }
}
