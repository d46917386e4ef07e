/** The package for ARM on Debian's kernel for that processor, in a pair with an ordinary node. */

import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, afterEach, beforeAll, expect, test} from 'vitest';
import {buildKind} from '../packages/build.ts';
import {version} from '../packages/version.ts';
import {MixedPair} from './harness/mixed-pair.ts';
import type {System} from './harness/system.ts';

const system: System = {name: 'arm', architecture: 'arm64', packages: [], boot: []};

let folder: string;
let pair: MixedPair;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ha-arm-'));
  await buildKind(folder, {kind: 'arm64', version});
  pair = await MixedPair.boot(system, folder);
}, 3_600_000);
afterEach(async ({task}) => {
  if (task.result?.state === 'fail') console.log(await pair.journal());
});
afterAll(async () => {
  await rm(folder, {recursive: true, force: true});
  await pair.close();
});

test('a node with ARM takes a service over when the lease of a dead node has expired', async () => {
  const {node1, node2} = pair;
  expect(await node2.sh('uname -m')).toBe('aarch64');
  // The packages of this system were only unpacked, so dpkg does not know of them.
  await node2.sh(`dpkg --force-depends --install understudy_${version}_arm64.deb`);
  await pair.start('node1');
  await pair.untilState('node2', 'STOPPED');
  expect(await pair.serviceOnNode2()).toEqual({hasAddress: false, program: 'none'});

  await node1.powerOff();
  await pair.untilState('node2', 'STARTED');
  expect(await pair.serviceOnNode2()).toEqual({hasAddress: true, program: 'running'});
});

test('its guard can freeze, and takes the service out when its own lease ends', async () => {
  expect(await pair.guardWarningsOnNode2()).toEqual(['HA_CONF_GUARD_NO_RESET']);
  await pair.cutOffNode2();
  await pair.untilGuardHasActedOnNode2();
});
