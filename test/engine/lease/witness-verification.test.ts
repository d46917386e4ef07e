/** Two nodes verify that they see the same witness, without waiting for a lease renewal. */

import {describe, expect, it, vi} from 'vitest';
import {clusterConfig, node1, node2, witnessOf} from '../rig.ts';
import {Site} from '../replication/copy-site.ts';

const witness = witnessOf({ttlMs: 600_000});
const config = clusterConfig({serviceClass: 'exclusive', change: {witness}});

/** Returns, for each node, the peers with which it has verified the witness. */
function verified({machines}: Site): readonly (readonly string[])[] {
  return [...machines.values()].map(({desk}) => [...desk!.engine.trust.get(witness.id)!.verified]);
}

/** Returns how many rounds the nodes perform on the witness in the next minute. */
function roundsIn(site: Site): number {
  const rounds = vi.spyOn(site, 'store');
  site.run(60_000);
  return rounds.mock.calls.length;
}

describe('a witness whose leases are rarely renewed', () => {
  it('is verified before the first renewal, and then gets no extra requests', () => {
    const site = new Site(config);
    expect(verified(site)).toEqual([[node2], [node1]]);
    expect(roundsIn(site)).toBe(0);
  });

  it('is soon verified if the heartbeats with the first test are lost', () => {
    const site = new Site(config);
    for (const node of config.nodes) site.boot(node);
    const machine = site.machines.get(node1)!;
    const {slots} = site.store(witness.id);
    // The link fails as soon as node1 has written its slot for the test.
    site.run(100);
    const first = slots.get(node1);
    site.run(5_000, () => (machine.hasLink &&= slots.get(node1) === first));
    expect(machine.hasLink).toBe(false);
    expect(verified(site)[1]).toEqual([]);
    machine.hasLink = true;
    site.run(3 * config.timing.beatMs);
    expect(verified(site)).toEqual([[node2], [node1]]);
  });

  it('gets no extra requests while different configurations rule out a test', () => {
    const site = new Site(config, new Map([[node2, {digest: 'fedcba9876543210'}]]));
    expect(roundsIn(site)).toBe(0);
    expect(verified(site)).toEqual([[], []]);
  });
});
