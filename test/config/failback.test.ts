/** The keys that let a service return to a node that it prefers. */

import {describe, expect, it} from 'vitest';
import {accept, parse, twoLinks} from './support.ts';

const files = (keys: string): Record<string, string> => ({
  'cluster.conf': twoLinks,
  'web.conf': `[DEFAULT]\nnodes = node1 node2\n${keys}\n[app#1]\nscript = /bin/true\nstart = yes\n`,
});
const failbackOf = (keys: string) => accept(files(keys)).services[0]!.failback;
const auto = 'failback = auto\n';

describe('failback', () => {
  it('is off unless the file asks for it, and then waits for a minute', () => {
    expect(failbackOf('')).toBeUndefined();
    expect(failbackOf('failback = never\nfailback_delay = 5s')).toBeUndefined();
    expect(failbackOf(auto)).toEqual({delayMs: 60_000});
    expect(failbackOf(`${auto}failback_delay = 0`)).toEqual({delayMs: 0});
  });

  it('takes a window with exclusions', () => {
    const {window} = failbackOf(`${auto}failback_window = ["*", "! 08:00-18:00 mon-fri"]`)!;
    expect(window!.entries.map(({isExclusion}) => isExclusion)).toEqual([false, true]);
  });

  it('can be set for a service of OpenHA', () => {
    const [service] = accept({
      'cluster.conf': `${twoLinks}[service#web]\n${auto}`,
      'services': 'web /etc/init.d/web node1 node2 /bin/true\n',
    }).services;
    expect(service!.failback).toEqual({delayMs: 60_000});
  });

  it('leaves the checksum alone, so that an older node still agrees', () => {
    expect(accept(files(auto)).digest).toBe(accept(files('')).digest);
  });

  it.each([
    [`${auto}placement = score`, 'HA_CONF_BAD_VALUE', 3],
    [`${auto}placement = load avg`, 'HA_CONF_BAD_VALUE', 3],
    [`${auto}failback_window = 02:00`, 'HA_CONF_BAD_VALUE', 4],
    [`${auto}failback_window = @10`, 'HA_CONF_BAD_VALUE', 4],
    [`${auto}failback_window = 0 2 * * *`, 'HA_CONF_BAD_VALUE', 4],
    [`${auto}failback_window = ! 08:00-18:00`, 'HA_CONF_BAD_VALUE', 4],
    [`${auto}orchestrate = no`, 'HA_CONF_NOT_USED', 3],
    ['failback_delay = 5s', 'HA_CONF_NOT_USED', 3],
  ])('reports %j', (keys, code, line) => {
    const found = parse(files(keys)).findings.filter(({message}) => message.includes('failback'));
    expect(found).toMatchObject([{code, line}]);
  });
});
