/** usr.sbin/mountd/mountd.c. The names of functions in the comments are from there. */

import {existsSync, realpathSync, rmSync, writeFileSync} from 'node:fs';
import {isIP} from 'node:net';
import {kernelExports, linesIn, mountAround, root, setKernelExports, store} from './exports.ts';
import type {KernelExport} from './exports.ts';

interface Entry extends KernelExport {
  readonly path: string;
  /** What the list calls the client. */
  readonly name: string;
}

const pidFile = `${root}/var/run/mountd.pid`;
const words = process.argv.slice(2);
/** main(): getopt(3) ends at the first file. */
const first = words.findIndex((word) => !word.startsWith('-'));
const files = first < 0 ? ['/etc/exports'] : words.slice(first);
/** do_opt() */
const known = /^-(?:ro|alldirs|quiet|(?:maproot|mapall|sec|network)=.+)$/;
let entries: readonly Entry[] = [];

/** get_host(): the list has the canonical name. */
function hostOf(word: string): Pick<Entry, 'to' | 'name'> | null {
  if (isIP(word) !== 0) return {to: word, name: word};
  const rows = linesIn(`${root}/etc/hosts`).map((line) => line.split(/\s+/));
  const [to, name = ''] = rows.find((row) => row.includes(word)) ?? [];
  return to === undefined ? null : {to, name};
}

/** get_exportlist_one(): a line with a fault is left out. */
function entriesOf(line: string): readonly Entry[] {
  const [path = '', ...rest] = line.trim().split(/\s+/);
  // check_dirpath()
  if (!existsSync(path) || realpathSync(path) !== path) return [];
  const options = rest.filter((word) => word.startsWith('-'));
  if (!options.every((word) => known.test(word))) return [];
  // check_options()
  if (options.filter((word) => word.startsWith('-map')).length > 1) return [];
  const flags = options.filter((word) => !word.startsWith('-network')).join(' ');
  const common = {path, flags, point: mountAround(path).point};
  const network = options.find((word) => word.startsWith('-network='))?.split('=')[1];
  const hosts = rest.filter((word) => !word.startsWith('-'));
  // get_net(): the name of a network has no prefix length.
  if (network !== undefined) {
    return hosts.length > 0 ? [] : [{...common, to: network, name: network.split('/')[0]!}];
  }
  if (hosts.length === 0) return [{...common, to: '*', name: '*'}];
  return hosts.flatMap((word) => hostOf(word) ?? []).map((host) => ({...common, ...host}));
}

/** read_exportfile() */
function readFiles(): readonly Entry[] {
  const there = files.map((file) => `${root}${file}`).filter((file) => existsSync(file));
  if (there.length === 0) process.exit(2);
  const all = there.flatMap(linesIn).flatMap(entriesOf);
  // do_mount(): the kernel refuses an address that the file system has already.
  return all.filter(
    (one) => all.find(({point, to}) => point === one.point && to === one.to) === one,
  );
}

/** compare_export(): it compares the options, but not the addresses. */
const optionsOf = (all: readonly Entry[], at: string): string =>
  all
    .filter(({point}) => point === at)
    .map(({to, flags}) => `${to === '*'} ${flags}`)
    .toSorted()
    .join();

/** get_exportlist(). put_exlist() names no client of a folder that everyone may mount. */
function load(isFirst: boolean): void {
  const now = readFiles();
  const isSame = ({point}: KernelExport): boolean =>
    !isFirst && optionsOf(entries, point) === optionsOf(now, point);
  setKernelExports([...kernelExports().filter(isSame), ...now.filter((one) => !isSame(one))]);
  entries = now;
  const rows = [...Map.groupBy(now, ({path}) => path)].map(([path, all]) => {
    const names = all.map(({name}) => name);
    return [path, ...(names.includes('*') ? [] : names)].join(' ');
  });
  store('list', rows);
}

load(true);
process.on('SIGHUP', () => load(false));
// terminate(): the kernel keeps its exports.
process.on('SIGTERM', () => {
  rmSync(pidFile);
  process.exit(0);
});
writeFileSync(pidFile, String(process.pid), {mode: 0o600});
setInterval(() => undefined, 60_000);
