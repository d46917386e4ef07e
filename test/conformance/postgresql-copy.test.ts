/**
 * The script of test/recipes/former/postgresql-script.md with a real PostgreSQL, in namespaces of
 * its own. The other node does not answer, so nobody knows whether it writes.
 */

import {existsSync} from 'node:fs';
import {expect, it} from 'vitest';
import {must} from '../cluster/harness/command.ts';
import {formerBlocks} from '../recipes/kit/blocks.ts';

const canRun = process.getuid?.() === 0 && existsSync('/usr/lib/postgresql/15/bin/postgres');
const end = 'END_OF_SCRIPT';
const spaces = ['--mount', '--net', '--uts', '--pid', '--fork', '--kill-child', '--mount-proc'];

const copy = (): string => {
  const texts = formerBlocks('postgresql-script').map(({text}) => text);
  const found = texts.flatMap((text) => /db\.d\/copy <<'END'\n([\s\S]*?)^END$/m.exec(text) ?? []);
  return found[1]!;
};

/** `ask` prints whether PostgreSQL only reads (t), and how many rows it has. */
const setUp = (): string => `set -e
hostname node1
for folder in /var/lib/postgresql /var/log/postgresql /etc/postgresql /run; do
  mount -t tmpfs -o mode=755 none $folder
  chown postgres: $folder
done
mkdir -m 2775 /run/postgresql
chown postgres: /run/postgresql
cat >/run/copy <<'${end}'
${copy()}${end}
chmod 755 /run/copy
export PATH=/run:$PATH HA_EPOCH=1
pg_createcluster 15 main >/dev/null
printf "listen_addresses = ''\\nwal_retrieve_retry_interval = 100ms\\n" \\
  >/etc/postgresql/15/main/conf.d/own.conf
query() { (cd /; runuser -u postgres -- psql -XqtAc "$1"); }
ask() { echo "$1 $(query 'select pg_is_in_recovery(), count(*) from numbers')"; }
crash() { pg_ctlcluster --skip-systemctl-redirect 15 main stop -m immediate; }
touch /run/ha-db-complete
copy start
copy promote
query 'set synchronous_commit = local; create table numbers as select generate_series(1, 9)'
`;

const run = async (script: string): Promise<string> => {
  const argv = ['unshare', ...spaces, 'bash', '-c', `${setUp()}${script}`];
  return must(argv, {deadlineMs: 170_000});
};

it.skipIf(!canRun)('a database that crashed writes only by order', {timeout: 180_000}, async () => {
  const text = await run(`crash
copy start
ask started
copy promote
ask promoted
copy demote
ask demoted
crash
copy status || echo "down $?"
copy stop
copy start
copy promote >/dev/null || echo "refused $?"
copy ready >/dev/null || echo "not ready $?"
HA_FORCE=1 copy promote
ask forced
HA_ALONE=1 copy writes
crash
copy stop
copy start
copy promote
ask repaired
sed -i 's/stop -t 30/stop -t 1/' /run/copy
kill -STOP $(query "select pid from pg_stat_activity where backend_type = 'checkpointer'")
copy demote
ask hung
`);
  expect(text.trim().split('\n')).toEqual([
    'started t|9',
    'promoted f|9',
    'demoted t|9',
    'down 3',
    'refused 1',
    'not ready 1',
    'forced f|9',
    'copy: others=behind',
    'repaired f|9',
    'hung t|9',
  ]);
});
