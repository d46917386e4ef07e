/** Planned operations pause the poolers of a service before they stop it. */

import {expect, test} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import type {PauseResult} from '../../src/base/common/pause.ts';
import type {Command} from '../../src/engine/index.ts';
import {rehearse} from '../../src/engine/rehearse.ts';
import {naming} from '../naming.ts';
import {clusterConfig, Desk, freeze, node2, run, web} from './rig.ts';

/** Returns two nodes. The first runs the service, which has a resource with poolers. */
function pair(): readonly [Desk, Desk] {
  const config = clusterConfig({});
  const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
  for (const desk of desks) desk.probe('down');
  run(desks, 5_000);
  for (const desk of desks) desk.probe('down');
  run(desks, 500);
  desks[0].finish('done');
  run(desks, 500);
  const [service] = desks[0].engine.services;
  const pooled = {type: 'app.postgresql', poolers: {timeoutMs: 5_000}};
  const resources = service!.config.resources.map((one) => ({...one, ...pooled}));
  Object.assign(service!, {config: {...service!.config, resources}});
  desks[0].take();
  return desks;
}

const steps = ({effects}: Desk): readonly string[] =>
  effects.map(({type}) => type).filter((type) => /-poolers$|^run-plan$/.test(type));
const replies = ({effects}: Desk) =>
  effects.flatMap((one) => (one.type === 'reply' ? [one.answer] : []));

/** Sends the command, and answers its pause. */
function paused(command: Command, obstacle: string | null, more: Partial<PauseResult> = {}): Desk {
  const desks = pair();
  const [one] = desks;
  one.command(command);
  run(desks, 2_000);
  expect([one.state(), steps(one)]).toEqual(['STARTED', ['pause-poolers']]);
  const asked = one.effects.find((effect) => effect.type === 'pause-poolers')!;
  one.give({...asked, type: 'poolers-paused', result: {obstacle, warnings: [], ...more}});
  return one;
}

const move = {verb: 'switch', service: web, to: null} as const;
const restart = {verb: 'restart', service: web} as const;
const drain = {verb: 'drain', freeze} as const;
const shutdown = {verb: 'shutdown', keep: false, keepMs: 0, ifReady: true} as const;

test.each<Command>([move, {...move, force: true}, restart, drain, shutdown])(
  '%j stops the service only after the pause, even if a pooler was unreachable',
  (command) => {
    const one = paused(command, null, {warnings: ['app1 is unreachable']});
    expect(one.state()).toBe('STOPPING');
    expect(steps(one).toSorted()).toEqual(['pause-poolers', 'release-poolers', 'run-plan']);
    expect(one.effects).toContainEqual(
      expect.objectContaining({type: 'progress', text: naming('app1')}),
    );
  },
);

test.each<Command>([move, restart, drain])('%j is refused if the pause is blocked', (command) => {
  const one = paused(command, 'shop on app1 is busy');
  expect([one.state(), steps(one)]).toEqual(['STARTED', ['pause-poolers', 'release-poolers']]);
  expect(replies(one)).toMatchObject([{exit: exitCodes.unsafe, text: naming('shop', 'app1')}]);
});

test.each<Command>([
  {...move, acceptsLoss: true},
  {...move, force: true},
  {...restart, force: true},
  {...drain, acceptsLoss: true},
  shutdown,
])('%j proceeds although the pause is blocked', (command) => {
  expect(paused(command, 'shop on app1 is busy').state()).toBe('STOPPING');
});

const unstartable = {unstartable: '/srv/pg is not writable.'};

test('a restart needs --force if the database could not be started again', () => {
  const one = paused(restart, null, unstartable);
  expect([one.state(), steps(one)]).toEqual(['STARTED', ['pause-poolers', 'release-poolers']]);
  expect(replies(one)).toMatchObject([{exit: exitCodes.unsafe, text: naming('/srv/pg')}]);
  expect(paused({...restart, force: true}, null, unstartable).state()).toBe('STOPPING');
});

test.each<Command>([move, drain])('%j warns that the node will have no standby', (command) => {
  const one = paused(command, null, unstartable);
  expect(one.state()).toBe('STOPPING');
  expect(one.effects).toContainEqual(
    expect.objectContaining({type: 'progress', text: naming('/srv/pg')}),
  );
});

test('a shutdown of the system does not wait for a pause', () => {
  const [one] = pair();
  one.command({verb: 'shutdown', keep: false, keepMs: 0});
  expect([one.state(), steps(one)]).toEqual(['STOPPING', ['run-plan']]);
});

test('a switchover proceeds if the driver never answers', () => {
  const desks = pair();
  desks[0].command(move);
  run(desks, 23_000);
  expect(desks[0].state()).toBe('STOPPING');
});

test('a switchover that is called off releases the pause', () => {
  const desks = pair();
  const [one] = desks;
  one.command(move);
  run(desks, 2_000);
  one.command({...move, to: one.engine.node});
  expect([one.state(), steps(one)]).toEqual(['STARTED', ['pause-poolers', 'release-poolers']]);
});

test('neither a refused switchover nor a dry run pauses anything', () => {
  const desks = pair();
  const [one, two] = desks;
  rehearse(one.engine, {command: move, handed: [], handedBy: null});
  two.ready = {word: 'not-ready', detail: 'no disk'};
  one.command(move);
  run(desks, 5_000);
  expect([one.state(), steps(one), replies(one).length]).toEqual(['STARTED', [], 1]);
});
