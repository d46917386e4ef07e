/** The note of `ha check` for a replicated pair without a heartbeat disk, bucket or witness. */

import {expect, test} from 'vitest';
import {noStoreNotes} from '../../src/config/check/no-store.ts';
import {accept, parse, twoLinks, withDisk} from './support.ts';

const database = '[app#1]\ntype = postgresql\ndata = /var/lib/pgsql/data\npassword_file = /pw\n';
const program = '[app#1]\ntype = forking\nstart = /a\nstop = /b\ncheck = /c\n';
const scripted = `${program}standby = yes\n${program.replace('#1', '#2')}copy = yes\n`;
const witness = '[arbitrator#1]\ntype = etcd\nendpoints = https://192.0.2.1:2379\n';
const bucket = '[hb#3]\ntype = bucket\nurl = https://s3.example/a/b\ncredentials_file = /key\n';
const fences = (action: string): string =>
  ['node1', 'node2']
    .map((node) => `[fence#${node}]\nagent = fence_ipmilan\naction = ${action}\n`)
    .join('');
const fenced = twoLinks + fences('reboot');

const notesOf = (cluster: string, service = database) =>
  noStoreNotes(accept({'cluster.conf': cluster, 'db.conf': service}));

test.each([
  ['PostgreSQL with fencing', fenced, database],
  ['PostgreSQL without fencing', twoLinks, database],
  ['a script that replicates', fenced, scripted],
])('%s gets one note', (_name, cluster, service) => {
  const note = {code: 'HA_CONF_NO_MEDIUM', severity: 'note', file: 'db.conf'};
  expect(notesOf(cluster, service)).toMatchObject([note]);
});

test.each([
  ['a heartbeat disk', withDisk + fences('reboot'), database],
  ['a bucket', fenced + bucket, database],
  ['a witness', fenced + witness, database],
  ['no replication', fenced, program],
  ['a single node', fenced, `[DEFAULT]\nnodes = node1\n${database}`],
])('a service with %s gets none', (_name, cluster, service) => {
  expect(notesOf(cluster, service)).toEqual([]);
});

test('the note leaves out what the warning says, and what the devices do not do', () => {
  const [bare, off, reboot] = [twoLinks, twoLinks + fences('off'), fenced].map(
    (cluster) => notesOf(cluster)[0]!.message,
  );
  expect(new Set([bare, off, reboot]).size).toBe(3);
  expect(off).toContain(bare);
  expect(reboot!.length).toBeGreaterThan(off!.length);
});

test('the daemon finds nothing wrong with such a pair', () => {
  const service = `[DEFAULT]\nnodes = node1 node2\n${database}`;
  expect(parse({'cluster.conf': fenced, 'db.conf': service}).findings).toEqual([]);
});
