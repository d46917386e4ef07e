/**
 * ZFS and COMSTAR of one emulated illumos machine. `programs/zfs` hands over the words of zfs,
 * stmfadm and itadm. Both keep their state over a power cut: COMSTAR loads its disks, views and
 * targets from SMF at each boot (usr/src/lib/libstmf/common/stmf.c, stmfLoadConfig).
 */

import {chmodSync, existsSync, mkdirSync, readFileSync, rmSync} from 'node:fs';
import {symlinkSync, writeFileSync} from 'node:fs';
import {createServer} from 'node:net';
import {dirname} from 'node:path';
import {deserialize, serialize} from 'node:v8';
import {emptyDataset, type Dataset, type Said} from '../openzfs/dataset.ts';
import {OpenZfsHost} from '../openzfs/host.ts';
import {Comstar} from '../targets/comstar.ts';
import {Refusal} from '../targets/programs.ts';
import {Wire} from '../targets/wire.ts';

const stateFile = '/var/lib/kernel';
const socketPath = '/run/kernel.sock';
/** usr/src/uts/common/fs/dev/sdev_zvolops.c: each volume has a character device there. */
const devices = '/dev/zvol/rdsk/';

const pools = new OpenZfsHost();
const comstar = new Comstar('127.0.0.1:3260');
const kept = ['disks', 'targets', 'targetGroups', 'hostGroups', 'initiators'] as const;
const tables: readonly Map<string, unknown>[] = [
  pools.datasets,
  ...kept.map((name) => comstar[name]),
];

/**
 * What a volume holds. COMSTAR keeps the identity of a disk in the volume, so copies and clones
 * have it too (usr/src/uts/common/io/comstar/lu/stmf_sbd/sbd.c, sbd_write_zfs_meta).
 */
interface Content {
  readonly text?: string;
  readonly meta?: Readonly<Record<string, string>>;
}

const contentOf = ({data}: Dataset): Content => JSON.parse(data || '{}') as Content;
const valueOf = ({properties, received}: Dataset, key: string): string =>
  properties[key] ?? received[key] ?? '-';
const said = (out: string): Said => ({code: 0, out, err: ''});
const failed = (text: string, code = 1): Said => ({code, out: '', err: `${text}\n`});
const volumeAt = (device: string): Dataset => pools.find(device.slice(devices.length));

/** usr/src/uts/common/fs/zfs/zvol.c, zvol_open: EROFS. */
function write(device: string, change: Content): void {
  const volume = volumeAt(device);
  if (valueOf(volume, 'readonly') === 'on') throw new Refusal(`${device}: read-only`);
  volume.data = JSON.stringify({...contentOf(volume), ...change});
}

let shown: readonly string[] = [];

function showVolumes(): void {
  comstar.volumes.clear();
  const volumes = [...pools.datasets].filter(([, one]) => valueOf(one, 'volsize') !== '-');
  const paths = volumes.map(([name]) => `${devices}${name}`);
  for (const path of shown.filter((one) => !paths.includes(one))) rmSync(path);
  for (const path of paths) {
    const {meta} = contentOf(volumeAt(path));
    if (meta !== undefined) comstar.volumes.set(path, meta);
    if (existsSync(path)) continue;
    mkdirSync(dirname(path), {recursive: true});
    symlinkSync('/dev/null', path);
  }
  shown = paths;
}

/** What volumes add to the emulated OpenZFS (usr/src/cmd/zfs/zfs_main.c). */
function zfs(words: readonly string[], user: string, input: string): Said {
  const [verb, last, before] = [words[1], words.at(-1)!, words.at(-2)!];
  const dataset = pools.datasets.get(last);
  if (verb === 'get' && words.includes('local')) {
    const rows = [...pools.datasets].filter(([, {properties}]) => last in properties);
    return said(rows.map(([name, one]) => `${name}\t${valueOf(one, last)}\n`).join(''));
  }
  if (dataset !== undefined) {
    if (verb === 'get' && before === 'origin') return said(`${dataset.origin ?? '-'}\n`);
    if (words.includes('name,value')) return said(`${last}\t${valueOf(dataset, before)}\n`);
    if (verb === 'inherit') {
      delete dataset.properties[before];
      if (!words.includes('-S')) delete dataset.received[before];
      return said('');
    }
    const isOpen = [...comstar.disks.values()].some(({device}) => device === `${devices}${last}`);
    if (verb === 'destroy' && isOpen) return failed(`cannot destroy '${last}': dataset is busy`);
  }
  const result = pools.run(words, {user, input});
  if (result.code === 0 && (verb === 'clone' || words.includes('-V'))) {
    const size = verb === 'clone' ? valueOf(pools.find(before.split('@')[0]!), 'volsize') : before;
    pools.find(last).properties['volsize'] = size;
  }
  return result;
}

/** No program of illumos: an ESX host that reads or writes its disk. `esx IQN CLIENT [TEXT]`. */
function esx([, iqn = '', client = '', text]: readonly string[]): Said {
  const [unit] = comstar.find(iqn, client)?.values() ?? [];
  if (unit === undefined) return said('no disk\n');
  const {device} = comstar.disks.get(unit.naa.toUpperCase())!;
  if (text !== undefined) write(device, {text});
  return said(`${unit.naa} ${contentOf(volumeAt(device)).text ?? ''}\n`);
}

function run([user = '', ...words]: readonly string[], input: string): Said {
  const [program, verb] = words;
  const last = words.at(-1)!;
  if (program === 'zfs') return zfs(words, user, input);
  if (program === 'esx') return esx(words);
  if (program === 'zpool') {
    if (verb !== 'create') return failed(`unrecognized command '${verb}'`, 2);
    pools.datasets.set(words[2]!, emptyDataset());
    return said('');
  }
  // Both open the volume for writing (sbd.c, sbd_open_data_file).
  if (verb === 'create-lu' || verb === 'import-lu') write(last, {});
  const out = comstar.answer(words);
  if (verb === 'create-lu') write(last, {meta: comstar.volumes.get(last)!});
  return said(out);
}

function answer(text: string): string {
  const end = text.indexOf('\n');
  let result: Said;
  try {
    result = run(text.slice(0, end).split('\0'), text.slice(end + 1));
  } catch (error) {
    result = failed((error as Error).message);
  }
  showVolumes();
  const state = serialize({txg: pools.nextTxg(), tables});
  writeFileSync(stateFile, state);
  return `${result.code}\n${result.err.length}\n${result.err}${result.out}`;
}

if (existsSync(stateFile)) {
  const saved = deserialize(readFileSync(stateFile)) as {txg: number; tables: typeof tables};
  for (const [index, table] of saved.tables.entries()) {
    for (const [key, value] of table) tables[index]!.set(key, value);
  }
  while (pools.nextTxg() < saved.txg);
}
showVolumes();
await Wire.listen(comstar.find, 3260);
createServer({allowHalfOpen: true}, (socket) => {
  let text = '';
  socket.on('error', () => socket.destroy());
  socket.setEncoding('utf8').on('data', (part: string) => (text += part));
  socket.on('end', () => socket.end(answer(text)));
}).listen(socketPath, () => chmodSync(socketPath, 0o666));
