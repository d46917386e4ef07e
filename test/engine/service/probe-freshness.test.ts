/** After a freeze nobody starts what another living node has not looked at since. */

import {describe, expect, it} from 'vitest';
import {asVersion} from '../../../src/sim/other-version.ts';
import {clusterConfig, cross, Desk, freeze, node2, run, web} from '../rig.ts';

const itself = {kind: 'node'} as const;
const older = (desk: Desk) => (bytes: Uint8Array) => asVersion(bytes, 'older', desk.engine.auth);

/** Both stopped and frozen, and heard by each other. */
function frozenPair(): readonly [Desk, Desk] {
  const config = clusterConfig({serviceClass: 'data'});
  const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
  for (const desk of desks) desk.command({verb: 'freeze', scope: itself, freeze});
  for (const desk of desks) desk.probe('down');
  run(desks, 3_000);
  for (const desk of desks) desk.take();
  return desks;
}

function talk(one: Desk, two: Desk, ms: number, change = (bytes: Uint8Array) => bytes): void {
  for (const endMs = one.nowMs + ms; one.nowMs < endMs;) {
    const nextMs = one.nowMs + 50;
    for (const desk of [one, two]) desk.runUntil(nextMs);
    cross(one, two, change);
  }
}

const asked = (desk: Desk): number => desk.take().filter((line) => line === 'probe').length;

describe('a node that is unfrozen', () => {
  it('waits until the other one has looked, frozen as that is, and looks itself', () => {
    const [one, two] = frozenPair();
    one.command({verb: 'unfreeze', scope: itself});
    one.probe('down');
    run([one, two], 100);
    expect([one.state(), one.waiting()]).toEqual(['STOPPED', 'waiting-for-probe']);
    expect(asked(two)).toBe(1);
    two.probe('down');
    run([one, two], 100);
    // The other one has asked as well: a freeze may have ended there meanwhile.
    expect(one.waiting()).toBe('waiting-for-probe');
    one.probe('down');
    run([one, two], 200);
    expect(one.state()).toBe('STARTING');
  });

  it('leaves what it finds to the node where it runs by now', () => {
    const [one, two] = frozenPair();
    one.command({verb: 'unfreeze', scope: itself});
    run([one, two], 100);
    two.probe('up');
    one.probe('down');
    run([one, two], 100);
    one.probe('down');
    run([one, two], 30_000);
    expect([one.state(), one.waiting()]).toEqual(['STOPPED', 'peer-runs-it']);
    expect(two.state()).toBe('STARTED');
  });

  it('believes no answer that is not clear', () => {
    const [one, two] = frozenPair();
    one.command({verb: 'unfreeze', scope: itself});
    one.probe('down');
    run([one, two], 100);
    one.probe('down');
    two.probe('unknown');
    run([one, two], 30_000);
    expect([one.state(), one.waiting()]).toEqual(['STOPPED', 'peer-state-unknown']);
    one.command({verb: 'clear', service: web, confirmStopped: true});
    run([one, two], 200);
    expect(one.state()).toBe('STARTING');
  });

  it('asks again after a restart of its daemon', () => {
    const [one, two] = frozenPair();
    one.command({verb: 'unfreeze', scope: itself});
    const facts = one.engine.storedFacts;
    expect(facts.get(web)?.unlooked).toBe(true);
    const next = new Desk(one.engine.config, {
      facts,
      nodeFacts: one.engine.facts,
      incarnation: 2,
      nowMs: one.nowMs,
    });
    next.probe('down');
    run([next, two], 3_000);
    expect(next.state()).toBe('STOPPED');
    two.probe('down');
    run([next, two], 100);
    next.probe('down');
    run([next, two], 200);
    expect(next.state()).toBe('STARTING');
    two.probe('down');
    run([next, two], 200);
    expect(next.engine.storedFacts.get(web)?.unlooked).toBeUndefined();
  });

  it('believes a node of the version before this one once it has stopped it', () => {
    const [one, two] = frozenPair();
    const change = older(one);
    two.command({verb: 'unfreeze', scope: itself});
    two.probe('down');
    talk(one, two, 3_000, change);
    one.command({verb: 'unfreeze', scope: itself});
    one.probe('down');
    talk(one, two, 100, change);
    two.probe('up');
    talk(one, two, 3_000, change);
    one.probe('down');
    two.command({verb: 'switch', service: web, to: null});
    talk(one, two, 3_000, change);
    expect([one.state(), one.waiting()]).toEqual(['STOPPED', 'peer-runs-it']);
    two.finish('done');
    talk(one, two, 3_000, change);
    expect(one.state()).toBe('STARTING');
  });

  it('believes a node of the version before this one after its next start', () => {
    const [one, two] = frozenPair();
    const change = older(one);
    one.command({verb: 'unfreeze', scope: itself});
    one.probe('down');
    talk(one, two, 30_000, change);
    expect([one.state(), one.waiting()]).toEqual(['STOPPED', 'peer-state-unknown']);
    const {config} = one.engine;
    const next = new Desk(config, {node: node2, incarnation: 2, nowMs: one.nowMs});
    talk(one, next, 3_000, change);
    next.probe('down');
    talk(one, next, 3_000, change);
    expect(one.state()).toBe('STARTING');
  });
});
