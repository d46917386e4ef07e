/** A goodbye, a fencing and a confirmation are about one life of one machine. */

import {describe, expect, it} from 'vitest';
import {running, stateOn} from './running.ts';
import {Site} from './site.ts';

describe('a later life of the node, seen only in etcd, cancels', () => {
  const comesBack = ['etcd node2 ok', 'run 40s', 'etcd node1 hang', 'run 40s', 'etcd node1 ok'];

  it.each([
    ['a fencing', 'fence=reboot', ['cut * *>*', 'etcd node2 hang', 'run 40s']],
    ['a goodbye', '', ['ha node2 shutdown', 'run 5s', 'cut * *>*', 'start-daemon node2']],
    [
      'a confirmation',
      '',
      ['crash node2', 'run 30s', 'ha node1 confirm-dead node2', 'cut * *>*', 'boot node2'],
    ],
  ])('%s', (_title, fence, ending) => {
    const lines = [...ending, ...comesBack, 'run 60s'];
    const stage = running(`disks=0 etcd=yes watchdog=5s ${fence}`, 'data', lines);
    expect([stateOn(stage, 'node1'), stateOn(stage, 'node2')]).toEqual(['STOPPED', 'STARTED']);
    expect(stage.broken).toEqual([]);
  });
});

describe('the goodbye of a clone', () => {
  const cloned = (isOriginalHeard: boolean) => {
    const site = new Site('data');
    if (!isOriginalHeard) site.original.isCut = true;
    site.run(20_000);
    const clone = site.boot('node1', {incarnation: 2, disk: new Map(site.original.disk)});
    site.run(20_000);
    expect([clone.desk.state(), site.other.desk.state()]).toEqual(['STOPPED', 'STOPPED']);
    clone.desk.command({verb: 'shutdown', keep: false, keepMs: 0});
    site.run(1_000);
    site.end(clone);
    return site;
  };

  it.each([
    ['is heard', true],
    ['only writes its slot', false],
  ])('says nothing about the original that %s', (_title, isHeard) => {
    const site = cloned(isHeard);
    site.run(120_000);
    expect([site.original.desk.state(), site.other.desk.state()]).toEqual(['STARTED', 'STOPPED']);
  });

  it('does not count later either, when the original has become silent', () => {
    const site = cloned(true);
    site.original.isCut = true;
    site.original.disk = new Map();
    site.run(120_000);
    expect(site.other.desk.state()).toBe('STOPPED');
  });
});

describe('a clone', () => {
  it('learns of the original, and takes nothing over by the lease on its copy of the disk', () => {
    const site = new Site('exclusive');
    const clone = site.boot('node1', {incarnation: 2, disk: new Map(site.original.disk)});
    site.run(3_000);
    site.end(site.other);
    site.run(120_000);
    expect([clone.desk.state(), clone.desk.waiting()]).toEqual(['STOPPED', 'duplicate-node']);
  });

  it('of each node leaves a cluster that finds together again', () => {
    const site = new Site('exclusive');
    const disk = new Map(site.original.disk);
    const clones = ['node1', 'node2'].map((name) => site.boot(name, {incarnation: 2, disk}));
    site.run(20_000);
    for (const clone of clones) site.end(clone);
    site.run(120_000);
    const desks = [site.original.desk, site.other.desk];
    expect(desks.map((desk) => desk.state())).toEqual(['STARTED', 'STOPPED']);
    expect(desks.flatMap((desk) => desk.alarms())).toEqual([]);
  });

  it('that is gone lets the original start again without any other event', () => {
    const site = new Site('none');
    site.end(site.original);
    const clone = site.boot('node2', {incarnation: 2, disk: null});
    site.run(20_000);
    site.end(clone);
    site.run(30_000);
    expect(site.other.desk.waiting()).toBe('duplicate-node');
    site.run(40_000);
    expect(site.other.desk.state()).toBe('STARTING');
  });
});
