/** What the emulated mountd, nfsd and mount share. A test without a machine sets BSD_ROOT. */

import {existsSync, mkdirSync, readFileSync, renameSync, writeFileSync} from 'node:fs';

export const root = process.env['BSD_ROOT'] ?? '';
const folder = `${root}/var/run/nfs`;

/** sys/kern/vfs_export.c: the kernel exports a whole file system, once to each address. */
export interface KernelExport {
  readonly point: string;
  /** An address, ADDRESS/PREFIX, or `*`. */
  readonly to: string;
  readonly flags: string;
}

export function store(name: string, lines: readonly string[]): void {
  mkdirSync(folder, {recursive: true});
  const fresh = `${folder}/${name}.${process.pid}`;
  writeFileSync(fresh, lines.map((line) => `${line}\n`).join(''));
  renameSync(fresh, `${folder}/${name}`);
}

export const linesIn = (file: string): readonly string[] =>
  existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [];

export const kernelExports = (): readonly KernelExport[] =>
  linesIn(`${folder}/kernel`).map((line) => {
    const [point = '', to = '', flags = ''] = line.split('\t');
    return {point, to, flags};
  });

export const setKernelExports = (all: readonly KernelExport[]): void =>
  store(
    'kernel',
    all.map(({point, to, flags}) => `${point}\t${to}\t${flags}`),
  );

export interface Mounted {
  readonly source: string;
  readonly point: string;
}

export function mountAround(path: string): Mounted {
  return linesIn('/proc/self/mounts')
    .map((line) => line.split(' '))
    .map(([source = '', point = '']) => ({source, point}))
    .filter(({point}) => point === '/' || `${path}/`.startsWith(`${point}/`))
    .toSorted((one, other) => one.point.length - other.point.length)
    .at(-1)!;
}
