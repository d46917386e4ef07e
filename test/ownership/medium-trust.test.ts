/** Two engines find out whether their shared disk can be trusted. */

import {describe, expect, it} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {view} from '../../src/engine/index.ts';
import {isUnbrokenSince} from '../../src/ownership/store-trust.ts';
import {Site} from './site.ts';

const node1 = nodeName('node1');
const standing = ({other: {desk}}: Site): readonly string[] => [desk.state(), desk.waiting()];
const refused = ['STOPPED', 'disk-unreadable'];
const diskOf = ({other: {desk}}: Site): string => desk.engine.config.disks[0]!.id;

function disqualified({original, other}: Site): boolean {
  return [original, other].every(({desk}) => desk.alarms().includes('DISK_NOT_SHARED'));
}

/** Cuts the heartbeat links and the replication between the two sites. */
function partition(site: Site): void {
  site.other.isCut = true;
  site.lagMs = null;
  site.run(60_000);
}

function reset(site: Site): void {
  for (const {desk} of [site.original, site.other])
    desk.command({verb: 'reset-medium', medium: diskOf(site)});
}

describe('a disk that is replicated between two sites', () => {
  it.each([200, 1_500, 30_000])('gives no proof with a lag of %i ms', (lagMs) => {
    const site = new Site('exclusive', {lagMs});
    partition(site);
    expect(standing(site)).toEqual(refused);
  });

  it('stops no service while the nodes reach each other, and promises no takeover', () => {
    const site = new Site('exclusive', {lagMs: 200});
    site.run(60_000);
    expect(disqualified(site)).toBe(true);
    expect(site.original.desk.state()).toBe('STARTED');
    for (const {desk} of [site.original, site.other])
      expect(view(desk.engine, desk.nowMs).takeover.possible).toBe(false);
  });

  it('is found if it begins to lag later', () => {
    const site = new Site('exclusive');
    site.replicate(200);
    site.run(15_000);
    partition(site);
    expect(standing(site)).toEqual(refused);
  });

  const repaired = (): Site => {
    const site = new Site('exclusive', {lagMs: 200});
    site.other.disk = site.original.disk;
    site.lagMs = null;
    site.run(30_000);
    return site;
  };

  it('stays disqualified when it lags no more, also after a restart', () => {
    const site = repaired();
    site.restartOther(site.other.disk);
    site.run(30_000);
    expect(site.other.desk.engine.trust.get(diskOf(site))!.disqualified).not.toBeNull();
    site.end(site.original);
    site.run(60_000);
    expect(standing(site)).toEqual(refused);
  });

  it('gives a proof again after a repair and a reset', () => {
    const site = repaired();
    reset(site);
    site.run(10_000);
    expect(site.other.desk.alarms()).not.toContain('DISK_NOT_SHARED');
    site.end(site.original);
    site.run(30_000);
    expect(site.other.desk.state()).toBe('STARTING');
  });

  it('is disqualified again after a reset without a repair', () => {
    const site = new Site('exclusive', {lagMs: 200});
    reset(site);
    site.run(10_000);
    expect(disqualified(site)).toBe(true);
  });
});

describe('the history of a disk', () => {
  /** True if node2 would accept the disk's word about the time before `change`. */
  function survives(change: (site: Site) => void): boolean {
    const site = new Site('exclusive');
    site.other.identity = 'wwn-1';
    site.run(5_000);
    const sinceMs = site.other.desk.nowMs;
    change(site);
    site.run(5_000);
    return isUnbrokenSince(site.other.desk.engine, diskOf(site), sinceMs);
  }

  function restore(site: Site, meanwhile: () => void): void {
    const backup = new Map(site.other.disk);
    site.run(5_000);
    site.end(site.original);
    site.run(30_000);
    site.other.disk = backup;
    meanwhile();
  }

  it('is unbroken after an outage and a restart of the daemon', () => {
    const isUnbroken = survives((site) => {
      const {disk} = site.other;
      site.other.disk = null;
      site.run(20_000);
      site.restartOther(disk);
    });
    expect(isUnbroken).toBe(true);
  });

  it('is broken by another identifier', () => {
    expect(survives(({other}) => (other.identity = 'wwn-2'))).toBe(false);
  });

  it('is broken by a restore', () => {
    expect(survives((site) => restore(site, () => undefined))).toBe(false);
  });

  it('is broken by a restore while the daemon is down', () => {
    const restart = (site: Site) => () => site.restartOther(site.other.disk);
    expect(survives((site) => restore(site, restart(site)))).toBe(false);
  });

  it('stays broken for the next daemon', () => {
    const isUnbroken = survives((site) => {
      restore(site, () => site.run(5_000));
      site.restartOther(site.other.disk);
    });
    expect(isUnbroken).toBe(false);
  });

  it('is broken by a reset', () => {
    expect(survives(reset)).toBe(false);
  });
});

describe('a disk that is replaced by an empty one', () => {
  const replaced = (): Site => {
    const site = new Site('exclusive');
    site.original.disk = new Map([[nodeName('node2'), new Uint8Array(512)]]);
    return site;
  };

  it('gives no lease while the other node may still use the original', () => {
    const site = replaced();
    partition(site);
    expect(site.other.desk.state()).toBe('STARTING');
    expect(site.original.desk.state()).toBe('STOPPING');
  });

  it('gives a lease again once both nodes have verified it', () => {
    const site = replaced();
    site.other.disk = site.original.disk;
    site.run(10_000);
    site.end(site.other);
    site.run(60_000);
    expect(site.original.desk.state()).toBe('STARTED');
  });
});

describe('a write that arrives after its node was taken over', () => {
  /** node1 makes two more writes that do not arrive, and then loses power. */
  function takenOver(): {readonly site: Site; readonly late: readonly Uint8Array[]} {
    const site = new Site('exclusive');
    const held = new Map(site.original.disk);
    site.original.disk = held;
    site.original.isCut = true;
    const late = [1, 2].map(() => {
      site.run(2_000);
      return held.get(node1)!;
    });
    site.end(site.original);
    site.run(30_000);
    expect(site.other.desk.state()).toBe('STARTING');
    return {site, late};
  }

  it('is no sign of life', () => {
    const {site, late} = takenOver();
    site.other.disk!.set(node1, late[0]!);
    site.run(3_000);
    expect(site.other.desk.engine.peers.get(node1)!.state).toBe('silent');
    expect(site.other.desk.alarms()).not.toContain('DUAL_ACTIVE');
  });

  it('is none to a new daemon either', () => {
    const {site, late} = takenOver();
    const {disk, desk} = site.other;
    const {storedFacts: facts, facts: nodeFacts} = desk.engine;
    site.end(site.other);
    site.other = site.boot('node2', {incarnation: 2, disk, probed: 'up', facts, nodeFacts});
    site.run(3_000);
    disk!.set(node1, late[0]!);
    site.run(3_000);
    expect(site.other.desk.alarms()).not.toContain('DUAL_ACTIVE');
    expect(site.other.desk.engine.peers.get(node1)!.state).not.toBe('degraded');
  });

  it('is one if another write follows', () => {
    const {site, late} = takenOver();
    for (const bytes of late) {
      site.other.disk!.set(node1, bytes);
      site.run(3_000);
    }
    expect(site.other.desk.alarms()).toContain('DUAL_ACTIVE');
  });
});
