/** What the state of the engine means for the announcements of addresses. */

import {describe, expect, it} from 'vitest';
import {mayHold, PeerChanges} from '../../../src/daemon/node/announcements.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import {clusterConfig, Desk, node2, run} from '../../engine/rig.ts';
import {startedHere, takeSends, web} from '../../engine/rig.ts';

const config = clusterConfig({serviceClass: 'address'});
const may = (desk: Desk, laterMs = 0): boolean => mayHold(desk.engine, web, desk.nowMs + laterMs);

/** A daemon that finds the service running, which it had started under that epoch. */
function adopting(epoch: number, options: {node?: typeof node2} = {}): Desk {
  const desk = new Desk(config, {...options, facts: new Map([[web, {...startedHere, epoch}]])});
  desk.probe('up');
  return desk;
}

/** Both nodes run the service, and have not heard each other. node2 has the later start. */
function split(): readonly [Desk, Desk] {
  const desks = [adopting(4), adopting(5, {node: node2})] as const;
  for (const desk of desks) {
    desk.runUntil(20_000);
    takeSends(desk);
  }
  return desks;
}

describe('a node may announce', () => {
  it('what it has adopted only after it has listened for the others', () => {
    const desk = adopting(4);
    expect([desk.state(), may(desk)]).toEqual(['STARTED', false]);
    desk.runUntil(20_000);
    expect(may(desk)).toBe(true);
  });

  it('nothing when its daemon has stood still', () => {
    const [desk] = split();
    expect([may(desk), may(desk, 30_000)]).toEqual([true, false]);
  });

  it('nothing of a service that it does not know', () => {
    const [desk] = split();
    expect(mayHold(desk.engine, serviceName('other'), desk.nowMs)).toBe(false);
  });

  it('after a split only if it keeps the service', () => {
    const desks = split();
    expect(desks.map((desk) => may(desk))).toEqual([true, true]);
    run(desks, 3_000);
    expect(desks.map((desk) => may(desk))).toEqual([false, true]);
  });
});

describe('a new series is due', () => {
  it('when a node returns, again when it has given the service up, and then no more', () => {
    const [loser, keeper] = split();
    const changes = new PeerChanges();
    const due = (): readonly boolean[] => {
      const concerns = changes.since(keeper.engine);
      return [web, serviceName('other')].map((name) => concerns?.(name) ?? false);
    };
    expect(due()).toEqual([false, false]);
    run([loser, keeper], 3_000);
    expect(due()).toEqual([true, true]);
    expect(loser.state()).toBe('STOPPING');
    loser.finish('done');
    run([loser, keeper], 1_000);
    expect(due()).toEqual([true, false]);
    run([loser, keeper], 3_000);
    expect(due()).toEqual([false, false]);
    keeper.runUntil(keeper.nowMs + 20_000);
    expect(due()).toEqual([false, false]);
  });
});
