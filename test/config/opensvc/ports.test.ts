/** Which ports of a container are published on the host. */

import {describe, expect, it} from 'vitest';
import {naming} from '../../naming.ts';
import {readService} from './read.ts';

const container = '[DEFAULT]\nnodes = node1 node2\n[container#0]\ntype = docker\nimage = a\n';
const joined = '[ip#0]\ntype = cni\nnetns = container#0\n';

describe('a port in "expose"', () => {
  it('is published only if it names a port of the host', () => {
    const {service, findings} = readService(`${container}${joined}expose = 5432/tcp 53/udp:5353\n`);
    expect(service?.resources[0]).toMatchObject({options: ['--publish=5353:53/udp']});
    expect(findings).toMatchObject([{line: 9, severity: 'note', hint: naming('5432/tcp:5432')}]);
  });
});

describe('a port in "run_args"', () => {
  it.each(['-p 80:80', '-p80:80', '-P', '--publish 80:80', '--publish=80:80', '--publish-all'])(
    'gets a warning if the container has no network: %s',
    (words) => {
      const {service, codes} = readService(`${container}run_args = ${words}\n`);
      expect(codes).toEqual(['3 HA_CONF_NO_NETWORK']);
      expect(service?.resources).toMatchObject([
        {options: ['--network=none', ...words.split(' ')]},
      ]);
    },
  );

  it.each([
    'run_args = -p 80:80\nnetns = bridge\n',
    'run_args = -p 80:80 --net=bridge\n',
    `run_args = -p 80:80\n${joined}`,
    'run_args = --privileged --pids-limit=9\n',
  ])('gets no warning if it can be reached, or is not there: %j', (lines) => {
    expect(readService(`${container}${lines}`).codes).toEqual([]);
  });
});
