/** What `ha clear` forgets, and when. */

import {expect, test} from 'vitest';
import {resourceId} from '../../src/base/common/ids.ts';
import {naming} from '../naming.ts';
import {clusterConfig, Desk, web} from './rig.ts';

test('a refused clear only probes, and a confirmed one resets the counters', () => {
  const desk = new Desk(clusterConfig({service: {orchestrate: 'no'}}));
  desk.probe('down');
  desk.runUntil(6_000);
  desk.command({verb: 'start', service: web});
  desk.finish('done');
  desk.probe('up');
  desk.command({verb: 'stop', service: web});
  desk.finish('failed', false);
  desk.probe('unknown');
  expect(desk.state()).toBe('STOP_FAILED');
  const service = desk.engine.byName.get(web)!;
  service.takenOverAtMs = 6_000;
  service.restarts.set(resourceId('app#1'), {hasFailed: true, count: 1, atMs: 6_000});
  const counters = () => [
    service.takenOverAtMs,
    service.restarts.size,
    service.reprobe.request.lifts,
  ];
  desk.take();

  desk.command({verb: 'clear', service: web, confirmStopped: false});
  const effects = desk.take().join('\n');
  expect(effects).toEqual(naming(/\nreply 107: .*node1.*ha clear web --confirm-stopped/));
  expect(effects).toMatch(/^probe/m);
  expect(counters()).toEqual([6_000, 1, 0]);

  desk.command({verb: 'clear', service: web, confirmStopped: true});
  expect(desk.state()).toBe('STOPPED');
  expect(counters()).toEqual([null, 0, 0]);
});
