import {describe, expect, it} from 'vitest';
import type {ResourceConfig, ServiceConfig} from '../../../src/config/types.ts';
import {mergeProbes} from '../../../src/failover/merge-probes.ts';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import {part, resource} from '../resources/bench.ts';
import {clusterConfig, Desk, node1, serviceConfig, web} from '../rig.ts';

const shop = serviceName('shop');
const a = resource('a', {script: '/opt/a'});
const b = resource('b', {script: '/opt/b'});

function service(name: string, resources: readonly ResourceConfig[]): ServiceConfig {
  return serviceConfig({name: serviceName(name), nodes: [node1], resources, restarts: 3});
}

/** One node on which all of `first` run, started by this daemon. */
function node(...first: readonly ServiceConfig[]) {
  const files = (services: readonly ServiceConfig[]) =>
    clusterConfig({change: {nodes: [node1], services}});
  const desk = new Desk(files(first));
  const known = new Map(first.map((one) => [one.name, one]));
  const made = {
    desk,
    reload(...services: readonly ServiceConfig[]): void {
      for (const one of services) known.set(one.name, one);
      desk.give({type: 'reload', config: files(services)});
    },
    /** The resources in `up` are up, the others down. */
    see(name: string, up: string, verifiable = true): void {
      const {resources} = known.get(serviceName(name))!;
      const probes = resources.map(({rid}) => {
        const state = verifiable ? (up.includes(rid) ? 'up' : 'down') : 'unknown';
        return {rid, state, verifiable, detail: ''} as const;
      });
      const probe = mergeProbes(probes, resources);
      desk.give({type: 'probe-result', service: serviceName(name), probe});
    },
    /** Lets the plans since the last call succeed, and returns them as `start web a b`. */
    plans(): string[] {
      const plans = desk.effects
        .splice(0)
        .flatMap((one) => ('plan' in one && one.type === 'run-plan' ? [one.plan] : []));
      const outcome = {kind: 'done', clean: true, detail: '', durationMs: 1} as const;
      for (const {id, service: name} of plans) {
        desk.give({type: 'plan-result', plan: id, service: name, outcome});
      }
      return plans.map((one) =>
        [one.kind, one.service, ...one.steps.map(({rid}) => rid)].join(' '),
      );
    },
    states(): string {
      desk.runUntil(desk.nowMs + 2_000);
      return desk.engine.services.map(({config, state}) => `${config.name} ${state}`).join(', ');
    },
  };
  for (const {name} of first) made.see(name, '');
  desk.runUntil(10_000);
  expect(made.plans()).toHaveLength(first.length);
  return made;
}

describe('a service that is removed while its start waits', () => {
  /** Its probe finds only what it shares with `web`, so it is neither up nor down. */
  function waiting() {
    const one = node(service('web', [a]));
    one.reload(service('web', [a]), service('shop', [a, b]));
    one.see('shop', 'a');
    one.desk.command({verb: 'start', service: shop});
    one.see('shop', 'a');
    expect(one.states()).toBe('web STARTED, shop UNKNOWN');
    return one;
  }
  const exitsOf = ({effects}: Desk) =>
    effects.flatMap((one) => (one.type === 'reply' ? one.answer.exit : []));

  it('is forgotten without a stop, and the command fails', () => {
    const one = waiting();
    one.reload(service('web', [a]));
    expect(one.states()).toBe('web STARTED');
    expect(exitsOf(one.desk)).toEqual([exitCodes.noProof]);
    expect(one.plans()).toEqual([]);
  });

  it('is forgotten also if the command has long ceased to wait', () => {
    const one = waiting();
    const [order] = one.desk.engine.commandsInProgress.values();
    one.desk.runUntil(order!.deadlineMs + 2_000);
    expect(exitsOf(one.desk)).toEqual([exitCodes.running]);
    one.reload(service('web', [a]));
    expect(one.states()).toBe('web STARTED');
  });
});

describe('a service that is removed while it runs', () => {
  it('is not repaired, and gets its stop when all of it is down', () => {
    const one = node(service('web', [a, b]));
    one.reload();
    one.see('web', 'a');
    expect(one.plans()).toEqual([]);
    expect(one.desk.waiting()).toBe('service-removed');
    one.see('web', '');
    expect(one.plans()).toEqual(['stop web b a']);
    expect(one.states()).toBe('');
  });

  it.each([
    {verb: 'restart', service: web},
    {verb: 'restart', service: web, select: part('a')},
    {verb: 'start', service: web, select: part('a')},
  ] as const)('refuses %j', (command) => {
    const one = node(service('web', [a, b]));
    one.reload();
    one.desk.command(command);
    expect(one.desk.effects.find(({type}) => type === 'reply')).not.toMatchObject({
      answer: {exit: 0},
    });
    expect(one.plans()).toEqual([]);
  });

  it('does not get the second half of a restart', () => {
    for (const more of [{}, {select: part('a')}]) {
      const one = node(service('web', [a]));
      one.desk.command({verb: 'restart', service: web, ...more});
      one.reload();
      expect(one.plans()).toEqual(['stop web a']);
      one.states();
      expect(one.plans()).toEqual([]);
    }
  });

  it('is repaired again when its file is back', () => {
    const one = node(service('web', [a]));
    one.reload();
    one.reload(service('web', [a]));
    one.see('web', '');
    expect(one.plans()).toEqual(['start web a']);
  });

  it('is forgotten without a stop once another service has adopted everything', () => {
    const one = node(service('web', [a, b]));
    one.reload(service('shop', [a, {...b, stopMs: 1, monitor: !b.monitor}]));
    one.see('shop', 'ab');
    expect(one.states()).toBe('shop STARTED');
    expect(one.desk.effects.filter(({type}) => type === 'adopt')).toMatchObject(
      [a, b].map(({rid}) => ({from: {service: 'web', rid}, to: {service: 'shop', rid}})),
    );
    expect(one.plans()).toEqual([]);
  });

  it('stops only what no other service has adopted', () => {
    const one = node(service('web', [a, b]));
    one.reload(service('shop', [a]));
    one.see('shop', 'a');
    one.desk.command({verb: 'stop', service: web});
    expect(one.plans()).toEqual(['stop web b']);
  });

  it('leaves a resource to the running service into whose file it was moved', () => {
    const one = node(service('web', [a]), service('shop', [b]));
    one.reload(service('shop', [a, b]));
    one.see('shop', 'ab');
    one.see('shop', 'ab');
    expect(one.states()).toBe('shop STARTED');
    expect(one.plans()).toEqual([]);
  });

  it('keeps a resource whose script also serves another service', () => {
    const one = node(service('web', [a]), service('shop', [a]));
    one.reload(service('shop', [a]));
    one.desk.command({verb: 'stop', service: web});
    expect(one.plans()).toEqual(['stop web a']);
  });

  it('holds back another service that can not see the resources, until it is stopped', () => {
    const one = node(service('web', [a]));
    one.reload(service('shop', [{...a, monitor: !a.monitor}]));
    one.see('shop', '', false);
    expect(one.states()).toBe('web STARTED, shop UNKNOWN');
    expect(one.desk.engine.byName.get(shop)!.waiting?.reason).toBe('thing-held');
    one.desk.command({verb: 'stop', service: web});
    expect(one.plans()).toEqual(['stop web a']);
    one.see('shop', '', false);
    one.states();
    expect(one.plans()).toEqual(['start shop a']);
  });
});
