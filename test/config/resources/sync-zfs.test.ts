/** `[sync#N]` with `type = zfs`: its keys, and names that would be another thing for a command. */

import {describe, expect, test} from 'vitest';
import type {ZfsCopyResource} from '../../../src/drivers/copy/zfs/type.ts';
import {parse, render, twoLinks} from '../support.ts';

function read(
  lines: string,
  members = 'nodes = node1 node2',
): {
  text: string;
  resource: ZfsCopyResource | undefined;
  rids: readonly string[];
} {
  const app = '[app#1]\nstart = /bin/true\n';
  const conf = `[DEFAULT]\n${members}\n${app}[sync#1]\ntype = zfs\n${lines}`;
  const {config, findings} = parse({'cluster.conf': twoLinks, 'web.conf': conf});
  const resource = config?.services[0]?.resources.find(
    (one): one is ZfsCopyResource => one.type === 'task.zfs',
  );
  const rids = config?.services[0]?.resources.map(({rid}) => rid) ?? [];
  return {text: render(findings.filter(({severity}) => severity === 'error')), resource, rids};
}

describe('[sync#N] with zfs', () => {
  test('copies a dataset with all below it to the same name, once a night', () => {
    const {resource, text} = read('src = tank/web\ntarget = nodes drpnodes\n');
    expect(text).toBe('');
    expect(resource).toMatchObject({
      neutral: true,
      src: 'tank/web',
      dst: 'tank/web',
      targets: ['nodes', 'drpnodes'],
      recursive: true,
      intermediary: true,
      bandwidth: 0,
      maxDelayMs: 27 * 3_600_000,
      runMs: 86_400_000,
      schedule: {entries: [{text: '04:00-06:00@121'}]},
    });
  });

  test('goes with the service where it may run on a copy: before its file systems', () => {
    const fs = '[fs#1]\ntype = zfs\ndev = tank/web\nmnt = /srv/web\n';
    const rids = (target: string): readonly string[] =>
      read(`src = tank/web\ntarget = ${target}\n${fs}`).rids;
    expect(rids('nodes')).toEqual(['sync#1src', 'fs#1', 'app#1', 'sync#1']);
    expect(rids('drpnodes')).toEqual(['fs#1', 'app#1', 'sync#1']);
    const site = read(
      `src = tank/web\ntarget = drpnodes\n${fs}`,
      'nodes = node1\ndrpnodes = node2',
    );
    expect(site.rids).toEqual(rids('nodes'));
  });

  test('has other names on other nodes, with blanks in them where somebody made such', () => {
    const conf = 'src = tank/a b/c\nsrc@node2 = dr/web\ndst@node1 = dr/web\ntarget = nodes\n';
    expect(read(conf).resource).toMatchObject({src: 'tank/a b/c', dst: 'dr/web'});
  });

  test.each([
    ['target = nodes\n', '[sync#1] lacks the key "src"'],
    ['src = tank/web\n', '[sync#1] lacks the key "target"'],
    ['src = tank/web@now\ntarget = nodes\n', '"src" must be the name of a dataset'],
    ['src = /tank/web\ntarget = nodes\n', '"src" must be the name of a dataset'],
    ['src = -rf/web\ntarget = nodes\n', '"src" must be the name of a dataset'],
    ['src = tank/web\ndst = dr//web\ntarget = nodes\n', '"dst" must be the name of a dataset'],
    [
      'src = a/b\ntarget = nodes\nkeep_dst = daily\n',
      '"keep_dst" must be a list of snapshot retention rules such as',
    ],
    ['src = tank/web\ntarget = local\n', 'src and dst must not overlap'],
    ['src = tank/web\ndst = tank/web/copy\ntarget = local\n', 'src and dst must not overlap'],
  ])('refuses %j', (lines, message) => {
    expect(read(lines).text).toContain(message);
  });
});
