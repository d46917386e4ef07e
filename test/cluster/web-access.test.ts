/** What another machine gets from an HTTP port that has only an address configured. */

import {writeFileSync} from 'node:fs';
import {expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {pairTest} from './kit/pair.ts';

const options = {disk: 'none', sections: ['[web]', 'listen = *:7780', 'orders = yes']} as const;
const port = '10.50.0.2:7780';

pairTest('only health checks and metrics need neither a token nor TLS', options, async (pair) => {
  const statusOf = async (from: string, url: string, ...more: string[]): Promise<string> => {
    const line = 'curl -s -m 20 --noproxy * -o /dev/null -w %{http_code}%{redirect_url}';
    return (await pair.node(from).exec([...line.split(' '), ...more, url])).stdout;
  };
  await pair.start('node1', 'node2');
  await pair.untilRuns('node1', 'node2');
  await waitFor('the port', async () => (await statusOf('node1', `http://${port}/node`)) === '200');
  const {stdout: authority} = await pair.ha('node1', 'web', 'certificate');
  writeFileSync(pair.node('node1').path('/run/ca.pem'), authority);
  const added = await pair.ha('node1', 'web', 'token', 'add', 'alice', '--role', 'operate');
  const token = ['-H', `Authorization: Bearer ${added.stdout.trim()}`];
  const plain = (path: string, ...more: string[]) =>
    statusOf('node1', `http://${port}${path}`, ...more);
  const secure = (path: string, ...more: string[]) =>
    statusOf('node1', `https://${port}${path}`, '--cacert', '/run/ca.pem', ...more);

  expect([await plain('/metrics'), await secure('/metrics')]).toEqual(['200', '200']);
  expect(await plain('/')).toBe(`307https://${port}/`);
  for (const path of ['/v1/status', '/v1/events', '/v1/services/web/explain']) {
    expect([await plain(path), await plain(path, ...token)]).toEqual(['403', '403']);
    expect([await secure(path), await secure(path, ...token)]).toEqual(['401', '200']);
  }
  const order = [...token, '-H', 'Content-Type: application/json', '-d', '{}'];
  expect(await plain('/v1/services/web/freeze', ...order)).toBe('403');
  expect(await secure('/v1/services/web/freeze', ...order)).toBe('200');

  const local = 'http://127.0.0.1:7780/v1/status';
  expect(await statusOf('node2', local)).toBe('200');
  expect(await statusOf('node2', local, '-H', 'X-Forwarded-For: 192.0.2.1')).toBe('401');
});
