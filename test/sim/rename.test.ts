/** A service is renamed or removed at awkward moments, in the simulator. */

import {describe, expect, it} from 'vitest';
import {serviceName} from '../../src/base/common/ids.ts';
import {whyRefused} from '../engine/rig.ts';
import {Stage} from './stage.ts';

const [web, shop] = [serviceName('web'), serviceName('shop')];
const rename = 'edit node1 rename web shop; reload node2';

function staged(text: string): Stage {
  const lines = `cluster; service web; boot node1; boot node2; run 20s; ${text}`;
  return new Stage(lines.replaceAll('; ', '\n'));
}

function play(stage: Stage, text: string, ms = 20_000): void {
  for (const line of text.split('; ')) stage.do(line);
  stage.run(ms);
}

const states = (stage: Stage): string =>
  ['node1', 'node2']
    .flatMap((node) => stage.engine(node).services)
    .map(({config, state}) => `${config.name} ${state}`)
    .join(', ');

const plans = (stage: Stage): readonly string[] =>
  stage.records
    .filter(({kind}) => kind === 'plan')
    .map(({node, service, data}) => `${String(data['kind'])} ${service} ${node}`);

describe('a renamed service', () => {
  it('keeps running with its epoch and its deadline, and moves under the new name', () => {
    const stage = staged('run 1s');
    const {epoch} = stage.engine('node1').byName.get(web)!;
    stage.effectsOf('node1');
    play(stage, rename);
    expect(states(stage)).toBe('shop STARTED, shop STOPPED');
    expect(stage.engine('node1').byName.get(shop)).toMatchObject({epoch, owner: true});
    const orders = stage
      .effectsOf('node1')
      .flatMap((one) => (one.type === 'guard' && one.order.released === 'others' ? one.order : []));
    const held = orders.map(({terms}) => terms.flatMap(({services}) => services).join());
    expect([...new Set(held)]).toEqual(['web']);
    expect(stage.order('node1', 'switch shop')?.exit).toBe(0);
    expect(plans(stage)).toEqual(['start web node1', 'stop shop node1', 'start shop node2']);
    expect(stage.engine('node1').byName.get(shop)!.startedAs).toBeNull();
    expect(stage.broken).toEqual([]);
  });

  it('is taken over when its node dies', () => {
    const stage = staged(`${rename}; run 2s; crash node1; run 60s`);
    expect(plans(stage)).toEqual(['start web node1', 'start shop node2']);
    expect(stage.broken).toEqual([]);
  });

  it.each([
    ['stop web', 'shop FROZEN_STOP, shop FROZEN_STOP'],
    ['freeze web', 'shop FROZEN_START, shop FROZEN_STOP'],
  ])('stays as it is after %s, also on a node that boots with the new files', (order, end) => {
    const stage = staged('run 1s');
    play(stage, `ha-all node1 ${order}`);
    const before = plans(stage);
    play(stage, 'crash node2');
    play(stage, `${rename}; boot node2`, 60_000);
    expect(states(stage)).toBe(end);
    expect(plans(stage)).toEqual(before);
  });

  it('stays stopped for a node that can not tell that it was renamed, until it is started', () => {
    const stage = staged('ha-all node1 stop web; run 10s; crash node2; run 20s');
    play(stage, 'ha node1 confirm-dead node2', 1_000);
    play(stage, 'edit node1 rename web shop');
    expect(stage.engine('node1').byName.has(shop)).toBe(true);
    play(stage, 'reinstall node2; boot node2', 40_000);
    expect(states(stage)).toBe('shop FROZEN_STOP, shop FROZEN_STOP');
    play(stage, 'ha-all node2 unfreeze shop');
    expect(states(stage)).toBe('shop STARTED, shop STOPPED');
    expect(stage.broken).toEqual([]);
  });

  it('gets no order back that was lifted while a node was off', () => {
    const stage = staged('ha-all node1 stop web; run 10s; crash node2; run 20s');
    play(stage, 'ha node1 confirm-dead node2; ha-all node1 unfreeze web');
    play(stage, rename);
    play(stage, 'boot node2', 40_000);
    expect(states(stage)).toBe('shop STARTED, shop STOPPED');
    expect(stage.broken).toEqual([]);
  });

  it.each([
    ['after', `${rename}; run 2s; kill-daemon node1; start-daemon node1`],
    ['during', `kill-daemon node1; ${rename}; start-daemon node1`],
  ])('is known by the daemon that starts %s the rename', (_when, text) => {
    const stage = staged(`${text}; run 30s`);
    expect(states(stage)).toBe('shop STARTED, shop STOPPED');
    expect(stage.engine('node1').byName.get(shop)!.startedAs?.name).toBe('web');
    expect(plans(stage)).toEqual(['start web node1']);
    expect(stage.broken).toEqual([]);
  });

  it('keeps its old name from a new service, until it was restarted', () => {
    const stage = staged(`${rename}; run 5s`);
    const engine = stage.engine('node1');
    const [own] = engine.config.services;
    const both = {...engine.config, services: [own!, {...own!, name: web}]};
    expect(whyRefused(engine, both)).not.toBeNull();
    expect(whyRefused(engine, {...both, services: both.services.slice(1)})).toBeNull();
    expect(stage.order('node1', 'restart shop')?.exit).toBe(0);
    expect(whyRefused(engine, both)).toBeNull();
  });
});

it.each([
  ['after', 'edit node1 remove web; reload node2; run 2s; kill-daemon node1; start-daemon node1'],
  ['during', 'kill-daemon node1; edit node1 remove web; reload node2; start-daemon node1'],
])('a removed service can be stopped by the daemon that starts %s that', (_when, text) => {
  const stage = staged(`${text}; run 20s`);
  expect(states(stage)).toBe('web STARTED');
  expect(stage.order('node1', 'stop web')?.exit).toBe(0);
  play(stage, 'kill-daemon node1; start-daemon node1', 0);
  expect(states(stage)).toBe('');
  expect(plans(stage)).toEqual(['start web node1', 'stop web node1']);
});
