/** An interface that exists only while its service runs is not reported as missing. */

import {expect, test} from 'vitest';
import {parse, webService, withDisk} from './support.ts';

test.each([
  ['blocking_pre_start', false],
  ['pre_start', false],
  ['post_start', true],
  ['pre_stop', true],
])('with %s, a missing interface is reported: %s', (key, isReported) => {
  const address = `[ip#1]\nipname = 192.0.2.9\nipdev = vmac0\n${key} = /bin/true\n`;
  const texts = {'cluster.conf': withDisk, 'web.conf': `${webService}${address}`};
  const {findings} = parse(texts, {interfaces: ['eth0']});
  expect(findings.some(({code}) => code === 'HA_CONF_IPDEV_MISSING')).toBe(isReported);
});
