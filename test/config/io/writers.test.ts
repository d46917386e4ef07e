/** Every file that is read and acted on, with each way in which somebody else can change it. */

import {chmod, mkdtemp, rm, writeFile} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {configCodes} from '../../../src/config/findings/codes.ts';
import {decidingKinds, otherFiles} from '../../../src/config/check/deciding-files.ts';
import {loadConfig} from '../../../src/config/io/read-directory.ts';
import {expectTable} from '../../docs/made.ts';
import {keyTables} from '../key-tables.ts';
import {withDisk} from '../support.ts';
import {layFiles, namedByKeys, pathOf, readNames, ways} from './read-files.ts';

const isRoot = process.getuid?.() === 0;
let site: {readonly base: string; readonly conf: string};

beforeAll(async () => {
  const base = await mkdtemp(join(tmpdir(), 'ha-writers-'));
  site = {base, conf: `${base}/site/conf`};
  await layFiles(site, withDisk);
  await writeFile(`${site.conf}/secret.key`, 'x', {mode: 0o700});
});

afterAll(() => rm(site.base, {recursive: true, force: true}));

/** Findings about writers alone. */
async function told(): Promise<readonly object[]> {
  const {findings} = await loadConfig({directory: site.conf, nodeName: 'node1'});
  return findings
    .filter(({code}) => code.endsWith('_WRITABLE'))
    .map(({code, severity, message, hint}) => ({code, severity, text: `${message} ${hint}`}));
}

test('nothing is said where only root and we can write, below a sticky folder', async () => {
  expect(await told()).toEqual([]);
});

test.runIf(isRoot)('the group of root may write', async () => {
  const paths = readNames.map(([name]) => pathOf(name, site));
  for (const path of paths) await chmod(path, 0o770);
  expect(await told()).toEqual([]);
  for (const path of paths) await chmod(path, 0o700);
});

describe.each(readNames)('one finding, where this can be changed by others: %s', (name, kind) => {
  test.each(ways.filter(({needsRoot}) => isRoot || !needsRoot))('it $title', async (way) => {
    const path = pathOf(name, site);
    const undo = await way.open(path);
    const at = way.at(path);
    const said = await told();
    await undo();
    // An open folder is told of where it is met first.
    const {code} = decidingKinds[at === site.conf ? 'directory' : kind];
    const who = way.who.replaceAll(/[()]/g, String.raw`\$&`);
    const text = expect.stringMatching(`${who}.* Run "${way.command} ${at}"`) as string;
    expect(said).toEqual([{code, severity: configCodes[code].severity, text}]);
  });
});

test('a folder that is read whole is not saved by being sticky', async () => {
  await chmod(site.conf, 0o1777);
  expect(await told()).toMatchObject([{code: 'HA_CONF_DIRECTORY_WRITABLE'}]);
  await chmod(site.conf, 0o700);
});

/** Keys with a path that nothing is read from to act on. */
const notRead: Readonly<Record<string, string>> = {
  device: 'a device',
  dev: 'a device',
  devs: 'devices',
  file: 'an image of a disk',
  mnt: 'a folder of the service',
  path: 'a folder of the service',
  src: 'data',
  dst: 'data',
  data: 'data',
  programs: 'a folder, whose programs are judged as scripts are',
  config_file: 'read by PostgreSQL, as the user to whom it belongs',
  dstfs: 'data',
  cwd: 'where a program begins',
  container_data_dir: 'containers, which LXC gives to the users that are root inside',
  prefix: 'a name in etcd',
  access_log: 'written',
  error_log: 'written',
};

test('each key that names a file is judged, or says why not', () => {
  const paths = Object.entries(keyTables).flatMap(([heading, keys]) =>
    Object.entries(keys)
      .filter(([, {type}]) => type === 'path' || type === 'paths')
      .map(([key]) => `${heading} ${key}`),
  );
  const open = paths.filter((name) => !Object.hasOwn(notRead, name.split(' ').at(-1)!));
  // Those of the proxy are judged by `ha proxy`: test/arrays/io/proxy.test.ts.
  const ofProxy = ['`[proxy]` certificate', '`[proxy]` key'];
  expect(open.toSorted()).toEqual([...Object.keys(namedByKeys), ...ofProxy].toSorted());
});

test('the manual has this table', () => {
  const deciding = Object.values(decidingKinds).map(({files, code}) => {
    const {severity} = configCodes[code];
    return [files, severity === 'error' ? 'an error' : 'a warning', `\`${code}\``];
  });
  const others = Object.values(otherFiles).map(({files, code}) => {
    return [files, 'an error', code === null ? '-' : `\`${code}\``];
  });
  const head = '| files | finding if another user can write to them | code |';
  expectTable('docs/configuration.md', head, [...deciding, ...others]);
});
