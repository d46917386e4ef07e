/** A service that another cluster manager still runs is not started or stopped by a command. */

import {expect, test} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import type {Command} from '../../src/engine/index.ts';
import type {ResourceProbe} from '../../src/failover/types.ts';
import {clusterConfig, Desk, run, web} from './rig.ts';

test.each<Command>([
  {verb: 'start', service: web},
  {verb: 'start', service: web, force: true},
  {verb: 'stop', service: web},
  {verb: 'restart', service: web},
  {verb: 'switch', service: web, to: null},
])('%j is refused, and runs no action', (command) => {
  const desk = new Desk(clusterConfig({}));
  const {rid} = desk.engine.services[0]!.config.resources[0]!;
  const seen = {rid, state: 'unknown', detail: '', watched: 'managed'} as ResourceProbe;
  const probe = {state: 'unknown', partial: false, verifiable: true, resources: [seen]} as const;
  desk.give({type: 'probe-result', service: web, probe});
  run([desk], 500);
  desk.take();
  desk.command(command);
  run([desk], 500);
  expect(desk.effects.filter(({type}) => type === 'run-plan')).toEqual([]);
  expect(desk.effects.find(({type}) => type === 'reply')).toMatchObject({
    answer: {exit: exitCodes.unsafe},
  });
});
