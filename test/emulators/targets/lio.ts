/**
 * The files through which the kernel of Linux is told of its targets, as a plain folder: what
 * comes with a new one and what the kernel refuses (drivers/target/target_core_configfs.c,
 * target_core_fabric_configfs.c). test/vm/targets.test.ts has the same story with the real one.
 */

import * as fs from 'node:fs';
import {basename, dirname, join} from 'node:path';
import type {LunIdentity} from '../../../src/drivers/share/iscsi/type.ts';
import {Refusal} from './programs.ts';

/** What the kernel puts into a new folder, by the form of its path. */
const contents: readonly (readonly [RegExp, readonly string[], readonly string[]])[] = [
  [/^core\/\w+_\d+$/, ['hba_info'], []],
  [
    /^core\/\w+_\d+\/[^/]+$/,
    ['control', 'enable', 'udev_path'],
    ['wwn/vendor_id', 'wwn/product_id', 'wwn/company_id', 'wwn/vpd_unit_serial'],
  ],
  [
    /^iscsi\/[^/]+\/tpgt_\d+$/,
    ['enable'],
    ['attrib/authentication', 'attrib/generate_node_acls', 'attrib/demo_mode_write_protect']
      .concat(['attrib/cache_dynamic_acls', 'auth/userid', 'auth/password'])
      .concat(['lun/', 'np/', 'acls/']),
  ],
  [/\/acls\/[^/]+$/, [], ['auth/userid', 'auth/password']],
];

/** What the kernel answers for a disk until somebody writes something else. */
const builtIn: Readonly<Record<string, string>> = {
  vendor_id: 'LIO-ORG',
  product_id: 'IBLOCK',
  company_id: '0x001405',
};

export class Lio {
  readonly #base: string;
  readonly #absent: readonly string[];
  #isLoaded = false;

  /** `absent`: names of files that an older kernel does not have. */
  constructor(root: string, absent: readonly string[] = []) {
    this.#base = join(root, 'sys/kernel/config/target');
    this.#absent = absent;
  }

  readonly answer = ([program, ...words]: readonly string[], input: string): string => {
    const paths = words.filter((word) => !word.startsWith('-'));
    const fail = (text: string): never => {
      throw new Refusal(`${program}: ${text}`);
    };
    if (program === 'modprobe') {
      this.#isLoaded = true;
      fs.mkdirSync(join(this.#base, 'core'), {recursive: true});
    } else if (program === 'mkdir') {
      for (const path of paths) this.#make(path, words.includes('-p'), fail);
    } else if (program === 'ln') {
      const [to, from] = paths as [string, string];
      if (!fs.existsSync(to)) fail(`${from}: No such file or directory`);
      if (to.includes('/core/') && read(join(to, 'enable')) !== '1')
        fail(`${from}: No such device`);
      fs.symlinkSync(to, from);
    } else if (program === 'rm') for (const path of paths) fs.unlinkSync(path);
    else if (program === 'rmdir') for (const path of paths) this.#remove(path, fail);
    else if (program === 'dd') this.#write(paths[0]!.slice('of='.length), input, fail);
    return '';
  };

  readonly find = (iqn: string, initiator: string): ReadonlyMap<number, LunIdentity> | null => {
    const group = join(this.#base, 'iscsi', iqn, 'tpgt_1');
    if (read(join(group, 'enable')) !== '1') return null;
    if (read(join(group, 'attrib/authentication')) !== '0') return null;
    const own = join(group, 'acls', initiator);
    if (!fs.existsSync(own)) return null;
    const luns = fs.readdirSync(own).filter((name) => name.startsWith('lun_'));
    return new Map(
      luns.map((name) => {
        const disk = join(own, name, 'disk', 'disk');
        const [vendor, product, company, serial] = ['vendor_id', 'product_id', 'company_id']
          .concat(['vpd_unit_serial'])
          .map((key) => read(join(disk, 'wwn', key)) || (builtIn[key] ?? ''));
        const digits = serial!.replaceAll(/[^\da-f]/g, '').slice(0, 25);
        const naa = `6${company!.slice(2)}${digits.padEnd(25, '0')}`;
        return [Number(name.slice(4)), {naa, serial: serial!, vendor: vendor!, product: product!}];
      }),
    );
  };

  #make(path: string, withParents: boolean, fail: (text: string) => never): void {
    if (!this.#isLoaded) fail(`cannot create directory '${path}': No such file or directory`);
    if (withParents && fs.existsSync(path)) return;
    if (withParents && dirname(path) !== this.#base) this.#make(dirname(path), true, fail);
    if (fs.existsSync(path)) fail(`cannot create directory '${path}': File exists`);
    fs.mkdirSync(path);
    const name = path.slice(this.#base.length + 1);
    for (const [form, files, below] of contents) {
      if (!form.test(name)) continue;
      for (const file of [...files, ...below]) {
        if (this.#absent.includes(basename(file))) continue;
        fs.mkdirSync(join(path, file.endsWith('/') ? file : dirname(file)), {recursive: true});
        if (!file.endsWith('/')) fs.writeFileSync(join(path, file), builtIn[basename(file)] ?? '');
      }
    }
  }

  /** What the kernel put there goes along; what was made there has to go first. */
  #remove(path: string, fail: (text: string) => never): void {
    const isMade = ({name, parentPath}: fs.Dirent): boolean =>
      /^(?:lun|tpgt)_/.test(name) || /\/(?:np|acls|iscsi|core\/[^/]+)$/.test(parentPath);
    const inner = fs.readdirSync(path, {recursive: true, withFileTypes: true});
    const isBusy = inner.some((one) => one.isSymbolicLink() || (one.isDirectory() && isMade(one)));
    if (isBusy) fail(`failed to remove '${path}': Device or resource busy`);
    fs.rmSync(path, {recursive: true});
  }

  #write(path: string, text: string, fail: (text: string) => never): void {
    if (!fs.existsSync(path)) fail(`failed to open '${path}': Permission denied`);
    if (basename(dirname(path)) === 'wwn') {
      const disk = dirname(dirname(path));
      const links = fs.readdirSync(this.#base, {recursive: true, withFileTypes: true});
      const isExported = links.some(
        (one) => one.isSymbolicLink() && fs.readlinkSync(join(one.parentPath, one.name)) === disk,
      );
      if (isExported) fail(`error writing '${path}': Invalid argument`);
    }
    if (basename(path) === 'enable' && path.includes('/core/')) {
      const [, device = ''] =
        /(?:udev_path|fd_dev_name)=([^,]+)/.exec(read(join(dirname(path), 'control'))) ?? [];
      if (!fs.existsSync(device)) fail(`error writing '${path}': No such file or directory`);
    }
    fs.writeFileSync(path, text);
  }
}

const read = (path: string): string =>
  fs.existsSync(path) ? fs.readFileSync(path, 'utf8').trim() : '';
