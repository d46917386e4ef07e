/** Which start may go by the files that were accepted last, and what it makes of them. */

import {
  chmodSync,
  existsSync,
  mkdirSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest';
import {
  acceptedFileName,
  acceptedOf,
  keepAccepted,
} from '../../../src/daemon/files/accepted-files.ts';
import {formerLines, useFormer} from '../../../src/daemon/files/former-files.ts';
import type {DaemonOptions} from '../../../src/daemon/process/options.ts';
import {isRefusal, readConf, type RefusedConf} from '../../../src/daemon/files/read-conf.ts';
import {Site} from '../harness.ts';
import {naming} from '../../naming.ts';

vi.mock('../../../src/daemon/files/reader.ts', () => import('./reader-here.ts'));

let site: Site;
let options: DaemonOptions;
const acceptedAt = '2026-12-22T04:10:00.000Z';
const dayMs = 86_400_000;

beforeEach(async () => {
  site = await Site.create();
  const state = join(site.path, 'state');
  mkdirSync(state, {mode: 0o700});
  options = {conf: site.conf, state, run: '', nodeName: 'node1', logLevel: 'info'};
  await accept();
});
afterEach(() => site.remove());

async function accept(): Promise<void> {
  const conf = await readConf(options);
  if (!conf.ok) throw new Error(conf.error.lines[0]);
  const {config, files, keys} = conf.value;
  const names = {cluster: config.name, node: options.nodeName, acceptedAt, keys};
  await keepAccepted(options.state, acceptedOf(files, names));
}

async function refusal(): Promise<RefusedConf> {
  const conf = await readConf(options);
  if (conf.ok || !isRefusal(conf.error)) throw new Error('the files were not refused');
  return conf.error;
}

/** What a start does now: services that it may start by itself, or the last line that it says. */
async function start(wallMs = Date.now()): Promise<unknown> {
  const used = await useFormer(options, await refusal(), wallMs);
  if (!used.ok) return used.error.lines.at(-1);
  const {config, former, keys} = used.value;
  expect(keys).toHaveLength(1);
  const able = config.services.filter(({orchestrate}) => orchestrate === 'ha');
  return {differs: former!.differs, starts: able.map(({name}) => name).join(' ')};
}

const typo = (): void => site.writeCluster('[hb#2]\ntype = pigeon');
const same = {differs: false, starts: 'web'};
const other = {differs: true, starts: 'web'};

describe('a start goes by the files that were accepted last', () => {
  test.each([
    ['there is an error in a file', typo, other],
    ['others can write to one', () => chmodSync(join(site.conf, 'services'), 0o666), same],
    ['others can write to the directory', () => chmodSync(site.conf, 0o777), same],
    ['the key is damaged', () => site.writeConf('secret.key', '1 0f1e\n'), same],
    ['others can read the key', () => chmodSync(join(site.conf, 'secret.key'), 0o644), same],
    ['the directory is empty', () => emptied(), other],
    ['the directory is not there', () => rmSync(site.conf, {recursive: true}), other],
    [
      'a script can be changed by others, which is refused when it is called',
      () => chmodSync(join(site.path, 'web.sh'), 0o777),
      same,
    ],
  ])('where %s', async (_name, breaks, expected) => {
    breaks();
    expect(await start()).toEqual(expected);
  });

  test('where the heartbeat disk is away and has no size', async () => {
    const disk = join(site.path, 'disk');
    writeFileSync(disk, Buffer.alloc(1 << 20));
    site.writeCluster(`[hb#2]\ntype = disk\ndev = ${disk}`);
    await accept();
    truncateSync(disk);
    expect(await start()).toEqual(same);
  });

  test('and says why, where, and what to type', async () => {
    typo();
    const used = await useFormer(options, await refusal(), Date.now());
    const lines = used.ok ? formerLines(used.value.former!) : [];
    expect(lines[0]).toContain('accepted on 2026-12-22 04:10 UTC');
    expect(lines[1]).toMatch(/^cluster\.conf:\d+: error: .*HA_CONF/);
    expect(lines.at(-1)).toContain('ha daemon reload');
  });
});

function emptied(): void {
  rmSync(site.conf, {recursive: true});
  mkdirSync(site.conf, {mode: 0o700});
}

describe('a service whose line or file was taken away', () => {
  test('is not started again by the former files', async () => {
    site.writeServices(['mail']);
    typo();
    expect(await start()).toEqual({differs: true, starts: ''});
  });

  test('is, where somebody else may have taken it away', async () => {
    site.writeServices(['mail']);
    chmodSync(join(site.conf, 'services'), 0o666);
    expect(await start()).toEqual(other);
  });
});

describe('a start is refused as ever', () => {
  beforeEach(typo);

  test('where nothing was kept, as after a first install or by the first version', async () => {
    rmSync(join(options.state, acceptedFileName));
    const refused = await refusal();
    expect(await useFormer(options, refused, Date.now())).toEqual({ok: false, error: refused});
  });

  test('on a node of another name', async () => {
    options = {...options, nodeName: 'node2'};
    expect(await start()).toEqual(naming(/node, node1$/));
  });

  test('where the files name another cluster, unless others may have written that', async () => {
    site.writeCluster('[hb#2]\ntype = pigeon', 'green');
    expect(await start()).toEqual(naming('cluster blue', 'cluster.conf', /green$/));
    chmodSync(join(site.conf, 'cluster.conf'), 0o666);
    expect(await start()).toEqual(other);
  });

  test('where no daemon went by them for more than a week, until a person says so', async () => {
    const path = join(options.state, acceptedFileName);
    expect(await start(Date.now() + 6 * dayMs)).toEqual(other);
    expect(await start(Date.now() + 8 * dayMs)).toContain(`touch ${path}`);
    utimesSync(path, new Date(), new Date(Date.now() + 8 * dayMs));
    expect(await start(Date.now() + 8 * dayMs)).toEqual(other);
  });

  test('where they are damaged', async () => {
    const path = join(options.state, acceptedFileName);
    expect(existsSync(path)).toBe(true);
    chmodSync(path, 0o600);
    truncateSync(path, 200);
    expect(await start()).toContain('checksum');
  });
});
