/**
 * A daemon of the present code is started on the state directory that a killed one of a release
 * left behind: it knows what that one knew. Its links lead over loopback, all else is as it was.
 */

import {chmodSync, cpSync, readdirSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {afterEach, describe, expect, test} from 'vitest';
import {Site, type TestDaemon} from '../daemon/harness.ts';
import {eventually} from '../eventually.ts';

const stored = fileURLToPath(new URL('stored', import.meta.url));
let site: Site;

/** What the daemon that was killed knew, and the next one found. */
const expected: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '0.1': {
    db: 'START_FAILED found-stopped epoch 2',
    job: 'STOPPED found-stopped epoch 1',
    mail: 'FROZEN_START adopted epoch 1',
    web: 'STARTED adopted epoch 4',
  },
  '0.2': {
    db: 'START_FAILED found-stopped epoch 2',
    files: 'STOPPED found-stopped epoch 1',
    job: 'STOPPED found-stopped epoch 1',
    mail: 'FROZEN_START adopted epoch 1',
    web: 'STARTED adopted epoch 7',
  },
  '0.3': {
    cache: 'STOPPED found-stopped epoch 3',
    db: 'START_FAILED found-stopped epoch 2',
    files: 'STOPPED found-stopped epoch 1',
    job: 'STOPPED found-stopped epoch 1',
    mail: 'FROZEN_START adopted epoch 1',
    news: 'FROZEN_STOP found-stopped epoch 1',
    web: 'STARTED adopted epoch 7',
  },
  '0.4': {
    cache: 'STOPPED found-stopped epoch 3',
    db: 'START_FAILED found-stopped epoch 2',
    files: 'STOPPED found-stopped epoch 1',
    job: 'STOPPED found-stopped epoch 1',
    ledger: 'STOPPED found-stopped epoch 1',
    mail: 'FROZEN_START adopted epoch 1',
    news: 'FROZEN_STOP found-stopped epoch 1',
    web: 'STARTED adopted epoch 14',
  },
  '0.5': {
    cache: 'STOPPED found-stopped epoch 3',
    db: 'START_FAILED found-stopped epoch 2',
    files: 'STOPPED found-stopped epoch 1',
    job: 'STOPPED found-stopped epoch 1',
    ledger: 'STOPPED found-stopped epoch 1',
    mail: 'FROZEN_START adopted epoch 1',
    news: 'FROZEN_STOP found-stopped epoch 1',
    web: 'STARTED adopted epoch 14',
  },
  '0.6': {
    cache: 'STOPPED found-stopped epoch 3',
    db: 'START_FAILED found-stopped epoch 2',
    files: 'STOPPED found-stopped epoch 1',
    job: 'STOPPED found-stopped epoch 1',
    ledger: 'STOPPED found-stopped epoch 1',
    mail: 'FROZEN_START adopted epoch 1',
    news: 'FROZEN_STOP found-stopped epoch 1',
    web: 'STARTED adopted epoch 14',
  },
};

afterEach(() => site.remove());

/** The files of the release; what the services touch lies in the folder of the test. */
async function siteOf(release: string): Promise<Site> {
  site = await Site.create();
  const folder = join(stored, release);
  site.writeCluster('', 'test');
  const cluster = readFileSync(join(site.conf, 'cluster.conf'), 'utf8');
  site.writeConf('cluster.conf', cluster.split('[service#web]')[0]!);
  site.writeServices([]);
  const script = join(site.path, 'web.sh');
  writeFileSync(script, `#!/bin/sh\n[ "$1" != status ] || exec test -e ${site.path}/web\n`);
  chmodSync(script, 0o755);
  for (const name of readdirSync(join(folder, 'conf'))) {
    if (name === 'cluster.conf' || name === 'secrets') continue;
    const text = readFileSync(join(folder, 'conf', name), 'utf8');
    const own = text.replaceAll('/run/', `${site.path}/`).replaceAll(/\S+\/web\.sh/g, script);
    site.writeConf(name, own);
  }
  cpSync(join(folder, 'node1/state'), join(site.path, 'node1.state'), {recursive: true});
  return site;
}

async function seen(daemon: TestDaemon): Promise<Readonly<Record<string, unknown>>> {
  const {services} = await daemon.view();
  return Object.fromEntries(
    services.map(({name, epoch, instances}) => {
      const own = instances.find(({local}) => local !== null)!;
      return [name, `${own.state} ${own.local!.cause.reason} epoch ${epoch}`];
    }),
  );
}

describe.each(readdirSync(stored))('the state of a daemon of %s', (release) => {
  test('is known to the one that follows it', async () => {
    await siteOf(release);
    // These go on while the daemon is away.
    for (const name of ['web', 'mail']) writeFileSync(join(site.path, name), '');
    const daemon = await site.daemon('node1').up();
    await daemon.reaches('web', 'STARTED');
    await daemon.reaches('mail', 'FROZEN_START');
    await daemon.reaches('job', 'STOPPED');
    await eventually(async () => expect(await seen(daemon)).toEqual(expected[release]));
    const view = await daemon.view();
    expect(view.alarms.map(({code}) => code)).not.toContain('PERSIST_FAILED');
    const mail = view.services.find(({name}) => name === 'mail')!;
    expect(mail.instances[0]!.local!.freeze).toMatchObject({by: 'root', why: 'new disk'});
    const records = await daemon.records();
    expect(records[0]!.seq).toBe(1);
    expect(records.at(-1)!.incarnation).toBeGreaterThan(records[0]!.incarnation);
  });
});
