/** A witness whose etcd has reached its quota, against a real etcd. */

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, it, onTestFinished} from 'vitest';
import {EtcdSession} from '../../src/arbitration/io/etcd-session.ts';
import {newAuthority} from '../../src/witness/io/certificates.ts';
import {WitnessStore} from '../../src/witness/io/store.ts';
import {untilTrue} from '../arbitration/io/etcd-client.ts';
import {hasEtcd, startEtcd} from '../arbitration/io/members.ts';

const password = 'the same for all';
const red = {name: 'red', pass: 'red.1', password, sinceMs: 0};

it.skipIf(!hasEtcd)(
  'a full witness takes writes again once the cause is removed',
  {timeout: 120_000},
  async () => {
    const extra = ['--quota-backend-bytes', '1000000', '--bcrypt-cost', '4'];
    const {members, close} = await startEtcd({count: 1, extra});
    const {url} = members[0]!;
    const folder = mkdtempSync(join(tmpdir(), 'understudy-witness-'));
    const path = join(folder, 'password');
    writeFileSync(path, `${password}\n`, {mode: 0o600});
    const store = new WitnessStore(password, url);
    const files = {ca: null, cert: null, key: null, user: 'red', password: path};
    const session = new EtcdSession(files, () => performance.now());
    onTestFinished(async () => {
      for (const one of [store, session]) one.close();
      await close();
      rmSync(folder, {recursive: true});
    });
    const record = {
      version: 1,
      address: '192.0.2.1',
      password,
      authority: newAuthority(0),
      ended: [],
    } as const;
    expect(await store.settle({...record, clusters: [red]}, [])).toBeNull();
    expect(await store.isFull()).toBe(false);

    const value = Buffer.alloc(400_000).toString('base64');
    let count = 0;
    await untilTrue(async () => {
      count += 1;
      const body = {key: Buffer.from(`/red/${count}`).toString('base64'), value};
      await session.ask(url, {path: '/v3/kv/put', body}, 30_000);
      return store.isFull();
    });
    expect(await store.keyCount('red')).toBeGreaterThan(0);

    expect(await store.settle({...record, clusters: []}, [])).toBeNull();
    expect(await store.isFull()).toBe(true);
    expect(await store.reclaim()).toBeNull();
    expect((await store.status())?.bytes).toBeLessThan(200_000);
  },
);
