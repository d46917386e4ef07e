/** The confirmed position of a database, and what it does to a node whose data was restored. */

import {describe, expect, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {readyIntervalMs} from '../../src/config/times/ready-interval.ts';
import {Stage} from './stage.ts';

const proofs = {fencing: 'disks=0 fence=off', disk: 'disks=1', witness: 'disks=0 etcd=yes'};

function pair(
  proof: keyof typeof proofs,
  monitor = '2s',
  service = 'service db copies=postgresql',
): Stage {
  return new Stage(`cluster links=1 ${proofs[proof]}
${service} monitor=${monitor}
boot node1
boot node2
run 100s`);
}

function play(stage: Stage, story: string): void {
  for (const line of story.split('; ')) {
    if (line.startsWith('run ')) stage.run(Number.parseInt(line.slice(4)) * 1_000);
    else stage.do(line);
  }
}

const known = (stage: Stage, node: string) =>
  stage.engine(node).services[0]!.replication.positions.known!['app#1']!;
const primaries = (stage: Stage) => [...stage.serving.values()].flat();

describe('an advancing position', () => {
  test('reaches the peer and both state directories', () => {
    const stage = pair('fencing');
    const before = stage.confirmedBy('node1');
    play(stage, 'run 5s; crash node1; crash node2; boot node2; run 2s');
    const {confirmed, held} = known(stage, 'node2');
    expect(confirmed.offset).toBeGreaterThan(before);
    expect(confirmed.offset).toBeLessThanOrEqual(stage.confirmedBy('node1'));
    expect(held).toEqual(confirmed);
    play(stage, 'crash node2; boot node1; run 2s');
    expect(known(stage, 'node1').confirmed.offset).toBeGreaterThan(before);
  });

  test.each(['node1', 'node2'])('causes no other work on %s', (node) => {
    const forMs = 90_000;
    const countsIn = (stage: Stage): Partial<Record<string, number>> => {
      stage.effectsOf(node);
      stage.run(forMs);
      const effects = Map.groupBy(stage.effectsOf(node), ({type}) => type);
      return Object.fromEntries([...effects].map(([type, {length}]) => [type, length]));
    };
    const stage = pair('witness');
    const counts = countsIn(stage);
    const withoutPosition = countsIn(pair('witness', '2s', 'service db'));
    expect(counts['send']).toBe(withoutPosition['send']);
    expect(counts['write-slot']).toBe(withoutPosition['write-slot']);
    expect(counts['record']).toBeUndefined();
    expect(counts['check-ready'] ?? 0).toBeLessThanOrEqual(
      Math.ceil(forMs / readyIntervalMs(stage.engine(node).services[0]!.config)),
    );
  });

  test('is exact after a clean stop, also on the witness', () => {
    const stage = pair('witness', '20s');
    play(stage, 'ha-all node1 stop db; run 8s');
    const offset = stage.confirmedBy('node1');
    expect(known(stage, 'node2').confirmed.offset).toBe(offset);
    // With an old state directory, node2 can learn the position only from the witness.
    play(stage, 'crash node1; crash node2; state-back node2 60s; boot node2; run 5s');
    expect(known(stage, 'node2').confirmed.offset).toBe(offset);
  });

  test('is not held by a node that the record omits', () => {
    const stage = pair('disk');
    play(stage, 'copy node2 cut; run 10s');
    const {held} = known(stage, 'node2');
    stage.run(10_000);
    expect(known(stage, 'node2').held).toEqual(held);
    expect(known(stage, 'node2').confirmed.offset).toBeGreaterThan(held!.offset);
  });

  test('follows a rename', () => {
    const stage = pair('witness');
    play(stage, 'edit node1 rename db shop; reload node2; run 20s; crash node1; crash node2');
    play(stage, 'data-back node1 10s; boot node1; run 60s');
    expect(primaries(stage)).toEqual([]);
    play(stage, 'boot node2; run 60s');
    expect(primaries(stage)).toEqual(['node2']);
  });
});

describe.each(['fencing', 'disk', 'witness'] as const)('with %s', (proof) => {
  test.each([
    ['data', 'data-back node1 70s'],
    ['data and state', 'data-back node1 70s; state-back node1 70s'],
  ])("the standby is promoted after a restore of the primary's %s", (_, restore) => {
    const stage = pair(proof);
    play(stage, `crash node1; crash node2; ${restore}; boot node1; run 60s`);
    expect(primaries(stage)).toEqual([]);
    play(stage, 'boot node2; run 60s');
    expect(primaries(stage)).toEqual(['node2']);
    expect(stage.broken).toEqual([]);
  });
});

test('a forced start makes restored data the newest', () => {
  const stage = pair('disk');
  play(stage, 'crash node1; crash node2; data-back node1 70s; boot node1; run 40s');
  play(stage, 'ha node1 start db --force; run 10s; crash node1; boot node1; run 60s');
  expect(primaries(stage)).toEqual(['node1']);
  expect(stage.broken).toEqual([]);
});

test('a position that arrives late withdraws the bid of restored data', () => {
  const stage = pair('witness', '60s');
  const bid = () => stage.engine('node1').services[0]!.ready.election!.bids.get(nodeName('node1'));
  const record = () => stage.engine('node1').services[0]!.replica.record;
  play(stage, 'run 100s; crash node1; crash node2; data-back node1 120s; state-back node1 120s');
  play(stage, 'etcd node1 hang; boot node1; run 20s');
  expect(bid()).toMatchObject({isFinal: true, isBarred: false});
  const restored = record();
  play(stage, 'etcd node1 ok; run 4s');
  // A newer record would cause another check by itself.
  expect(record()).toEqual(restored);
  expect(bid()).toMatchObject({isFinal: true, isBarred: true});
  const {instances} = stage.view('node1')!.services[0]!;
  expect(instances.find(({node}) => node === 'node1')!.copy?.word).toBe('incomplete');
});

describe('the primary of an agent has been alone', () => {
  function alone(proof: string): Stage {
    const stage = new Stage(`cluster links=1 ${proof}\nservice db copies=agent`);
    play(stage, 'boot node1; boot node2; run 25s; crash node2; run 30s');
    return stage;
  }

  test.each([proofs.disk, proofs.witness])('it starts after a reboot with %s', (proof) => {
    const stage = alone(proof);
    play(stage, 'crash node1; boot node1; run 70s');
    expect(primaries(stage)).toEqual(['node1']);
  });

  test('with fencing alone, it starts after a restart of its daemon, but not after a reboot', () => {
    const stage = alone(proofs.fencing);
    play(stage, 'ha node1 shutdown; run 5s; start-daemon node1; run 70s');
    expect(primaries(stage)).toEqual(['node1']);
    play(stage, 'crash node1; boot node1; run 70s');
    expect(stage.engine('node1').services[0]!.waiting?.reason).toBe('copy-unheard');
    play(stage, 'boot node2; run 30s');
    expect(primaries(stage)).toEqual(['node1']);
  });
});
