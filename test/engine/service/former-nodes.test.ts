import {describe, expect, it} from 'vitest';
import {view} from '../../../src/engine/index.ts';
import {nodeName, type NodeName} from '../../../src/base/common/ids.ts';
import {fences} from '../fenced-pair.ts';
import {
  clusterConfig,
  Desk,
  disk,
  freeze,
  node1,
  node2,
  run,
  serviceConfig,
  startedHere,
  web,
  whyRefused,
} from '../rig.ts';
import {naming} from '../../naming.ts';

const serviceClass = 'exclusive' as const;
const before = clusterConfig({serviceClass});
/** As before, but node1 may not run the service any more. */
const after = {
  ...before,
  digest: 'fedcba9876543210',
  services: [serviceConfig({serviceClass, nodes: [node2]})],
};

function states(desk: Desk): string {
  const [service] = view(desk.engine, desk.nowMs).services;
  return service!.instances.map(({node, state}) => `${node} ${state}`).join(', ');
}

/** Runs on node1, and has just been taken from it in the files of both. */
function moved(): readonly [Desk, Desk] {
  const desks = [new Desk(before), new Desk(before, {node: node2})] as const;
  desks[0].probe('up');
  desks[1].probe('down');
  run(desks, 6_000);
  for (const desk of desks) desk.give({type: 'reload', config: after});
  return desks;
}

describe('a node that is taken off the nodes of a service that it runs', () => {
  it('has it alone until it is moved, and never again', () => {
    const desks = moved();
    const [one, two] = desks;
    run(desks, 20_000);
    for (const desk of desks) expect(states(desk)).toBe('node2 STOPPED, node1 STARTED');
    expect(two.waiting()).toBe('peer-runs-it');
    one.command({verb: 'switch', service: web, to: null});
    run(desks, 300);
    one.finish('done');
    run(desks, 1_000);
    two.finish('done');
    run(desks, 6_000);
    for (const desk of desks) expect(states(desk)).toBe('node2 STARTED');
    two.command({verb: 'stop', service: web});
    two.finish('done');
    run(desks, 20_000);
    expect(two.take()).toContain('run-plan start');
    expect(one.take()).not.toContain('run-plan start');
  });

  it('is waited for by the next daemon of the other one, until it is known to have nothing', () => {
    const facts = new Map([[web, {...startedHere, owner: false, lastAction: null, holder: node1}]]);
    const newcomer = new Desk(after, {node: node2, facts});
    newcomer.probe('down');
    newcomer.runUntil(4_000);
    expect(newcomer.state()).toBe('STOPPED');
    const desks = [new Desk(after, {facts: new Map([[web, startedHere]]), nowMs: 4_000}), newcomer];
    run(desks, 2_000);
    expect(newcomer.waiting()).toBe('peer-state-unknown');
    desks[0]!.probe('up');
    run(desks, 20_000);
    expect(states(newcomer)).toBe('node2 STOPPED, node1 STARTED');
  });

  it('does not delay the start on the node that ran the service last', () => {
    const facts = new Map([[web, startedHere]]);
    const desk = new Desk(after, {node: node2, facts});
    desk.probe('down');
    desk.finish('done');
    desk.probe('down');
    desk.runUntil(after.timing.deadMs);
    desk.probe('down');
    expect(desk.state()).toBe('STARTING');
  });

  it('the one that is named takes over from one that is not listed any more', () => {
    const node3 = nodeName('node3');
    const nodes = [node1, node2, node3];
    const three = (listed: readonly NodeName[]) =>
      clusterConfig({service: {nodes: listed}, change: {nodes}});
    const config = three(nodes);
    const desks = nodes.map((node) => new Desk(config, {node}));
    desks.forEach((desk, at) => desk.probe(at === 0 ? 'up' : 'down'));
    run(desks, 6_000);
    const without1 = {...three([node2, node3]), digest: 'fedcba9876543210'};
    for (const desk of desks) desk.give({type: 'reload', config: without1});
    run(desks, 2_000);
    desks[0]!.command({verb: 'switch', service: web, to: node3});
    run(desks, 300);
    desks[0]!.finish('done');
    run(desks, 2_000);
    expect(desks.map((desk) => desk.state())).toEqual(['none', 'STOPPED', 'STARTING']);
  });
});

describe('a node that is taken out of the cluster', () => {
  const alone = {...before, nodes: [node1]};

  it('must have left, or be known to be out: else what it runs would be started beside it', () => {
    const desks = [new Desk(before), new Desk(before, {node: node2})] as const;
    const [one, two] = desks;
    expect(whyRefused(one.engine, alone)).toBeNull();
    const facts = new Map([[web, {...startedHere, owner: false, holder: node2}]]);
    expect(whyRefused(new Desk(before, {facts}).engine, alone)).not.toBeNull();
    run(desks, 6_000);
    expect(whyRefused(one.engine, before)).toBeNull();
    expect(whyRefused(one.engine, alone)).toEqual([
      naming('node2 (alive)'),
      naming('node2', 'ha daemon stop'),
    ]);
    one.runUntil(20_000);
    expect(whyRefused(one.engine, alone)?.[1]).toContain('ha confirm-dead node2');
    one.command({verb: 'confirm-dead', node: node2});
    expect(whyRefused(one.engine, alone)).toBeNull();
    two.runUntil(20_000);
    run(desks, 2_000);
    two.probe('down');
    two.command({verb: 'shutdown', keep: false, keepMs: 0});
    run(desks, 1_000);
    expect(whyRefused(one.engine, alone)).toBeNull();
  });

  it('leaves nobody waiting for its fencing', () => {
    const desk = new Desk({...before, fences});
    desk.command({verb: 'fence', node: node2});
    desk.take();
    desk.give({type: 'reload', config: alone});
    expect(desk.take()).toContainEqual(naming(/^reply 5: /, 'node2'));
  });
});

describe('a reload that takes a node off a service', () => {
  const shared = clusterConfig({serviceClass: 'exclusive'});
  const only2 = {
    ...shared,
    digest: 'fedcba9876543210',
    services: [serviceConfig({serviceClass: 'exclusive', nodes: [node2]})],
  };

  it('leaves it one of its nodes until that one knows of it', () => {
    const desks = [new Desk(shared), new Desk(shared, {node: node2})] as const;
    const [one, two] = desks;
    for (const desk of desks) desk.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
    for (const desk of desks) desk.probe('down');
    run(desks, 6_000);
    two.give({type: 'reload', config: only2});
    two.command({verb: 'unfreeze', scope: {kind: 'node'}});
    two.probe('down');
    expect([two.state(), two.waiting()]).toEqual(['STOPPED', 'config-skew']);
    one.give({type: 'reload', config: only2});
    run(desks, 1_000);
    expect(two.state()).toBe('STARTING');
  });

  it('while it is silent does not let it go', () => {
    const desks = [new Desk(shared), new Desk(shared, {node: node2})] as const;
    const [one, two] = desks;
    one.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
    two.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
    for (const desk of desks) desk.probe('down');
    run(desks, 2_000);
    two.command({verb: 'unfreeze', scope: {kind: 'node'}});
    two.probe('down');
    two.runUntil(20_000);
    two.give({type: 'reload', config: only2});
    two.runUntil(40_000);
    expect(two.state()).toBe('STOPPED');
    two.command({verb: 'confirm-dead', node: node1});
    expect(two.state()).toBe('STARTING');
    expect(view(two.engine, two.nowMs).services[0]!.nodes).toEqual([node2]);
  });
});

it('what only a silent node had is not taken from it by a lease that did not bind it', () => {
  const only2 = clusterConfig({serviceClass: 'exclusive', disk: true, service: {nodes: [node2]}});
  const both = clusterConfig({serviceClass: 'exclusive', disk: true});
  const desks = [new Desk(only2), new Desk(only2, {node: node2})] as const;
  const [one, two] = desks;
  one.probe('down');
  two.probe('up');
  /** node1 writes the disk, and reads there what node2 has written. */
  const look = () => {
    const slot = two.effects.findLast((effect) => effect.type === 'write-slot');
    if (slot?.type === 'write-slot') {
      one.give({type: 'slot', disk, node: node2, bytes: slot.bytes});
    }
    for (const action of ['write', 'read'] as const) {
      one.give({type: 'disk-state', disk, action, issuedMs: one.nowMs, fault: null});
    }
  };
  for (let turn = 0; turn < 10; turn += 1) {
    run(desks, 1_000);
    look();
  }
  one.give({type: 'reload', config: {...both, digest: 'fedcba9876543210'}});
  for (let turn = 0; turn < 60; turn += 1) {
    one.runUntil(one.nowMs + 1_000);
    look();
  }
  expect([one.state(), one.waiting()]).toEqual(['STOPPED', 'config-skew']);
});
