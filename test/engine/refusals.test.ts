/** What is refused says why, with the exit code that a script can act on. */

import {describe, expect, it} from 'vitest';
import {view} from '../../src/engine/index.ts';
import {decodeFrame} from '../../src/heartbeat/decode-frame.ts';
import {encodeFrame} from '../../src/heartbeat/encode-frame.ts';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import {frameBytesMax, ordersMax} from '../../src/base/common/limits.ts';
import {naming} from '../naming.ts';
import {bothFences} from './fenced-pair.ts';
import {clusterConfig, cross, Desk, freeze, node1, node2, run, web} from './rig.ts';

const replies = (desk: Desk) => desk.take().filter((line) => line.startsWith('reply'));

describe('an order for a frozen service', () => {
  it.each([[{verb: 'switch', service: web, to: null}], [{verb: 'restart', service: web}]] as const)(
    '%j is refused as frozen, with the way out',
    (command) => {
      const desk = new Desk(clusterConfig({}));
      desk.probe('up');
      desk.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze});
      desk.take();
      desk.command(command);
      expect(replies(desk)).toEqual([naming(/^reply 6: /, 'FROZEN_START', 'ha unfreeze web')]);
    },
  );
});

describe('an order for a service that is being started', () => {
  it.each([[{verb: 'switch', service: web, to: null}], [{verb: 'restart', service: web}]] as const)(
    '%j is refused with the command that waits for the start',
    (command) => {
      const desk = new Desk(clusterConfig({}));
      desk.probe('down');
      desk.runUntil(6_000);
      expect(desk.state()).toBe('STARTING');
      desk.take();
      desk.command(command);
      expect(replies(desk)).toEqual([
        naming(/^reply 109: /, 'STARTING', 'ha start web --node node1'),
      ]);
      desk.command({verb: 'start', service: web});
      expect(replies(desk)).toEqual([]);
      desk.finish('done');
      expect(replies(desk)).toEqual([naming(/^reply 0: /, 'web', 'STARTED', 'node1')]);
    },
  );
});

describe('a start that a freeze or a drain forbids', () => {
  it.each([
    ['the cluster', {verb: 'freeze', scope: {kind: 'cluster'}, freeze}, 'ha unfreeze --all'],
    ['the node', {verb: 'freeze', scope: {kind: 'node'}, freeze}, 'ha unfreeze --node node1'],
    ['a drain', {verb: 'drain', freeze}, 'ha undrain node1'],
  ] as const)('names what lifts that of %s', (_what, command, lift) => {
    const desk = new Desk(clusterConfig({}));
    desk.probe('down');
    desk.command(command);
    desk.take();
    desk.command({verb: 'start', service: web});
    expect(replies(desk)).toEqual([naming(/^reply 6: web: /, new RegExp(`: ${lift}$`))]);
  });

  it('is explained by the freeze that holds it', () => {
    const desk = new Desk(clusterConfig({}));
    desk.probe('down');
    desk.command({verb: 'freeze', scope: {kind: 'cluster'}, freeze});
    expect(desk.waiting()).toBe('cluster-frozen');
  });
});

it('a drain that is refused as one too many does not drain the node', () => {
  const desk = new Desk(clusterConfig({}));
  const other = new Desk(clusterConfig({}), {node: node2});
  desk.probe('up');
  other.probe('down');
  run([desk, other], 6_000);
  desk.command({verb: 'drain', freeze});
  run([desk, other], 300);
  // A drain only stays open while its own services move, so the others are copies of this one.
  const open = desk.engine.drains[0]!;
  desk.engine.drains = Array.from({length: ordersMax}, () => ({...open}));
  desk.command({verb: 'undrain'});
  expect(replies(desk)).toEqual(['reply 0: node1 accepts services again']);
  desk.command({verb: 'drain', freeze});
  expect(desk.take()).toContainEqual(naming(/^reply 109: /, ordersMax));
  expect(desk.engine.facts.drained).toBeNull();
});

describe('a command that is refused as one too many', () => {
  /** A node on which web runs, and which has the maximum number of commands in progress. */
  const crowded = () => {
    const db = serviceName('db');
    const desk = new Desk(clusterConfig({}));
    const other = new Desk(clusterConfig({}), {node: node2});
    desk.probe('up');
    other.probe('down');
    run([desk, other], 6_000);
    for (let id = 1_000; id < 1_000 + ordersMax; id += 1) {
      const waiting = {id, verb: 'stop', actor: 'root', service: db, target: null, along: []};
      desk.engine.commandsInProgress.set(id, {
        ...waiting,
        startedMs: 0,
        deadlineMs: Infinity,
        epoch: 0,
      });
    }
    desk.take();
    return desk;
  };

  it.each([
    {verb: 'stop', service: web},
    {verb: 'restart', service: web},
    {verb: 'switch', service: web, to: null},
    {verb: 'freeze-stop', service: web, freeze},
  ] as const)('changes nothing: $verb', (command) => {
    const desk = crowded();
    desk.command(command);
    expect(replies(desk)).toEqual([naming(/^reply 109: /, ordersMax)]);
    expect(desk.state()).toBe('STARTED');
  });

  it('does not keep the operator from freezing the service', () => {
    const desk = crowded();
    desk.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze});
    expect(desk.state()).toBe('FROZEN_START');
  });
});

describe('a stop that failed', () => {
  const stuck = () => {
    const desk = new Desk(clusterConfig({}));
    desk.probe('up');
    desk.command({verb: 'freeze-stop', service: web, freeze});
    desk.finish('failed', false);
    expect(desk.state()).toBe('STOP_FAILED');
    desk.take();
    return desk;
  };

  it('is not cleared by a confirmation while a probe finds the service up', () => {
    const desk = stuck();
    desk.probe('up');
    desk.command({verb: 'clear', service: web, confirmStopped: true});
    expect(replies(desk)).toEqual([
      naming(/^reply 107: /, 'STOP_FAILED', 'ha stop web --node node1'),
    ]);
    expect(desk.state()).toBe('STOP_FAILED');
    desk.probe('unknown');
    desk.command({verb: 'clear', service: web, confirmStopped: true});
    expect(desk.state()).toBe('FROZEN_STOP');
  });

  it('is not said to be lifted by an unfreeze', () => {
    const desk = stuck();
    desk.command({verb: 'restart', service: web});
    expect(replies(desk)).toEqual(['reply 1: web is STOP_FAILED here']);
  });
});

it('a node can be confirmed dead as soon as it is silent', () => {
  const [desk, other] = [node1, node2].map((node) => new Desk(clusterConfig({}), {node}));
  run([desk!, other!], 6_000);
  desk!.take();
  const confirm = () => {
    desk!.command({verb: 'confirm-dead', node: node2});
    return replies(desk!);
  };
  expect(confirm()).toEqual([naming(/^reply 107: /, 'node2', 'heartbeat', 'ha status')]);
  desk!.runUntil(desk!.nowMs + 10_000);
  desk!.take();
  expect(confirm()).toEqual([naming(/^reply 0: /, 'node2', 'powered off')]);
});

it('a start of what runs on another node names the switch', () => {
  const [desk, other] = [node1, node2].map((node) => new Desk(clusterConfig({}), {node}));
  desk!.probe('down');
  other!.probe('up');
  cross(other!, desk!);
  cross(desk!, other!);
  cross(other!, desk!);
  desk!.take();
  desk!.command({verb: 'start', service: web});
  expect(replies(desk!)).toEqual([
    naming(/^reply 106: /, 'STARTED', 'node2', 'ha switch web --to node1'),
  ]);
});

describe('a switch', () => {
  const running = () => {
    const desk = new Desk(clusterConfig({}));
    desk.probe('up');
    desk.take();
    return desk;
  };

  it('to the node that runs it is done already', () => {
    const desk = running();
    desk.command({verb: 'switch', service: web, to: node1});
    expect(replies(desk)).toEqual(['reply 0: web runs on node1 already']);
  });

  it('to a silent node says no more of it than that', () => {
    const desk = running();
    desk.runUntil(10_000);
    desk.take();
    desk.command({verb: 'switch', service: web, to: node2});
    expect(replies(desk)).toEqual([naming(/^reply 1: /, 'web', 'node2', 'silent')]);
  });

  it('to a node that could not start it says so', () => {
    const desk = running();
    const other = new Desk(clusterConfig({}), {node: node2});
    other.probe('down');
    const {auth} = desk.engine;
    /** Who lacks a right, say. */
    const unable = (bytes: Uint8Array): Uint8Array => {
      const frame = decodeFrame(bytes, auth);
      if (!frame.ok) throw new Error(frame.error);
      const reports = frame.value.reports.map((report) => ({...report, unable: true}));
      return encodeFrame({...frame.value, reports}, {budgetBytes: frameBytesMax, auth}).bytes;
    };
    for (let atMs = 100; atMs < 3_000; atMs += 100) {
      for (const one of [desk, other]) one.runUntil(atMs);
      cross(desk, other, unable);
    }
    desk.command({verb: 'switch', service: web, to: null});
    expect(replies(desk)).toEqual([naming(/^reply 1: /, 'STOPPED', 'ha explain web --node node2')]);
  });
});

describe('a takeover', () => {
  it('is promised only of services whose class has its proof', () => {
    const {services, ...config} = clusterConfig({});
    const db = {...services[0]!, name: serviceName('db'), serviceClass: 'exclusive'} as const;
    const desk = new Desk({...config, services: [...services, db]});
    expect(view(desk.engine, 0).takeover).toMatchObject({possible: true, except: ['db']});
  });

  it('needs no fence device for a node that can not run the service', () => {
    const node3 = nodeName('node3');
    const method = {kind: 'command', off: ['/opt/off'], status: null} as const;
    const fences = bothFences.map((fence) => ({...fence, method}));
    const change = {nodes: [node1, node2, node3], fences};
    const {services, ...config} = clusterConfig({serviceClass: 'data', change});
    const db = {...services[0]!, name: serviceName('db'), nodes: [node1, node3]};
    const desk = new Desk({...config, services: [...services, db]});
    expect(view(desk.engine, 0).takeover).toMatchObject({possible: true, except: ['db']});
  });

  it('is not promised of a service that only an order moves to the disaster site', () => {
    const {services, ...config} = clusterConfig({});
    const [first] = services;
    expect(view(new Desk({...config, services}).engine, 0).takeover.possible).toBe(true);
    const apart = {...first!, drpnodes: [node2]};
    const {takeover} = view(new Desk({...config, services: [apart]}).engine, 0);
    expect(takeover).toMatchObject({possible: false, source: 'none'});
  });

  it.each(['frozen', 'drained', 'clusterFrozen'] as const)(
    'is not promised by a node that is %s',
    (mode) => {
      const desk = new Desk(clusterConfig({}));
      desk.probe('down');
      expect(view(desk.engine, 0).takeover.possible).toBe(true);
      const verb = mode === 'drained' ? 'drain' : 'freeze';
      const scope = {kind: mode === 'clusterFrozen' ? 'cluster' : 'node'} as const;
      desk.command(verb === 'drain' ? {verb, freeze} : {verb, scope, freeze});
      expect(desk.engine.facts[mode]).not.toBeNull();
      expect(view(desk.engine, 0).takeover.possible).toBe(false);
    },
  );
});

it.each([
  [{verb: 'freeze', scope: {kind: 'node'}, freeze}, 'freeze of this node'],
  [{verb: 'freeze', scope: {kind: 'cluster'}, freeze}, 'freeze of the whole cluster'],
  [{verb: 'unfreeze', scope: {kind: 'service', service: web}}, 'unfreeze of web'],
  [{verb: 'switch', service: web, to: node2}, 'switch to node2'],
  [{verb: 'fence', node: node2}, 'fence of node2'],
] as const)('an order is recorded with what it is about: %j', (command, expected) => {
  const desk = new Desk(clusterConfig({}));
  desk.command(command);
  const details = desk.effects.flatMap((effect) =>
    effect.type === 'record' && effect.entry.kind === 'command' ? effect.entry.cause.detail : [],
  );
  expect(details).toEqual([`${expected} ordered by root@pts/0`]);
});
