/** As many services as a cluster may have: a daemon, and the commands that an operator types. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {lineBytesMax} from '../../src/operator/control/types.ts';
import {servicesMax} from '../../src/base/common/limits.ts';
import {Place} from '../cli/cli.ts';
import type {Outcome} from '../cli/cli.ts';
import {Site, type TestDaemon} from './harness.ts';

let site: Site;
let node1: TestDaemon;

const resources = 6;

beforeEach(async () => {
  site = await Site.create();
  // The status names it: with a short one there would have to be more, each of which takes time.
  const folder = join(site.path, 'a'.repeat(200));
  mkdirSync(folder);
  const script = join(folder, 'app');
  writeFileSync(script, '#!/bin/sh\nexit 0\n', {mode: 0o755});
  const parts = Array.from({length: resources}, (_, at) => [
    `[app#${at + 1}]`,
    `script = ${script}`,
    'start = yes',
    'stop = yes',
    'check = no',
  ]);
  const text = ['[DEFAULT]', 'nodes = node1 node2', 'orchestrate = no', ...parts.flat(), ''];
  // The site has one of its own.
  for (let at = 1; at < servicesMax; at += 1) site.writeConf(`app${at}.conf`, text.join('\n'));
  node1 = await site.daemon('node1').up();
}, 120_000);
afterEach(() => site.remove());

test('1,024 services are seen and given orders', async () => {
  const place = new Place();
  const {conf, state, run} = node1.place;
  const env = {HA_CONF: conf, HA_STATE: state, HA_RUN: run};
  const ha = (...line: string[]): Promise<Outcome> => place.ha(line, {env});

  // Else this would show nothing.
  expect(JSON.stringify(await node1.view()).length).toBeGreaterThan(lineBytesMax);
  const {stdout: json} = await ha('status', '--json');
  const {services} = JSON.parse(json) as {readonly services: object};
  expect(Object.keys(services)).toHaveLength(servicesMax);

  expect(await ha('status')).toMatchObject({exit: 0, stderr: ''});
  expect((await ha('metrics')).stdout).toContain('ha_up 1');
  expect((await ha('completion', 'services')).stdout.trim().split('\n')).toHaveLength(servicesMax);
  expect((await ha('freeze', 'app7', '--node', 'node1')).stdout).toContain('app7 is frozen');
  expect((await ha('status', 'app7')).stdout).toContain('ha unfreeze app7');
  expect((await ha('unfreeze', 'app7', '--node', 'node1')).exit).toBe(0);
  expect((await ha('stop', 'app1023', '--node', 'node1')).stdout).toContain('is stopped');
}, 120_000);
