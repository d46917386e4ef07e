/**
 * The options of ucarp, as Debian's own (1.5.2) lists them. What it does with them, and with which
 * words it calls our scripts, is in test/cluster/carp.test.ts.
 */

import {spawnSync} from 'node:child_process';
import {existsSync} from 'node:fs';
import {expect, it} from 'vitest';
import {createUcarp} from '../../src/drivers/ip/carp/ucarp.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {carpResource} from '../drivers/carp/resource.ts';

it.skipIf(!existsSync('/usr/sbin/ucarp'))('ucarp knows each option that it is given', () => {
  const {stdout, stderr} = spawnSync('ucarp', ['--help'], {encoding: 'utf8'});
  const known = [...`${stdout}${stderr}`.matchAll(/^--\w+=?/gm)].map(([option]) => option);
  const [line = ''] = createUcarp({node: nodeName('node1')}).describe(carpResource(), 'start');
  const given = line.split(' ').flatMap((word) => /^--\w+=?/.exec(word)?.[0] ?? []);
  expect(given.length).toBeGreaterThan(10);
  expect(given.filter((option) => !known.includes(option))).toEqual([]);
});
