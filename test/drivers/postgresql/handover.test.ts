/** What an adoption keeps, announces and drops. The files are real, but no server runs. */

import {mkdir, mkdtemp, rm, writeFile} from 'node:fs/promises';
import {dirname} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {localFiles} from '../../../src/base/host/local-files.ts';
import {
  adoptionChanges,
  layoutText,
  originOf,
} from '../../../src/drivers/app/postgresql/config/origin.ts';
import {
  changeText,
  formerCommandLine,
} from '../../../src/drivers/app/postgresql/config/former-start.ts';
import {
  dataDirectoryIn,
  managerCommand,
  memberNameIn,
  memberSlots,
} from '../../../src/drivers/app/postgresql/rules/former-manager.ts';

const opts = (...words: string[]): string => `/bin/postgres "${words.join('" "')}"\n`;
const byPatroni = opts(
  '-D',
  '@/data',
  '--config-file=@/data/postgresql.conf',
  '--port=5432',
  '--max_connections=150',
);

interface Given {
  readonly files?: Readonly<Record<string, string>>;
  readonly isConfigFileSet?: true;
  readonly settings?: string;
  readonly running?: readonly (readonly [string, string])[];
}

/** Patroni's data next to the package's files in `etc`. `@` stands for their common directory. */
async function adopt({files, settings, running, ...keys}: Given) {
  const base = await mkdtemp('/tmp/ha-pg-handover-');
  onTestFinished(() => rm(base, {recursive: true}));
  const all = {
    'etc/postgresql.conf': 'max_connections = 100\n',
    'data/postgresql.conf': "max_connections = '150'\narchive_mode = 'on'\n",
    'data/postmaster.opts': byPatroni,
    ...files,
  };
  for (const [name, text] of Object.entries(all)) {
    await mkdir(dirname(`${base}/${name}`), {recursive: true});
    await writeFile(`${base}/${name}`, text.replaceAll('@', base));
  }
  const paths = {
    data: `${base}/data`,
    configFile: `${base}/etc/postgresql.conf`,
    programs: '/bin',
    passwordFile: '/none',
    user: 'postgres',
    ...keys,
  };
  const origin = await originOf(localFiles, paths);
  const changes = await adoptionChanges(localFiles, paths, origin, {
    managed: settings,
    running: new Map(running),
  });
  return {
    file: (origin.layout ?? paths).configFile.slice(base.length + 1),
    refused: changes.filter(({isAccepted}) => !isAccepted).map(({name}) => name),
    accepted: changes.filter(({isAccepted}) => isAccepted).map(({name}) => name),
  };
}

const [inData, inEtc] = ['data/postgresql.conf', 'etc/postgresql.conf'];
const startedWith = (...words: string[]) => ({'data/postmaster.opts': opts(...words)});
const altered = {'data/postgresql.auto.conf': "max_connections = '300'"};
const recorded = {'data/ha-layout': layoutText('/d', {configFile: '/d/postgresql.conf'})};
const byHa = startedWith('-c', 'config_file=/run/ha-postgresql/5432/postgresql.conf');

test.each<[string, Given, string, string[]]>([
  ["Patroni's files", {}, inData, []],
  ['a plain pg_ctl start', {files: startedWith('-D', 'data')}, inData, []],
  [
    "the package's start",
    {files: startedWith('-D', '@/data', '-c', `config_file=@/${inEtc}`)},
    inEtc,
    [],
  ],
  [
    'a configuration directory',
    {files: {...startedWith('-D', '@/own'), 'own/postgresql.conf': "data_directory = '@/data'"}},
    'own/postgresql.conf',
    [],
  ],
  [
    'options that no file has',
    {files: startedWith('-cwork_mem=9MB', '-N', '150', '-F')},
    inData,
    ['fsync', 'work_mem'],
  ],
  [
    'another spelling',
    {
      files: {
        ...startedWith('--work-mem=1GB', '-c', 'jit=true'),
        [inData]: 'work_mem 1024MB\njit = on',
      },
    },
    inData,
    [],
  ],
  [
    'an ALTER SYSTEM that the command line has overridden',
    {files: altered},
    inData,
    ['max_connections'],
  ],
  [
    'an edit that waits for a restart',
    {running: [['archive_mode', 'off']]},
    inData,
    ['archive_mode'],
  ],
  [
    'a config_file with other settings',
    {isConfigFileSet: true},
    inEtc,
    ['archive_mode', 'hba_file', 'ident_file', 'max_connections'],
  ],
  [
    'a file that is gone',
    {files: startedWith('--config-file=@/gone.conf')},
    inEtc,
    ['config_file'],
  ],
  ['data that was copied from elsewhere', {files: startedWith('-D', '@/old', '-F')}, inEtc, []],
  ['a start by pg_upgrade', {files: startedWith('-D', '@/data', '-b', '-F')}, inEtc, []],
  ['data that ha has started', {files: byHa}, inEtc, []],
  ['managed data that was started by hand', {files: {'data/ha-slots': '', ...altered}}, inEtc, []],
  ['data that ha has adopted', {files: {...byHa, ...recorded}}, inData, []],
  ['a clone of adopted data', {files: {'data/postmaster.opts': '', ...recorded}}, inData, []],
  [
    'a config_file that is set later',
    {files: {...byHa, ...recorded}, isConfigFileSet: true},
    inEtc,
    [],
  ],
])('the files and the refused changes for %s', async (_, given, file, refused) => {
  expect(await adopt(given)).toEqual({file, refused, accepted: []});
});

test('settings_file accepts a change only if it names the new value', async () => {
  const [name, settings] = ['max_connections', 'max_connections = 300'];
  expect(await adopt({files: altered, settings})).toMatchObject({refused: [], accepted: [name]});
  const other = await adopt({files: altered, settings: 'max_connections = 150'});
  expect(other).toMatchObject({refused: [name], accepted: []});
});

test('a value that may contain a secret is not shown', () => {
  const command = 'push --key hunter2 %p';
  const {settings} = formerCommandLine(opts('-c', `archive_command=${command}`))!;
  expect(settings.get('archive_command')).toBe(command);
  const change = {name: 'archive_command', after: null, file: null, isAccepted: false};
  expect(changeText({...change, before: command})).toBe('archive_command');
  expect(changeText({...change, before: 'true'})).toContain('true');
});

test.each([
  ['/usr/bin/python3 /usr/bin/patroni /etc/patroni/config.yml', 'patroni'],
  ['/opt/venv/bin/python3.11 -u -m patroni', 'patroni'],
  ['/usr/lib/postgresql/15/bin/repmgrd -f /etc/repmgr.conf', 'repmgrd'],
  ['/usr/bin/python3 /usr/bin/patronictl list', undefined],
  ['journalctl -fu patroni', undefined],
  ['less /var/log/patroni', undefined],
])('the manager in %s', (line, name) => {
  expect(managerCommand(line)?.name).toBe(name);
});

test("a manager's environment overrides its file", () => {
  const file = "name: one\npostgresql:\n  # data_dir: /old\n  data_dir: '/srv/db' # main\n";
  expect([dataDirectoryIn([file]), memberNameIn([file])]).toEqual(['/srv/db', 'one']);
  const texts = ['PATRONI_NAME=two', 'PATRONI_POSTGRESQL_DATA_DIR=/srv/other', file];
  expect([dataDirectoryIn(texts), memberNameIn(texts)]).toEqual(['/srv/other', 'two']);
  expect(dataDirectoryIn(['scope: db'])).toBeNull();
});

test('only the slots of members are dropped', () => {
  const dynamic = JSON.stringify({slots: {barman: {}}, ignore_slots: [{name: 'backup'}]});
  const members = ['DB-1.example', 'db+2', 'backup', 'ha_node1', ''];
  expect(memberSlots(members, dynamic)).toEqual(['db_1_example', 'dbu00432']);
});
