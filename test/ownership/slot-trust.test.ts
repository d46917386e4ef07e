/** A slot that stands still while its node is heard proves nothing. */

import {describe, expect, it} from 'vitest';
import {view} from '../../src/engine/index.ts';
import {Site} from './site.ts';

const standing = ({other: {desk}}: Site): readonly string[] => [desk.state(), desk.waiting()];
const refused = ['STOPPED', 'disk-unreadable'];

function cutFor(site: Site, ms: number): void {
  site.other.isCut = true;
  site.run(ms);
}

describe('a copy of the shared disk', () => {
  const moved = (heardMs: number): Site => {
    const site = new Site('exclusive');
    site.restartOther(new Map(site.other.disk));
    site.run(heardMs);
    return site;
  };

  it.each([3_000, 20_000])('gives no proof after the node was heard for %i ms', (heardMs) => {
    const site = moved(heardMs);
    cutFor(site, 60_000);
    expect(standing(site)).toEqual(refused);
  });

  it('is found under a running daemon too', () => {
    const site = new Site('exclusive');
    site.original.disk = new Map(site.original.disk);
    site.run(20_000);
    cutFor(site, 60_000);
    expect(standing(site)).toEqual(refused);
  });

  it('raises an alarm on both nodes, and no takeover is promised', () => {
    const {original, other} = moved(20_000);
    for (const {desk} of [original, other]) {
      expect(desk.alarms()).toContain('DISK_NOT_SHARED');
      expect(view(desk.engine, desk.nowMs).takeover.possible).toBe(false);
    }
  });

  it('is remembered by a daemon that never hears the node', () => {
    const site = moved(20_000);
    cutFor(site, 1_000);
    site.restartOther(site.other.disk);
    site.run(60_000);
    expect(standing(site)).toEqual(refused);
  });

  it('is forgotten when the slot changes again', () => {
    const site = moved(20_000);
    site.other.disk = site.original.disk;
    site.run(10_000);
    expect(site.other.desk.alarms()).not.toContain('DISK_NOT_SHARED');
    site.end(site.original);
    site.run(30_000);
    expect(site.other.desk.state()).toBe('STARTING');
  });
});

describe('a node that reports its own disk as failed', () => {
  it('is taken over by its expired lease when it dies later', () => {
    const site = new Site('exclusive');
    site.original.disk = null;
    site.run(60_000);
    expect(site.other.desk.alarms()).not.toContain('DISK_NOT_SHARED');
    site.end(site.original);
    site.run(30_000);
    expect(site.other.desk.state()).toBe('STARTING');
  });
});
