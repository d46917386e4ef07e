/** The command that is offered after an edit ends its alarm, and touches only what differs. */

import {describe, expect, it} from 'vitest';
import {serviceChanges} from '../../../src/daemon/apply/service-changes.ts';
import type {ClusterConfig} from '../../../src/config/types.ts';
import {resourcesOutdatedBy} from '../../../src/engine/inventory/differences.ts';
import {view} from '../../../src/engine/index.ts';
import {naming} from '../../naming.ts';
import {part} from '../resources/bench.ts';
import {node1} from '../rig.ts';
import {app, files, ip, mount, Pair, type Host} from './hosts.ts';

const standby = 'standby = yes';
const [web, cron] = [app(1, 'web'), app(2, 'cron')];

function offered({desk}: Host): readonly string[] {
  return view(desk.engine, desk.nowMs).alarms.flatMap(({remedies}) => remedies);
}

function typeOn(host: Host, line: string): void {
  const [, verb, service, rids] = /^ha (\w+) (\w+)(?: --rid (\S+))?/.exec(line)!;
  host.type({verb, ...(rids !== undefined && {select: part(rids)})}, service!);
}

/** What `ha apply` says, after it has asked both nodes. */
function applied({one, two}: Pair, old: ClusterConfig, next: ClusterConfig): string {
  const isUp = (node: string, resource: string): boolean =>
    resourcesOutdatedBy((node === node1 ? one : two).desk.engine, next).includes(resource);
  const nodeOf = (service: string) => (service === 'shop' ? node1 : undefined);
  const ports = {config: () => old, nodeOf, frozen: () => new Set<never>(), isUp};
  return serviceChanges(ports, next, ['shop.conf'])[0]!.text;
}

const edits = [
  {
    name: 'one of two programs',
    before: ip(1, 1) + web + cron,
    after: ip(1, 1) + app(1, 'new') + cron,
    commands: ['ha restart shop --rid app#1'],
    done: ['stop web', 'start new'],
  },
  {
    name: 'a program, and one that restarts after it',
    before: ip(1, 1) + web + app(2, 'cron', 'restart_after = yes'),
    after: ip(1, 1) + app(1, 'new') + app(2, 'cron', 'restart_after = yes'),
    commands: ['ha restart shop --rid app#1,app#2'],
    done: ['stop cron', 'stop web', 'start new', 'start cron'],
  },
  {
    name: 'a removed program and a changed address',
    before: ip(1, 1) + web + cron,
    after: ip(1, 2) + web,
    commands: ['ha stop shop --rid app#2', 'ha restart shop --rid ip#1'],
    done: ['stop cron', 'stop .1', 'start .2'],
  },
  {
    name: 'storage, which programs use',
    before: mount(1) + web,
    after: mount(1).replace('sdq', 'sdr') + web,
    commands: ['ha restart shop'],
    done: ['stop web', 'stop mount', 'start mount', 'start web'],
  },
  {
    name: 'a program that runs on every node',
    before: ip(1, 1) + app(1, 'web', standby),
    after: ip(1, 1) + app(1, 'new', standby),
    commands: ['node2', 'node1'].map((node) => `ha restart shop --rid app#1 --node ${node}`),
    done: ['stop web', 'start new', 'stop web', 'start new'],
  },
  {
    name: 'the removal of such a program',
    before: ip(1, 1) + app(1, 'web', standby),
    after: ip(1, 1),
    commands: ['node2', 'node1'].map((node) => `ha stop shop --rid app#1 --node ${node}`),
    done: ['stop web', 'stop web'],
  },
];

describe.each(edits)('after an edit of $name', ({before, after, commands, done}) => {
  const [old, next] = [files({shop: before}), files({shop: after})];

  it('the status offers commands that end the alarm and touch nothing else', () => {
    const pair = new Pair(old).apply(next);
    expect([pair.two, pair.one].flatMap(offered)).toEqual(commands);
    for (const line of commands) {
      typeOn(line.endsWith('node2') ? pair.two : pair.one, line);
      pair.run();
    }
    expect([...pair.two.done, ...pair.one.done]).toEqual(done);
    expect([pair.one.alarms, pair.two.alarms]).toEqual([[], []]);
  });

  it('ha apply has named the same commands', () => {
    const text = applied(new Pair(old), old, next);
    expect(text.match(/ha (?:restart|stop) .*?(?=, then|$)/g)).toEqual(commands);
  });
});

it('a service is moved before standby storage is taken from under its program', () => {
  const withDisk = (disk: string) =>
    files({shop: `${mount(1).replace('sdq', disk)}${standby}\nshared = no\n${web}`});
  const pair = new Pair(withDisk('sdq')).apply(withDisk('sdr'));
  expect(offered(pair.one)).toEqual(['ha switch shop', 'ha restart shop --rid fs#1 --node node1']);
});

it('a restart of the service says which standby resource it has left as it was', () => {
  const pair = new Pair(files({shop: ip(1, 1) + app(1, 'web', standby)}));
  pair.apply(files({shop: ip(1, 1) + app(1, 'new', standby)})).one.type({verb: 'restart'}, 'shop');
  expect(pair.run().one.answers.at(-1)).toEqual(naming('ha restart shop --rid app#1 --node node1'));
});

it('a restart that fails leaves its resource to the repairs, and holds nothing down', () => {
  const withProgram = (name: string) => files({shop: ip(1, 1) + app(1, name, standby)});
  const pair = new Pair(withProgram('web'), (host) => host.failing.add('/opt/typo start'));
  typeOn(pair.apply(withProgram('typo')).two, 'ha restart shop --rid app#1');
  expect(pair.run().things).toBe('.1 web |');
  expect(pair.apply(withProgram('web')).things).toBe('.1 web | web');
});

it('a standby resource that is wanted is still not stopped without --force', () => {
  const pair = new Pair(files({shop: ip(1, 1) + app(1, 'web', standby)}));
  typeOn(pair.two, 'ha stop shop --rid app#1');
  expect([pair.run().two.answers.at(-1), pair.two.done]).toEqual([naming('--force'), []]);
});

describe.each([standby, 'optional = yes'])('a resource with %s that never started', (line) => {
  const retry = {startRetries: 0, retryDelayMs: 600_000, retryDelayMaxMs: 600_000};
  const [wrong, right] = ['typo', 'web']
    .map((name) => files({shop: ip(1, 1) + app(1, name, line)}))
    .map((config) => ({...config, services: config.services.map((one) => ({...one, retry}))}));

  it('is started by its corrected path, and needs no restart', () => {
    const pair = new Pair(wrong!, (host) => host.failing.add('/opt/typo start')).run(120_000);
    expect(applied(pair, wrong!, right!)).not.toContain('ha restart');
    expect(pair.apply(right!).one.alarms).not.toContainEqual(naming('RESTART_PENDING'));
    // Nothing starts an optional resource by itself.
    if (line !== standby) typeOn(pair.one, offered(pair.one).at(-1)!);
    expect([pair.run().one.alarms, pair.two.alarms]).toEqual([[], []]);
    expect([pair.one.things, pair.two.things]).toContain('.1 web');
  });

  it('keeps its old settings while its program may still run', () => {
    const pair = new Pair(wrong!, (host) => {
      host.failing.add('/opt/typo start');
      host.unproven.add('typo');
    });
    expect(pair.apply(right!).one.alarms).toContainEqual(naming('RESTART_PENDING'));
    expect(pair.one.up.has('web')).toBe(false);
  });
});
