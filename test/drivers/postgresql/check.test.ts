/** `ha check` on real files of PostgreSQL. No server runs. */

import {execFileSync} from 'node:child_process';
import {existsSync} from 'node:fs';
import {chmod, mkdir, mkdtemp, rm, symlink, writeFile} from 'node:fs/promises';
import {dirname} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {loadConfig} from '../../../src/config/io/read-directory.ts';
import {parseConfig} from '../../../src/config/parse.ts';
import {twoLinks} from '../../config/support.ts';

const programs = '/usr/lib/postgresql/15/bin';
const [warning, error] = ['HA_CONF_DATABASE', 'HA_CONF_DATABASE_UNFIT'];
const site = 'data/conf.d/site.conf';

/** `->` begins the target of a link. */
async function check(changes: Readonly<Record<string, string>>, asksAgents = false) {
  const base = await mkdtemp('/tmp/ha-pg-check-');
  onTestFinished(() => rm(base, {recursive: true}));
  await chmod(base, 0o755);
  const files = {
    'conf/cluster.conf': twoLinks,
    'conf/db.conf': `[DEFAULT]\nnodes = node1 node2\n[app#1]\ntype = postgresql
data = ${base}/data\nprograms = ${programs}\npassword_file = ${base}/password
${'conf/own.settings' in changes ? `settings_file = ${base}/conf/own.settings` : ''}\n`,
    'password': 'secret\n',
    'data/PG_VERSION': '15\n',
    'data/postgresql.conf': "port = 5432 # usual\ninclude_dir 'conf.d'\n",
    'data/pg_hba.conf': 'host all,replication all 10.0.0.0/24 scram-sha-256\n',
    [site]: '',
    ...changes,
  };
  for (const [name, text] of Object.entries(files)) {
    const path = `${base}/${name}`;
    await mkdir(dirname(path), {recursive: true});
    if (text.startsWith('->')) await symlink(`${base}/${text.slice(2)}`, path);
    else if (name === 'conf/own.settings') await writeFile(path, text, 'latin1');
    else await writeFile(path, text, {mode: name === 'password' ? 0o600 : 0o644});
  }
  if (asksAgents) {
    execFileSync('chown', ['postgres', `${base}/data`]);
    await chmod(`${base}/data`, 0o700);
  }
  const loaded = await loadConfig({directory: `${base}/conf`, nodeName: 'node1', asksAgents});
  return {...loaded, own: loaded.findings.filter(({code}) => code.startsWith(warning))};
}

test.each([
  [{[site]: '\nwal_level = minimal'}, error, 'site.conf:2: wal_level'],
  [{[site]: 'wal_level = minimal', 'data/postmaster.opts': '/run/ha-postgresql/'}, warning, 'wal_'],
  [{'data/postmaster.opts': 'postgres "-c" "work_mem=9MB"'}, warning, 'work_mem'],
  [{[site]: 'MAX_WAL_SENDERS 0'}, error, 'max_wal_senders'],
  [{[site]: 'max_wal_senders = 3'}, warning, 'max_wal_senders'],
  [{[site]: 'max_replication_slots = 0'}, error, 'max_replication_slots'],
  [{[site]: 'max_replication_slots = 1'}, warning, 'max_replication_slots'],
  [{[site]: "listen_addresses = 'localhost'"}, error, 'listen_addresses'],
  [{[site]: "fsync = 'off'"}, warning, 'fsync'],
  [{[site]: 'port = 5433'}, warning, '5433'],
  [{'data/postgresql.auto.conf': "recovery_target_xid = '7'"}, warning, 'auto.conf:1: recovery_'],
  [{'data/pg_hba.conf': 'host all all 10.0.0.0/24 md5'}, warning, 'pg_hba.conf'],
  [{'data/PG_VERSION': '14\n'}, error, '14'],
  [{'data/pg_tblspc/7': '->data/fast', 'data/fast/x': ''}, error, 'data/fast'],
  [{'data/pg_tblspc/7': '->fast'}, warning, '/fast'],
  [{'conf/own.settings': "# é\ncluster_name = '#é'"}, error, 'own.settings:2'],
  [{password: '\n'}, error, '/password'],
  [{password: '\ufeff\r\n'}, error, '/password'],
  [{password: 's\0e\0'}, error, '/password'],
])('%j is found', async (changes, code, place) => {
  const {own} = await check(changes);
  expect(own).toMatchObject([{code, file: 'db.conf', line: 3}]);
  expect(own[0]!.message).toContain(place);
});

test.each([
  {'conf/own.settings': "work_mem = '9MB' # l'été"},
  {password: '\ufeffGröße\r\n'},
  {[site]: 'wal_level = minimal', 'data/postgresql.auto.conf': "wal_level = 'replica'"},
  {[site]: "include '../postgresql.conf'\n# fsync = off"},
  {'data/pg_hba.conf': 'include_dir rules'},
  {'data/postmaster.opts': 'postgres "--config-file=own.conf"', 'data/own.conf': 'work_mem = 9MB'},
  {'data/pg_tblspc/7': '->data-fast', 'data-fast/x': ''},
])('%j passes', async (changes) => {
  expect((await check(changes)).own).toEqual([]);
});

test.skipIf(process.getuid?.() !== 0 || !existsSync(programs))(
  'the database user tries the directories, and PostgreSQL is asked whether the files load',
  async () => {
    // The directory above the data belongs to root here.
    const unwritable = {code: error, hint: expect.stringContaining('chown postgres') as string};
    expect((await check({}, true)).own).toMatchObject([unwritable]);
    const {own} = await check({[site]: '\nwork_men = 1'}, true);
    const message = expect.stringMatching(/work_men.*conf.* 2/) as string;
    expect(own).toMatchObject([unwritable, {message}]);
  },
);

test.each([
  [false, ['HA_CONF_DATABASE']],
  [true, []],
])('the enabled unit of Debian, with start.conf on manual: %s', async (isManual, codes) => {
  const {files} = await check({});
  const data = '/var/lib/postgresql/15/main';
  const texts = new Map(files.texts);
  texts.set('db.conf', texts.get('db.conf')!.replace(/^data = .*/m, `data = ${data}`));
  const unit = {load: 'loaded', file: 'enabled', type: '', remains: true, startMs: 1, stopMs: 1};
  const facts = {
    ...files.facts,
    databases: new Map(
      [...files.facts.databases!.values()].map((one) => [data, {...one, isManual}]),
    ),
    units: new Map([['postgresql.service', unit]]),
  };
  const found = parseConfig({...files, texts, facts}).findings.map(({code}) => code);
  expect(found.filter((code) => code.includes('_UNIT_') || code === warning)).toEqual(codes);
});
