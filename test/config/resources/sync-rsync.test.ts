/** `[sync#N]` with `type = rsync`: its keys, its defaults, and ends that would delete a system. */

import {describe, expect, test} from 'vitest';
import type {RsyncResource} from '../../../src/drivers/copy/rsync/type.ts';
import {buildPlan} from '../../../src/failover/plan.ts';
import {accept, parse, render, twoLinks} from '../support.ts';

function read(lines: string, defaults = ''): {text: string; resource: RsyncResource | undefined} {
  const app = '[app#1]\nstart = /bin/true\n';
  const conf = `[DEFAULT]\nnodes = node1 node2\n${defaults}${app}[sync#1]\n${lines}`;
  const {config, findings} = parse({'cluster.conf': twoLinks, 'web.conf': conf});
  const resource = config?.services[0]?.resources.find(
    (one): one is RsyncResource => one.type === 'task.rsync',
  );
  return {text: render(findings.filter(({severity}) => severity === 'error')), resource};
}

const ends = 'src = /srv/web/ /srv/log\ndst = /srv/copy\ntarget = nodes drpnodes\n';

describe('[sync#N] with rsync', () => {
  test('has the defaults of OpenSVC, and keys of [DEFAULT] where its own are missing', () => {
    const {resource, text} = read(ends);
    expect(text).toBe('');
    expect(resource).toMatchObject({
      neutral: true,
      src: ['/srv/web/', '/srv/log'],
      targets: ['nodes', 'drpnodes'],
      maxDelayMs: 27 * 3_600_000,
      runMs: 3_600_000,
      schedule: {entries: [{text: '04:00-06:00@121'}]},
    });
    const own = read(`type = rsync\nschedule = @10\nsync_max_delay = 1440\n${ends}`).resource;
    expect(own).toMatchObject({maxDelayMs: 86_400_000, schedule: {entries: [{text: '@10'}]}});
    const inherited = read(ends, 'sync_schedule = 02:00\nsync_timeout = 5m\n').resource;
    expect(inherited).toMatchObject({runMs: 300_000, schedule: {entries: [{text: '02:00'}]}});
  });

  test('runs every minute if the service can start on the replica', () => {
    const inPlace = 'src = /srv/web/\ndst = /srv/web\ntarget = nodes\n';
    const texts = [read(inPlace), read(inPlace, 'sync_schedule = 02:00\n')].map(
      ({resource}) => resource?.schedule.entries[0]?.text,
    );
    expect(texts).toEqual(['@1', '02:00']);
  });

  test('gives a stop more time if it has to remove snapshots', () => {
    expect(read(`${ends}options = -L\n`).resource).toMatchObject({snap: false, stopMs: 5_000});
    expect(read(`${ends}snap = true\n`).resource).toMatchObject({snap: true, stopMs: 60_000});
  });

  test.each([
    ['dst = /\nsrc = /srv\ntarget = nodes\n', '"dst" must be an absolute path'],
    [
      'dst = /srv\nsrc = /srv\ntarget = nodes\n',
      'dst = /srv must be at least two directories deep',
    ],
    ['dst = /srv/a\ndstfs = /data\nsrc = /srv\ntarget = nodes\n', 'must be a path below dstfs'],
    ['dst = /srv/ab\ndstfs = /srv/a\nsrc = /srv\ntarget = nodes\n', 'must be a path below dstfs'],
    ['dst = /srv/a\nsrc = /srv\ntagret = nodes\n', '[sync#1] lacks the key "target"'],
    ['dst = /srv/a\nsrc = /srv\ntarget = nodez\n', '"target" accepts only nodes, drpnodes, local'],
    [`${ends}snap = yes\noptions = -vL\n`, 'with the option -vL, rsync would follow symlinks'],
    [`${ends}snap = yes\noptions = --copy-unsafe-links\n`, 'follow symlinks out of'],
  ])('refuses %j', (lines, message) => {
    expect(read(lines).text).toContain(message);
  });
});

describe('the hand-over of copied folders', () => {
  const text =
    '[DEFAULT]\nnodes = node1 node2\n[fs#1]\ntype = ext4\ndev = /dev/a\nmnt = /srv\n' +
    '[share#1]\npath = /srv/web\nopts = *(rw)\n[app#1]\nstart = /bin/true\n' +
    '[sync#1]\nsrc = /srv/web/\ndst = /srv/web\ntarget = nodes\n';
  const service = () => accept({'cluster.conf': twoLinks, 'web.conf': text}).services[0]!;

  test('stops after all that writes, and before the file systems', () => {
    const plan = buildPlan(service(), {kind: 'stop', epoch: 1, count: 0});
    const rids = plan.ok ? plan.value.steps.map(({rid}) => rid) : [];
    expect(rids).toEqual(['sync#1', 'app#1', 'share#1', 'sync#1src', 'fs#1']);
  });

  test('leaves the checksum as version 0.2 computes it', () => {
    expect(service().digest).toBe('e30dd8a70e495b29');
    // Version 0.6 ignores this key, so it can be added before the upgrade.
    const files = {'cluster.conf': twoLinks, 'web.conf': `${text}auto_takeover = yes\n`};
    expect(accept(files).services[0]!.digest).toBe('e30dd8a70e495b29');
  });
});
