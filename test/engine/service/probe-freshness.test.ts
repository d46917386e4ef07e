/** After a freeze nobody starts what another living node has not looked at since. */

import {describe, expect, it} from 'vitest';
import {clusterConfig, Desk, freeze, node2, run, web} from '../rig.ts';

const itself = {kind: 'node'} as const;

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

const asked = (desk: Desk): number => desk.take().filter((line) => line === 'probe').length;

describe('a node that is unfrozen', () => {
  it('starts only after it and the frozen peer have probed the service', () => {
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
});
