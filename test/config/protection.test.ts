import {describe, expect, it, vi} from 'vitest';
import {lostProtection} from '../../src/config/times/protection.ts';
import {accept, twoLinks, webService, withDisk} from './support.ts';

const fence = (node: string): string =>
  `[fence#${node}]\ncommand = /opt/pdu off\nstatus = /opt/pdu status\n`;
const watchdog = '[watchdog]\nmode = required\n';
const cluster = `${withDisk}${fence('node1')}${fence('node2')}${watchdog}`;
const service = webService.replace('\n', '\nclass = data\n');
const whole = {'cluster.conf': cluster, 'web.conf': service};
const disk = withDisk.slice(twoLinks.length);
const secondLink = twoLinks.slice(twoLinks.indexOf('[hb#2]'));

function edited(from: string, to: string): ReturnType<typeof accept> {
  expect(cluster + service).toContain(from);
  return accept({'cluster.conf': cluster.replace(from, to), 'web.conf': service.replace(from, to)});
}

describe('a change', () => {
  it.each([
    ['class = data', 'class = exclusive', 'from data to exclusive'],
    [fence('node2'), '', 'no fencing'],
    ['status = /opt/pdu status', 'verify = exit', 'not verified'],
    ['mode = required', 'mode = off', 'no watchdog'],
    ['mode = required', 'mode = automatic', 'without its watchdog'],
    [disk, '', 'no lease'],
    [secondLink, '', 'no second network link'],
    ['name = blue', 'name = blue\ntakeover = manual', 'no node takes over'],
    ['name = blue', 'name = blue\nguard_reset = no', 'may not reset node2'],
    ['name = blue', 'name = blue\nstop_failed = latch', 'failed stop'],
    ['data\nnodes = node1 node2', 'data\nnodes = node1', 'no node takes over'],
    ['class = data', 'class = data\norchestrate = no', 'no node takes over'],
    ['class = data', 'class = data\nmonitor = 0', 'nothing checks it'],
    ['check = yes', '', 'app#1 has no check'],
    ['check = yes', 'check = yes\noptional = yes', 'cause a failover'],
    ['check = yes', 'check = yes\nleftovers = keep', 'cannot stop app#1'],
  ])('of %j to %j is a loss, and its reverse is none', async (from, to, loss) => {
    const [before, after] = [accept(whole), edited(from, to)];
    expect((await lostProtection(before, after)).join('\n')).toContain(loss);
    expect(await lostProtection(after, before)).toEqual([]);
  });

  it.each([
    ['/dev/shared', '/dev/other'],
    ['name = blue', 'name = blue\ndead = 9s'],
    ['data\nnodes = node1 node2', 'data\nnodes = node2 node1'],
    [disk, '[arbitrator#1]\ntype = etcd\nendpoints = http://10.0.0.9:2379\n'],
  ])('of %j to %j loses nothing', async (from, to) => {
    expect(await lostProtection(accept(whole), edited(from, to))).toEqual([]);
  });

  it('names each loss once, with its services', async () => {
    const other = service.replace('/web/', '/db/');
    const files = {'cluster.conf': twoLinks, 'web.conf': service, 'db.conf': other};
    const after = accept({...files, 'cluster.conf': twoLinks.replace(secondLink, '')});
    expect(await lostProtection(accept(files), after)).toEqual([
      expect.stringMatching(/db.*web: one broken link/),
    ]);
  });

  it('pauses between many resources, and loses no service by that', async () => {
    const apps = Array.from({length: 64}, (_, at) => `[app#${at}]\nstart = /opt/{name}/${at}\n`);
    const configOf = (count: number, keys: string) => {
      const text = `[DEFAULT]\nnodes = node1 node2\n${keys}${apps.join('')}`;
      const files = Array.from({length: count}, (_, at) => [`s${at}.conf`, text] as const);
      return accept({'cluster.conf': withDisk, ...Object.fromEntries(files)});
    };
    const pause = vi.fn<() => Promise<void>>(() => Promise.resolve());
    const lossesOf = (count: number) =>
      lostProtection(configOf(count, ''), configOf(count, 'orchestrate = no\n'), pause);

    await lossesOf(2);
    expect(pause).not.toHaveBeenCalled();
    expect(await lossesOf(33)).toEqual([expect.stringMatching(/ 30 more: .*takes over/)]);
    expect(pause).toHaveBeenCalledTimes(4);
  });
});
