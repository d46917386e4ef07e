/** A node that said goodbye: what it left behind, and what ends the doubt of it. */

import {describe, expect, it} from 'vitest';
import {naming} from '../naming.ts';
import {fences} from './fenced-pair.ts';
import {clusterConfig, Desk, freeze, node1, node2, run, web, whyRefused} from './rig.ts';

const scope = {kind: 'service', service: web} as const;

describe('a node that left', () => {
  const here = {kind: 'node'} as const;
  /** node1 is frozen, as the node or with the service, while node2 runs it. */
  const met = (held: typeof here | typeof scope) => {
    const config = clusterConfig({serviceClass: 'data', change: {fences}});
    const [one, two] = [new Desk(config), new Desk(config, {node: node2})] as const;
    one.command({verb: 'freeze', scope: held, freeze});
    one.probe('down');
    two.probe('up');
    run([one, two], 6_000);
    const leave = (kind: 'done' | 'failed' = 'done') => {
      run([one, two], 1_000);
      two.command({verb: 'shutdown', keep: false, keepMs: 0});
      two.finish(kind, false);
      run([one, two], 1_000);
      one.runUntil(one.nowMs + 10_000);
    };
    return {one, two, leave, alone: {...config, nodes: [node1]}};
  };

  it('with the service stopped is not in doubt after an unfreeze', () => {
    const {one, two, leave} = met(scope);
    two.command({verb: 'freeze-stop', service: web, freeze});
    two.finish('done');
    leave();
    one.command({verb: 'unfreeze', scope});
    one.probe('down');
    expect(one.state()).toBe('STARTING');
  });

  it('with the service frozen blocks a start here until the stop is confirmed', () => {
    const {one, two, leave, alone} = met(scope);
    two.command({verb: 'freeze', scope, freeze});
    leave();
    expect(whyRefused(one.engine, alone)).toEqual([
      naming('node2 (left)'),
      naming('ha confirm-dead node2 --i-have-checked'),
    ]);
    one.command({verb: 'unfreeze', scope});
    one.probe('down');
    one.runUntil(one.nowMs + 60_000);
    expect([one.state(), one.waiting()]).toEqual(['STOPPED', 'peer-state-unknown']);
    one.command({verb: 'clear', service: web, confirmStopped: true});
    expect(one.state()).toBe('STARTING');
    expect(whyRefused(one.engine, alone)).toBeNull();
  });

  it.each(['confirm-dead', 'fence'] as const)('with a stop that failed is out by %s', (verb) => {
    const {one, leave, alone} = met(here);
    leave('failed');
    one.command({verb: 'unfreeze', scope: here});
    one.probe('down');
    expect([one.state(), one.waiting()]).toEqual(['STOPPED', 'peer-state-unknown']);
    one.command({verb, node: node2});
    const report = {off: true, level: 1, detail: 'off', durationMs: 1};
    if (verb === 'fence') one.give({type: 'fence-result', node: node2, attempt: 1, report});
    expect(one.state()).toBe('STARTING');
    expect(whyRefused(one.engine, alone)).toBeNull();
  });

  it('knew nothing of a service that is new since then', () => {
    const config = clusterConfig({serviceClass: 'data'});
    const former = {...config, services: [], digest: 'fedcba9876543210'};
    const [one, two] = [new Desk(former), new Desk(former, {node: node2})] as const;
    run([one, two], 6_000);
    two.command({verb: 'shutdown', keep: false, keepMs: 0});
    run([one, two], 1_000);
    one.give({type: 'reload', config});
    one.probe('down');
    expect([one.state(), one.waiting()]).toEqual(['STARTING', 'nothing']);
  });
});

it('a new daemon heeds a maintenance that the last one has only heard announced', () => {
  const config = clusterConfig({serviceClass: 'address'});
  const [one, two] = [new Desk(config), new Desk(config, {node: node2})] as const;
  one.probe('down');
  two.probe('up');
  run([one, two], 6_000);
  const unannounced = one.engine.facts.peers;
  two.command({verb: 'shutdown', keep: true, keepMs: 600_000});
  run([one, two], 1_000);
  // It lacks the order, which would tell it the same.
  const stateWith = (peers: typeof unannounced): string => {
    const next = new Desk(config, {incarnation: 2, nowMs: one.nowMs, nodeFacts: {peers}});
    next.probe('down');
    next.runUntil(next.nowMs + 60_000);
    return next.state();
  };
  expect(stateWith(unannounced)).toBe('STARTING');
  expect(stateWith(one.engine.facts.peers)).toBe('STOPPED');
});
