/**
 * ctld(8) and the kernel below it: it reads ctl.conf(5) when it is told to, keeps what it has where
 * that file is wrong (and says so in a log alone), and the kernel lists its disks as XML
 * (sys/cam/ctl/ctl.c, CTL_LUN_LIST).
 */

import {existsSync, readFileSync} from 'node:fs';
import type {LunIdentity} from '../../../src/drivers/share/iscsi/type.ts';
import {Refusal} from './programs.ts';

/** A word with its words, and what stands between its braces. */
interface Clause {
  readonly words: readonly string[];
  readonly inner: readonly Clause[];
}

export class Ctld {
  isRunning = false;
  readonly log: string[] = [];
  readonly #file: string;
  #clauses: readonly Clause[] = [];

  constructor(file: string) {
    this.#file = file;
  }

  readonly answer = ([program, ...words]: readonly string[]): string => {
    if (program === 'ctladm' && words.join(' ') === 'devlist -x') return this.#disks();
    if (program !== 'service' || words[0] !== 'ctld') throw new Refusal('usage', 64);
    if (words[1] === 'onestatus') {
      if (!this.isRunning) throw new Refusal('ctld is not running.');
      return 'ctld is running as pid 700.\n';
    }
    if (words[1] === 'onereload' && !this.isRunning) {
      throw new Refusal('ctld not running? (check /var/run/ctld.pid).');
    }
    try {
      this.#clauses = this.#read();
      this.isRunning = true;
    } catch (error) {
      this.log.push(String(error));
      if (!this.isRunning) throw new Refusal('ctld: configuration error; exiting');
    }
    return '';
  };

  readonly find = (iqn: string, initiator: string): ReadonlyMap<number, LunIdentity> | null => {
    const target = this.#clauses.find(({words}) => words.join(' ') === `target ${iqn}`);
    const group = valueOf(target, 'auth-group');
    const access = this.#clauses.find(({words}) => words.join(' ') === `auth-group ${group}`);
    if (target === undefined || access === undefined) return null;
    const names = access.inner.filter(({words}) => words[0] === 'initiator-name');
    const isNamed = names.length === 0 || names.some(({words}) => words[1] === initiator);
    const isOpen = valueOf(access, 'chap') === undefined && isNamed;
    if (!isOpen || valueOf(access, 'initiator-portal') !== undefined) return null;
    return new Map(
      target.inner
        .filter(({words}) => words[0] === 'lun')
        .map((lun) => {
          const option = (name: string): string =>
            lun.inner.find(({words}) => words[0] === 'option' && words[1] === name)?.words[2] ?? '';
          const naa = option('naa').slice(2);
          const serial = valueOf(lun, 'serial') ?? '';
          const identity = {naa, serial, vendor: option('vendor'), product: option('product')};
          return [Number(lun.words[1]), identity];
        }),
    );
  };

  #read(): readonly Clause[] {
    const text = existsSync(this.#file) ? readFileSync(this.#file, 'utf8') : '';
    const clauses = parse(text);
    const names = clauses.map(({words}) => words.slice(0, 2).join(' '));
    for (const {words, inner} of clauses) {
      const known = ['auth-group', 'portal-group', 'target', 'pidfile', 'debug'];
      if (!known.includes(words[0]!)) throw new Error(`syntax error near ${words[0]}`);
      const name = words.slice(0, 2).join(' ');
      if (names.filter((one) => one === name).length > 1) throw new Error(`duplicated ${name}`);
      for (const clause of words[0] === 'target' ? inner : []) {
        const [key, value] = clause.words;
        if (key?.endsWith('-group') === true && !names.includes(`${key} ${value}`)) {
          throw new Error(`unknown ${key} "${value}" for ${name}`);
        }
        const path = valueOf(clause, 'path');
        if (key === 'lun' && !existsSync(path ?? '')) throw new Error(`no such file: ${path}`);
      }
    }
    return clauses;
  }

  #disks(): string {
    let id = -1;
    const disks = this.#clauses
      .filter(({words}) => words[0] === 'target')
      .flatMap(({words: [, iqn], inner}) =>
        inner
          .filter(({words}) => words[0] === 'lun')
          .map((lun) => {
            const options = lun.inner
              .filter(({words}) => words[0] === 'option')
              .map(({words}) => `\t<${words[1]}>${words[2]}</${words[1]}>\n`);
            id += 1;
            return [
              `<lun id="${id}">\n\t<backend_type>block</backend_type>\n`,
              `\t<serial_number>${valueOf(lun, 'serial') ?? ''}</serial_number>\n`,
              ...options,
              `\t<file>${valueOf(lun, 'path')}</file>\n`,
              `\t<ctld_name>${iqn},lun,${lun.words[1]}</ctld_name>\n</lun>\n`,
            ].join('');
          }),
      );
    return `<ctllunlist>\n${disks.join('')}</ctllunlist>\n`;
  }
}

const valueOf = (clause: Clause | undefined, key: string): string | undefined =>
  clause?.inner.find(({words}) => words[0] === key)?.words[1];

/** Line by line, as everybody writes it. */
function parse(text: string): readonly Clause[] {
  const stack: {words: readonly string[]; inner: Clause[]}[] = [{words: [], inner: []}];
  for (const line of text.split('\n')) {
    const words = [...line.replace(/#.*/, '').matchAll(/"([^"]*)"|([^\s"]+)/g)].map(
      ([, quoted, plain]) => quoted ?? plain!,
    );
    if (words.length === 0) continue;
    if (words[0] === '}') {
      if (stack.length === 1) throw new Error('syntax error near }');
      stack.pop();
      continue;
    }
    const isOpen = words.at(-1) === '{';
    const clause = {words: isOpen ? words.slice(0, -1) : words, inner: []};
    stack.at(-1)!.inner.push(clause);
    if (isOpen) stack.push(clause);
  }
  if (stack.length > 1) throw new Error('syntax error at the end');
  return stack[0]!.inner;
}
