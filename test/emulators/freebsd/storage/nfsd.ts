/**
 * The decisions of the NFS server, without its protocol. A client sends `FILE TEXT` to append a
 * line, or `FILE` to read. The first line of the answer is `ok` or an error.
 */

import {appendFileSync, readFileSync, writeFileSync} from 'node:fs';
import {BlockList, createServer} from 'node:net';
import {createInterface} from 'node:readline';
import {kernelExports, mountAround} from './exports.ts';
import {sync} from './ufs.ts';

function covers(to: string, client: string): boolean {
  if (to === '*') return true;
  const [address = '', prefix = '32'] = to.split('/');
  const list = new BlockList();
  list.addSubnet(address, Number(prefix));
  return list.check(client);
}

/** nfsd_fhtovp() in sys/fs/nfsserver/nfs_nfsdport.c */
async function answer(line: string, client: string): Promise<string> {
  const [file = '', text] = line.split(' ');
  const {point, source} = mountAround(file);
  const given = kernelExports().find((one) => one.point === point && covers(one.to, client));
  if (!source.startsWith('/dev/hast/')) return 'ESTALE';
  if (given === undefined) return 'EACCES';
  if (text === undefined) return `ok\n${readFileSync(file, 'utf8')}`;
  if (given.flags.includes('-ro')) return 'EROFS';
  appendFileSync(file, `${text}\n`);
  await sync(file);
  return 'ok';
}

let last: Promise<unknown> = Promise.resolve();
createServer((socket) => {
  socket.on('error', () => socket.destroy());
  const reply = async (line: string): Promise<void> => {
    const text = await answer(line, socket.remoteAddress ?? '');
    if (text.startsWith('E')) appendFileSync('/run/logs/nfs-errors.log', `${text}\n`);
    socket.end(`${text}\n`);
  };
  createInterface({input: socket})
    .on('error', () => undefined)
    .once('line', (line) => {
      last = last.then(() => reply(line));
    });
}).listen(2049, '0.0.0.0', () => writeFileSync('/var/run/nfsd.pid', String(process.pid)));
