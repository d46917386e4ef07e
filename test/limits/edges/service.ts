/** Limits of a service file. */

import {writeFileSync} from 'node:fs';
import {readStoredFiles} from '../../../src/base/host/stored-files.ts';
import type {limits} from '../../../src/base/common/limit-table.ts';
import {twoLinks, webService} from '../../config/support.ts';
import {check, inFolder, repeat, type Edge} from '../edge.ts';

const service = (more: string, files: Readonly<Record<string, string>> = {}): string =>
  check({'cluster.conf': twoLinks, 'web.conf': `${webService}${more}`, ...files});
const iscsi = (more: string): string =>
  service(
    `[share#1]\ntype = iscsi\ndev = /dev/zvol/x\niqn = iqn.2009-11.com.example:web\n${more}\n`,
  );

const stored = (count: number, bytes: number): Promise<string> =>
  inFolder(async (folder) => {
    for (let n = 0; n < count; n += 1)
      writeFileSync(`${folder}/V${n}`, 'x'.repeat(bytes), {mode: 0o600});
    const all = {name: null, object: 'web', key: '*', folder};
    const read = await readStoredFiles({...all, store: 'secrets', reader: 'program'});
    return read.ok ? '' : read.error.text;
  });

export const serviceEdges: Readonly<Record<keyof typeof limits.service, Edge>> = {
  storedBytes: (count) => stored(1, count),
  storedFiles: (count) => stored(count, 1),
  resources: (count) => service(repeat(count - 1, (n) => `[app#${n + 1}]\nstart = /opt/s${n}\n`)),
  launchers: (count) =>
    check({
      'cluster.conf': twoLinks,
      'web.conf': '[DEFAULT]\nnodes = node1 node2\n',
      'web.d/': '',
      ...Object.fromEntries(Array.from({length: count}, (_, n) => [`web.d/S${n}x`, ''])),
    }),
  conditions: (count) =>
    service(`[app#2]\nstart = /opt/x\nstart_requires = ${repeat(count, () => 'app#1(up)', ' ')}\n`),
  // In lines that are short enough; each end counts as a character.
  scheduleChars: (count) => {
    const wide = (blanks: number): string => `"@10",${' '.repeat(blanks)}"@10"`;
    const list = ['["@10",', `${wide(1_000)},`, `${wide(count - 1_033)}]`];
    return service(`[task#1]\ncommand = /opt/x\nschedule = ${list.join('\n ')}\n`);
  },
  scheduleEntries: (count) =>
    service(`[task#1]\ncommand = /opt/x\nschedule = [${repeat(count, () => '"@10"', ', ')}]\n`),
  interfaceChars: (count) =>
    service(`[ip#1]\nipname = 192.0.2.1\nnetmask = 24\nipdev = ${'e'.repeat(count)}\n`),
  poolFolders: (count) =>
    service(
      `[disk#1]\ntype = zpool\nname = tank\ndevs = ${repeat(count, (n) => `/dev/d${n}`, ' ')}\n`,
    ),
  rawDevices: (count) =>
    service(`[disk#1]\ntype = raw\ndevs = ${repeat(count, (n) => `/dev/d${n}`, ' ')}\n`),
  arrayDisks: (count) =>
    service(`[disk#1]\ntype = md\ndevs = ${repeat(count, (n) => `/dev/d${n}`, ' ')}\n`),
  reservedDisks: (count) =>
    service(`[disk#1]\ntype = scsireserv\ndevs = ${repeat(count, (n) => `/dev/d${n}`, ' ')}\n`),
  hastResources: (count) =>
    service(`[disk#1]\ntype = hast\nname = ${repeat(count, (n) => `d${n}`, ' ')}\n`),
  nfsClients: (count) => {
    const clients = repeat(count, (n) => `192.0.2.${n}(ro)`, ' ');
    return service(`[share#1]\ntype = nfs\npath = /srv\nopts = ${clients}\n`);
  },
  iscsiClients: (count) => iscsi(`clients = ${repeat(count, (n) => `192.0.2.${n}`, ' ')}`),
  iscsiPortals: (count) =>
    iscsi(`clients = 192.0.2.1\nportals = ${repeat(count, (n) => `192.0.2.${n}`, ' ')}`),
  agentParameters: (count) =>
    service(`[ocf#2]\ntype = ocf:heartbeat:Dummy\n${repeat(count, (n) => `p${n} = 1\n`)}`),
};
