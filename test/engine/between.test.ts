/** What changes between an order and its effect, or between a question and its answer. */

import {describe, expect, it} from 'vitest';
import {plainPlacement} from '../../src/config/options/placement.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {naming} from '../naming.ts';
import {clusterConfig, Desk, freeze, node1, node2, run, startedHere, web} from './rig.ts';

const node3 = nodeName('node3');
const scope = {kind: 'service', service: web} as const;
const replies = (desk: Desk) => desk.take().filter((line) => line.startsWith('reply'));

/** Runs here, by an order. */
function running(change = {}): Desk {
  const desk = new Desk(clusterConfig({service: {orchestrate: 'no', ...change}}));
  desk.probe('down');
  desk.runUntil(6_000);
  desk.command({verb: 'start', service: web});
  desk.finish('done');
  desk.probe('up');
  desk.take();
  return desk;
}

describe('an answer that is older than the last action', () => {
  it('does not mark a service as stopped that was started during the probe', () => {
    const desk = new Desk(clusterConfig({service: {orchestrate: 'no'}}));
    desk.probe('down');
    desk.runUntil(6_000);
    desk.command({verb: 'probe', service: web});
    desk.command({verb: 'start', service: web});
    desk.finish('done');
    desk.probe('down');
    expect(desk.state()).toBe('STARTED');
  });

  it('does not mark a service as started that was stopped during the probe', () => {
    const desk = running();
    desk.command({verb: 'probe', service: web});
    desk.command({verb: 'stop', service: web});
    desk.finish('done');
    desk.probe('up');
    expect(desk.state()).toBe('STOPPED');
  });

  it('is ignored after an unfreeze, which waits for a new probe', () => {
    const desk = new Desk(clusterConfig({service: {orchestrate: 'no'}}));
    desk.probe('down');
    desk.runUntil(6_000);
    desk.command({verb: 'freeze', scope, freeze});
    desk.command({verb: 'probe', service: web});
    desk.command({verb: 'unfreeze', scope});
    desk.probe('down');
    expect(desk.state()).toBe('UNKNOWN');
    desk.probe('up');
    expect(desk.state()).toBe('STARTED');
  });
});

describe('an order to start', () => {
  it('what runs already is over with its answer', () => {
    const desk = running();
    desk.command({verb: 'start', service: web});
    expect(replies(desk)).toEqual([naming(/^reply 0: /, 'web', 'STARTED', 'node1')]);
    expect(desk.engine.byName.get(web)!.pendingStart.kind).toBeNull();
  });

  it('a part that was refused leaves the next start whole', () => {
    const desk = new Desk(clusterConfig({service: {orchestrate: 'no'}}));
    desk.probe('down');
    desk.runUntil(6_000);
    desk.command({verb: 'drain', freeze});
    const select = {rid: 'script', tags: null, subset: null, upto: null, downto: null};
    desk.command({verb: 'start', service: web, select});
    expect(desk.engine.byName.get(web)!.pendingStart.part).toBeNull();
  });

  it.each([
    ['a freeze', {verb: 'freeze', scope, freeze}],
    ['a stop', {verb: 'stop', service: web}],
  ] as const)('is answered when %s takes it back', (_what, command) => {
    const desk = new Desk(clusterConfig({service: {orchestrate: 'no'}}));
    desk.probe('down');
    desk.runUntil(6_000);
    const id = desk.command({verb: 'start', service: web});
    desk.command(command);
    desk.finish('done');
    if (desk.state() === 'STOPPING') desk.finish('done');
    desk.runUntil(7_000);
    expect(desk.engine.commandsInProgress.has(id)).toBe(false);
  });

  it('is cut short by a stop, which waits for no script that hangs', () => {
    const desk = new Desk(clusterConfig({}));
    desk.probe('down');
    desk.runUntil(6_000);
    expect(desk.state()).toBe('STARTING');
    desk.command({verb: 'stop', service: web});
    expect(desk.take()).toContain('abort-plan');
  });

  it('is answered at last though nothing happens any more', () => {
    const desk = running();
    desk.command({verb: 'stop', service: web});
    desk.take();
    desk.runUntil(600_000);
    expect(replies(desk)).toEqual([naming(/^reply 75: /, 'stop web')]);
  });

  it('is answered in plain words if a command for a part takes too long', () => {
    const desk = running();
    const select = {rid: 'script', tags: null, subset: null, upto: null, downto: null};
    desk.command({verb: 'stop', service: web, select});
    desk.take();
    desk.runUntil(600_000);
    expect(replies(desk)).toMatchSnapshot();
  });
});

describe('a restart', () => {
  it.each([
    [
      'the node is frozen',
      'none',
      /^reply 6: web: this node was frozen .*ha unfreeze --node node1$/,
    ],
    [
      'a silent node may run it',
      'data',
      /^reply \d+: web was not restarted, because it would stay down after the stop: node2 has /,
    ],
  ] as const)('takes nothing down where %s', (_what, serviceClass, said) => {
    const desk = new Desk(clusterConfig({serviceClass}));
    desk.probe('up');
    desk.runUntil(10_000);
    if (serviceClass === 'none') desk.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
    desk.take();
    desk.command({verb: 'restart', service: web});
    expect(replies(desk)).toEqual([expect.stringMatching(said)]);
    expect(desk.state()).toBe('STARTED');
  });
});

describe('a freeze that is lifted while the action runs that it waits for', () => {
  it('does not come all the same', () => {
    const desk = running();
    desk.command({verb: 'freeze-stop', service: web, freeze});
    desk.command({verb: 'unfreeze', scope});
    desk.finish('done');
    expect(desk.state()).toBe('STOPPED');
    desk.probe('down');
    desk.probe('down');
    desk.command({verb: 'start', service: web});
    desk.command({verb: 'freeze', scope, freeze});
    desk.command({verb: 'unfreeze', scope});
    desk.finish('done');
    expect(desk.state()).toBe('STARTED');
  });
});

it('a drain names a service as UNKNOWN if it has not been probed yet', () => {
  const desk = new Desk(clusterConfig({}), {facts: new Map([[web, startedHere]])});
  desk.command({verb: 'drain', freeze});
  expect(replies(desk)).toEqual([naming(/^reply 1: /, 'node1', 'web', 'UNKNOWN')]);
});

it('a stop is no hand-over between nodes that do not run it', () => {
  const nodes = [node1, node2, node3];
  const config = clusterConfig({service: {nodes}, change: {nodes}});
  const desks = nodes.map((node) => new Desk(config, {node}));
  desks.forEach((desk, at) => desk.probe(at === 0 ? 'up' : 'down'));
  run(desks, 6_000);
  for (const desk of desks.slice(1)) desk.command({verb: 'stop', service: web});
  expect(desks.map((desk) => desk.state())).toEqual(['STARTED', 'FROZEN_STOP', 'FROZEN_STOP']);
});

it('a restart where a placement wants it goes to nobody else', () => {
  const placement = {...plainPlacement, policy: 'load avg'} as const;
  const config = clusterConfig({service: {placement}});
  const [one, two] = [new Desk(config), new Desk(config, {node: node2})] as const;
  one.give({type: 'load', load: {steps: 9, score: 1}});
  two.give({type: 'load', load: {steps: 1, score: 9}});
  run([one, two], 2_000);
  for (const desk of [one, two]) desk.probe('down');
  run([one, two], 2_000);
  two.finish('done');
  two.probe('up');
  run([one, two], 60_000);
  two.command({verb: 'restart', service: web});
  two.finish('done');
  run([one, two], 2_000);
  expect([one.state(), two.state()]).toEqual(['STOPPED', 'STARTING']);
});
