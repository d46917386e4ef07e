/**
 * What OpenZFS has and zfs-fuse has not: `multihost` (MMP), a pool whose I/O is suspended, and the
 * kernel's own word on its pools below /proc/spl. One file is the disk that all hosts see; a folder
 * per host stands for /proc/spl/kstat/zfs. Takes the words of `zpool`, `zfs`, `zdb` and `blkid`
 * that the driver uses, with the texts and exit codes of OpenZFS 2.1.
 */

import {appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {hostname} from 'node:os';
import {setTimeout as sleep} from 'node:timers/promises';

interface World {
  pool: {
    /** Who has it now; a dead host keeps it. */
    importedOn: string | null;
    /** Whose host id its label has; null: it was exported. */
    lastHost: string | null;
    /** Who imported it last, as its label says also after an export. */
    user?: string;
    multihost: 'on' | 'off';
    state: string;
    epoch: string;
  };
  readonly hosts: Readonly<Record<string, {readonly id: string; readonly isAlive: boolean}>>;
  /** How long an import watches for the writes of another host, ms. */
  readonly watchMs: number;
}

const [file = '', stats = '', program = '', ...words] = process.argv.slice(2);
const world = JSON.parse(readFileSync(file, 'utf8')) as World;
const {pool} = world;
const name = words.at(-1) ?? '';
const me = hostname();
if (program[0] === 'z' && program !== 'zdb')
  appendFileSync(`${file}.calls`, `${me}: ${[program, ...words].join(' ')}\n`);

function fail(text: string): never {
  console.error(text);
  process.exit(1);
}

function keep(): void {
  writeFileSync(file, JSON.stringify(world));
}

async function importIt(): Promise<void> {
  if (name !== 'tank') fail(`cannot import '${name}': no such pool available`);
  const {lastHost} = pool;
  const isForeign = lastHost !== null && world.hosts[lastHost]!.id !== world.hosts[me]!.id;
  const id = `hostid=${world.hosts[lastHost ?? me]!.id}`;
  if (isForeign && pool.multihost === 'on') {
    if (world.hosts[me]!.id === '0') {
      const text = `Cannot import '${name}': pool has the multihost property on and the`;
      fail(
        `${text}\nsystem's hostid is not set. Set a unique hostid with the zgenhostid(8) command.`,
      );
    }
    await sleep(world.watchMs);
    if (world.hosts[lastHost]!.isAlive) {
      const text = `cannot import '${name}': pool is imported on ${lastHost} (${id})`;
      fail(`${text}\nExport the pool on the other system, then run 'zpool import'.`);
    }
  }
  if (isForeign && !words.includes('-f')) {
    const text = `cannot import '${name}': pool was previously in use from another system.`;
    const last = `Last accessed by ${lastHost} (${id}) at Fri Nov 20 22:47:07 2026`;
    fail(`${text}\n${last}\nThe pool can be imported, use 'zpool import -f' to import the pool.`);
  }
  pool.importedOn = me;
  pool.lastHost = me;
  pool.user = me;
  keep();
  mkdirSync(`${stats}/${name}`, {recursive: true});
  writeFileSync(`${stats}/${name}/state`, `${pool.state}\n`);
}

async function exportIt(): Promise<void> {
  if (pool.importedOn !== me) fail(`cannot open '${name}': no such pool`);
  // As with failmode=wait: until the disks are back.
  if (pool.state === 'SUSPENDED') await sleep(600_000);
  pool.importedOn = null;
  pool.lastHost = null;
  keep();
  rmSync(`${stats}/${name}`, {recursive: true});
}

function set(property: string): void {
  const [key, value = ''] = property.split('=');
  if (key === 'multihost' && value === 'on' && world.hosts[me]!.id === '0') {
    fail(`cannot set property for '${name}': requires a non-zero system hostid`);
  }
  if (key === 'multihost') pool.multihost = value as 'on' | 'off';
  else pool.epoch = value;
  keep();
}

/** The label on its disk: a host without an id leaves no `hostid`. */
function label(): string {
  const user = pool.user ?? 'maker';
  const id = parseInt(world.hosts[user]?.id ?? '0', 16);
  const rows = [
    "    name: 'tank'",
    `    state: ${pool.lastHost === null ? 1 : 0}`,
    '    txg: 4',
    ...(id === 0 ? [] : [`    hostid: ${id}`]),
    `    hostname: '${user}'`,
  ];
  return ['------', 'LABEL 0', '------', ...rows].join('\n');
}

const status = `  pool: tank\n state: ${pool.state}\nconfig:\n\nerrors: No known data errors`;
const [verb] = words;
if (program === 'zdb') console.log(label());
else if (program === 'blkid') console.log('DEVNAME=/dev/shared\nTYPE=zfs_member');
else if (verb === 'import') await importIt();
else if (verb === 'export') await exportIt();
else if (verb === 'set') set(words[1] ?? '');
else if (verb === 'list') console.log(`${name}\ton\tnone`);
else if (verb === 'status') console.log(status);
else console.log(words.includes('multihost') ? pool.multihost : pool.epoch);
