/** An operator takes snapshots of a node's data and state, and puts them back after a power cut. */

import type {Machine} from '../../recipes/kit/machine.ts';
import {atBoot, dataFolder, serviceAddress, type Database} from './database.ts';

const folders = {data: dataFolder, state: '/var/lib/ha'};
export type Part = keyof typeof folders;

/**
 * Copies the parts, and arranges that the next boot puts them back before the daemon starts.
 * PostgreSQL is paused for the copy, which thus shows one instant, as a snapshot of a volume does.
 */
export async function restoreAtNextBoot(machine: Machine, parts: readonly Part[]): Promise<void> {
  const copies = parts.map((part) => `cp -a ${folders[part]} /root/snapshot/${part}`);
  const restores = parts.map(
    (part) => `find ${folders[part]} -mindepth 1 -delete
cp -a /root/snapshot/${part}/. ${folders[part]}`,
  );
  // The daemon may replace a file of its state while that is being copied.
  await machine.type(`postmaster=$(head -n 1 ${dataFolder}/postmaster.pid)
kill -STOP $postmaster; server="$postmaster $(pgrep -P $postmaster)"; kill -STOP $server || :
until rm -rf /root/snapshot; mkdir /root/snapshot; ${copies.join(' && ')}; do sleep 0.1; done
kill -CONT $server || :
cat >${atBoot} <<'END'
${restores.join('\n')}
END`);
}

/** Opens a kept data directory as the manual describes, and prints its numbers. */
const readKept = `set -e; PATH=/usr/lib/postgresql/15/bin:$PATH
rm -f "$0"/postmaster.pid "$0"/standby.signal
touch "$0"/recovery.signal
pg_ctl start -s -D "$0" -l "$0"/reading.log -o "--config_file=/etc/postgresql/15/main/postgresql.conf \\
  --data_directory=$0 --external_pid_file=$0/pid --port=5433 --listen_addresses= \\
  --hot_standby=off --restore_command=false --archive_mode=off"
until pg_isready -qp 5433; do sleep 0.1; done
psql -p 5433 -c 'copy numbers to stdout' app
pg_ctl stop -s -D "$0" -m immediate`;

/**
 * Does what the alarm KEPT_DATA asks for: adds the rows that only a kept data directory has to the
 * database, and removes that directory. Returns the number of such directories.
 */
export async function mergeKeptData({machines, clients}: Database): Promise<number> {
  let count = 0;
  for (const machine of machines) {
    const found = await machine.type(`find ${dataFolder}/.. -maxdepth 1 -name 'main.kept-*'`);
    for (const folder of found.split('\n').filter(Boolean)) {
      const read = ['runuser', '-u', 'postgres', '--', 'sh', '-c', readKept, folder];
      const kept = new Set((await machine.node.must(read)).match(/\d+$/gm));
      const stored = new Set((await clients.query(serviceAddress, 'table numbers')).split('\n'));
      const rows = [...kept].filter((number) => !stored.has(number)).join();
      await clients.query(serviceAddress, `insert into numbers select unnest('{${rows}}'::int8[])`);
      await machine.type(`rm -r ${folder}`);
      count += 1;
    }
  }
  return count;
}
