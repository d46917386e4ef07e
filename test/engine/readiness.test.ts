/** What a node measures about a service that it does not run, and what the other one hears. */

import {describe, expect, it} from 'vitest';
import {plainPlacement, type Placement} from '../../src/config/options/placement.ts';
import type {ServiceConfig} from '../../src/config/types.ts';
import {ownChecks, view, type Command} from '../../src/engine/index.ts';
import {whyUnready} from '../../src/engine/placement/preferred.ts';
import {rehearse} from '../../src/engine/rehearse.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {resourceId, serviceName, type NodeName} from '../../src/base/common/ids.ts';
import {naming} from '../naming.ts';
import {clusterConfig, Desk, freeze, node1, node2, run, serviceConfig, web} from './rig.ts';

const missing = {word: 'not-ready', detail: '/dev/sdb is missing'} as const;

function pair(service: Partial<ServiceConfig> = {}): readonly [Desk, Desk] {
  const config = clusterConfig({service});
  const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
  for (const desk of desks) desk.probe('down');
  run(desks, 5_000);
  desks[0].probe('down');
  desks[1].probe('down');
  run(desks, 500);
  desks[0].finish('done');
  run(desks, 500);
  expect(desks.map((desk) => desk.state())).toEqual(['STARTED', 'STOPPED']);
  return desks;
}

function readiness(desk: Desk, of: NodeName = node2) {
  const [service] = view(desk.engine, desk.nowMs, web).services;
  return service!.instances.find(({node}) => node === of)!.readiness;
}

/** Lets time pass, answers each check of `two` with `missing`, and returns when they came. */
function checkTimes([one, two]: readonly [Desk, Desk], ms: number): readonly number[] {
  const times: number[] = [];
  two.ready = null;
  for (let passedMs = 0; passedMs < ms; passedMs += 100) {
    run([one, two], 100);
    if (!two.take().includes('check-ready')) continue;
    times.push(two.nowMs);
    two.give({type: 'ready-result', service: web, checks: [{...missing, about: 'script'}]});
  }
  return times.slice(1).map((atMs, index) => Math.round((atMs - times[index]!) / 1_000));
}

describe('readiness', () => {
  it('is shown for the passive node on both nodes, and not for the active one', () => {
    const desks = pair();
    expect(desks.map((desk) => readiness(desk)?.word)).toEqual(['ready', 'ready']);
    expect(readiness(desks[1])?.checks).toMatchObject([{about: 'script', word: 'ready'}]);
    expect(readiness(desks[1], desks[0].engine.node)).toBeUndefined();
  });

  it('has its age and its copies in the status of all services, also while ready', () => {
    const desks = pair({readyMs: 3_000});
    const copy = {writer: null, isWhole: true, lacks: {ms: 5}};
    desks[1].ready = {word: 'ready', detail: '', copy};
    run(desks, 7_000);
    const own = view(desks[1].engine, desks[1].nowMs).services[0]!.instances[1]!.readiness;
    expect(own?.checks).toMatchObject([{copy}]);
    expect(own?.ageMs).toBeLessThanOrEqual(3_100);
  });

  it('follows a fault and its repair, and stops nothing', () => {
    const desks = pair({readyMs: 3_000});
    desks[1].ready = missing;
    run(desks, 3_500);
    expect(desks.map((desk) => readiness(desk)?.word)).toEqual(['not-ready', 'not-ready']);
    expect(readiness(desks[1])?.why).toMatchObject(missing);
    desks[1].ready = {word: 'ready', detail: ''};
    run(desks, 3_500);
    expect(desks.map((desk) => readiness(desk)?.word)).toEqual(['ready', 'ready']);
    expect(desks[0].state()).toBe('STARTED');
  });

  it('shows the checks of another node only while they fit its heartbeats', () => {
    const desks = pair({readyMs: 3_000});
    desks[1].ready = missing;
    run(desks, 3_500);
    const checks = [{...missing, about: 'script', ageMs: 100}];
    desks[0].give({type: 'peer-checks', node: node2, service: web, checks});
    run(desks, 1_000);
    expect(readiness(desks[0])?.why).toEqual({...checks[0], ageMs: 1_100});
    desks[1].ready = {word: 'ready', detail: ''};
    run(desks, 3_500);
    expect(readiness(desks[0])).toMatchObject({word: 'ready', why: null, checks: []});
  });

  it('names the other node where its check speaks of "this node"', () => {
    const desks = pair({readyMs: 3_000});
    desks[1].ready = missing;
    run(desks, 3_500);
    const checks = [{...missing, detail: 'renew them on this node', about: 'script', ageMs: 0}];
    desks[0].give({type: 'peer-checks', node: node2, service: web, checks});
    expect(readiness(desks[0])?.why?.detail).toBe('renew them on node2');
  });

  it('is not ready for a takeover on a late copy, but for a planned move', () => {
    const desks = pair({readyMs: 3_000});
    desks[1].ready = {...missing, isMendedByMove: true};
    run(desks, 3_500);
    const late = {word: 'not-ready', startWord: 'ready'};
    expect(desks.map((desk) => readiness(desk))).toMatchObject([late, late]);
  });

  it('is checked again after news of a copy, also if a check is running then', () => {
    const [one, two] = pair();
    two.ready = null;
    for (const isRunning of [false, true]) {
      two.take();
      two.command({verb: 'probe', service: web});
      two.probe('down');
      if (isRunning) two.give({type: 'ready-result', service: web, checks: []});
      run([one, two], 200);
      expect(two.take()).toContain('check-ready');
    }
  });

  it('is checked sooner after a fault, with growing pauses', () => {
    expect(checkTimes(pair(), 245_000)).toEqual([2, 4, 8, 16, 32, 60, 60]);
  });

  it('is never checked more often than the configuration allows', () => {
    expect(checkTimes(pair({readyMs: 20_000}), 85_000)).toEqual([20, 20, 20]);
  });

  it('is checked again when a drain ends, because the node may have been worked on', () => {
    const desks = pair({readyMs: 600_000});
    desks[1].give({type: 'command', id: 1, command: {verb: 'drain', freeze}, actor: 'root'});
    desks[1].ready = missing;
    run(desks, 1_000);
    expect(readiness(desks[1])?.word).toBe('ready');
    desks[1].give({type: 'command', id: 2, command: {verb: 'undrain'}, actor: 'root'});
    // The probe that was open does not count, so another one follows.
    for (let probe = 0; probe < 2; probe += 1) {
      desks[1].probe('down');
      run(desks, 500);
    }
    expect(readiness(desks[1])?.word).toBe('not-ready');
  });

  it('is unknown while a check flaps', () => {
    const desks = pair({readyMs: 1_000});
    for (let round = 0; round < 4; round += 1) {
      desks[1].ready = round % 2 === 0 ? missing : {word: 'ready', detail: ''};
      run(desks, 1_000);
    }
    expect(desks.map((desk) => readiness(desk)?.word)).toEqual(['unknown', 'unknown']);
    run(desks, 8_000);
    expect(readiness(desks[0])?.word).toBe('ready');
  });

  it('is known again within one regular interval after a check has stopped flapping', () => {
    const desks = pair({readyMs: 60_000});
    for (const answer of [missing, {word: 'ready', detail: ''} as const, missing]) {
      desks[1].ready = answer;
      run(desks, 60_000);
    }
    desks[1].ready = {word: 'ready', detail: ''};
    while (readiness(desks[1])?.why?.detail.includes(missing.detail) !== false) run(desks, 1_000);
    expect(readiness(desks[1])?.word).toBe('unknown');
    run(desks, 30_000);
    expect(readiness(desks[0])?.word).toBe('ready');
  });

  it('is unknown if a check gives no answer, or is overdue', () => {
    const desks = pair({readyMs: 1_000});
    desks[1].ready = null;
    run(desks, 35_000);
    expect(readiness(desks[0])?.word).toBe('unknown');
    desks[1].give({type: 'ready-result', service: web, checks: []});
    expect(readiness(desks[1])?.why).toMatchObject({about: 'script', word: 'unknown'});
  });
});

function replies(desk: Desk) {
  return desk.effects.flatMap((one) => (one.type === 'reply' ? [one.answer] : []));
}

const move = {verb: 'switch', service: web, to: null} as const;
const moves: readonly Command[] = [
  move,
  {verb: 'drain', freeze},
  {verb: 'shutdown', keep: false, keepMs: 0, ifReady: true},
];

describe.each(moves)('$verb', (command) => {
  it('waits until the nodes have heard each other after a change of the links', () => {
    const desks = pair();
    const [one] = desks;
    const before = one.engine.config;
    const links = before.links.map((link) => ({...link, deadMs: link.deadMs + 1}));
    for (const desk of desks) desk.give({type: 'reload', config: {...before, links}});
    run(desks, 50);
    expect(one.engine.peers.get(node2)?.proven).toBe(false);
    // The owner counts as overdue until it has been heard again, so node2 probes the service.
    desks[1].probe('down');
    one.command(command);
    run(desks, 2_500);
    expect(replies(one).filter(({exit}) => exit !== exitCodes.done)).toEqual([]);
    expect(one.state()).toBe('STOPPING');
  });

  it('is refused with the reason if a new check fails, although the last one passed', () => {
    const desks = pair();
    const [one, two] = desks;
    two.ready = missing;
    one.command(command);
    run(desks, 300);
    const checks = [{...missing, about: 'script', ageMs: 0}];
    one.give({type: 'peer-checks', node: node2, service: web, checks});
    run(desks, 1_500);
    expect(replies(one)).toMatchObject([{text: naming('node2', '/dev/sdb')}]);
    expect(replies(one)[0]?.exit).not.toBe(exitCodes.done);
    expect(one.state()).toBe('STARTED');
    expect(one.engine.services[0]!.ready.sent.asks).toBe(false);
  });

  it('waits for a copy that catches up, and shows its progress', () => {
    const desks = pair();
    const [one, two] = desks;
    two.ready = {word: 'behind', detail: ''};
    one.command(command);
    for (const detail of ['3 GB', '2 GB', '1 GB']) {
      run(desks, 300);
      const checks = [{about: 'script', word: 'behind', detail, ageMs: 0}] as const;
      one.give({type: 'peer-checks', node: node2, service: web, checks});
      run(desks, 40_000);
    }
    const shown = one.effects.flatMap((told) => (told.type === 'progress' ? [told.text] : []));
    expect(shown.slice(-2)).toEqual([naming('2 GB'), naming('1 GB')]);
    expect([one.state(), one.waiting(), replies(one)]).toEqual(['STARTED', 'move-waits', []]);
    two.ready = {word: 'ready', detail: ''};
    run(desks, 2_500);
    expect(one.state()).toBe('STOPPING');
  });

  it.each([true, false])('tries a transfer first; it fails: %s', (fails) => {
    const desks = pair();
    const [one] = desks;
    const [service] = one.engine.services;
    const [script] = service!.config.resources;
    const copy = {...script, rid: 'sync#1', type: 'task.rsync', disabled: true};
    Object.assign(service!, {config: {...service!.config, resources: [script, copy]}});
    one.command(command);
    expect(one.effects).toContainEqual({type: 'try-transfers', service: web, nodes: [node2]});
    one.give({type: 'transfers', service: web, progress: '40 %'});
    run(desks, 90_000);
    expect(one.effects).toContainEqual(expect.objectContaining({text: naming('40 %')}));
    expect(replies(one)).toEqual([]);
    const faults = [{node: fails ? node2 : 'node3', text: 'no login'}];
    one.give({type: 'transfers', service: web, faults});
    run(desks, 1_500);
    expect(one.state()).toBe(fails ? 'STARTED' : 'STOPPING');
    expect(replies(one)).toMatchObject(fails ? [{text: naming('node2', 'no login')}] : []);
    expect(service!.ready.transfers).toBeNull();
  });

  it('gives up on a copy that makes no progress', () => {
    const desks = pair();
    desks[1].ready = {word: 'behind', detail: ''};
    desks[0].command(command);
    run(desks, 63_000);
    expect(replies(desks[0])).toMatchObject([{text: naming('behind')}]);
    expect(desks[0].state()).toBe('STARTED');
  });
});

describe('a switch', () => {
  it('stops nothing while the check of the other node hangs', () => {
    const desks = pair();
    desks[1].ready = null;
    desks[0].command(move);
    run(desks, 63_000);
    expect(replies(desks[0])).toMatchObject([{exit: exitCodes.failed, text: naming('--force')}]);
    expect(desks[0].state()).toBe('STARTED');
  });

  it('has the standby resources probed, and then asks for answers that are not cached', () => {
    const resources = serviceConfig().resources.map((one) => ({...one, standby: true}));
    const desks = pair({resources});
    desks[1].ready = null;
    desks[1].take();
    desks[0].command(move);
    run(desks, 300);
    expect(desks[1].take()).toEqual(['probe']);
    desks[1].probe('down');
    expect(desks[1].effects).toContainEqual(expect.objectContaining({isForMove: true}));
  });

  it('goes ahead at once with --force', () => {
    const desks = pair({readyMs: 1_000});
    desks[1].ready = missing;
    run(desks, 1_500);
    expect(rehearse(desks[0].engine, {command: move, handed: [], handedBy: null}).plans).toEqual(
      [],
    );
    desks[0].command({...move, force: true});
    expect(desks[0].state()).toBe('STOPPING');
  });

  it('that waits is called off by a switch to this node', () => {
    const desks = pair();
    desks[1].ready = {word: 'behind', detail: ''};
    desks[0].command(move);
    run(desks, 1_000);
    desks[0].command({...move, to: node1});
    desks[1].ready = {word: 'ready', detail: ''};
    run(desks, 5_000);
    expect(replies(desks[0]).map(({exit}) => exit)).toEqual([exitCodes.busy, exitCodes.done]);
    expect(desks[0].state()).toBe('STARTED');
  });
});

describe('a node where the start has failed', () => {
  /** node2 has failed, web is back on node1, and node2's pause is over. */
  function failed(back: 'done' | 'failed' = 'done'): readonly [Desk, Desk] {
    const retry = {startRetries: 0, retryDelayMs: 10_000, retryDelayMaxMs: 60_000};
    const desks = pair({readyMs: 1_000, retry});
    const [one, two] = desks;
    const step = (act: () => void): void => {
      act();
      for (let round = 0; round < 5; round += 1) {
        run(desks, 100);
        for (const desk of desks) {
          if (desk.engine.services[0]!.probes.isRunning)
            desk.probe(desk.state() === 'STARTED' ? 'up' : 'down');
        }
      }
    };
    step(() => one.command(move));
    step(() => one.finish('done'));
    step(() => two.finish('failed'));
    step(() => one.finish(back));
    if (back === 'failed') return desks;
    step(() => run(desks, 11_000));
    expect(desks.map((desk) => desk.state())).toEqual(['STARTED', 'STOPPED']);
    return desks;
  }

  it('ends the switch if the way back fails too', () => {
    const [one] = failed('failed');
    expect(one.state()).toBe('START_FAILED');
    expect(replies(one)).toMatchObject([{exit: exitCodes.failed, text: naming('node2')}]);
  });

  it('stays marked although its checks pass, until an operator clears it', () => {
    const desks = failed();
    expect(readiness(desks[0])).toMatchObject({word: 'not-ready', startWord: 'ready'});
    expect(readiness(desks[1])?.why?.about).toBe('failure');
    const saved = desks[1].effects.findLast((one) => one.type === 'persist-service');
    expect(saved).toMatchObject({facts: {marked: true}});
    desks[1].command({verb: 'clear', service: web, confirmStopped: false});
    run(desks, 500);
    expect(readiness(desks[0])?.word).toBe('ready');
  });

  it('is ready again when a check has seen a fault, and its end', () => {
    const desks = failed();
    desks[1].ready = missing;
    run(desks, 1_500);
    desks[1].ready = {word: 'ready', detail: ''};
    run(desks, 1_500);
    expect(readiness(desks[0])?.word).toBe('ready');
  });

  it.each(moves.slice(1))('gets nothing by a $verb, which leaves no way back', (command) => {
    const desks = failed();
    desks[0].take();
    desks[0].command(command);
    run(desks, 1_500);
    expect(replies(desks[0])).toMatchObject([{text: naming('ha clear web')}]);
    expect(desks[0].state()).toBe('STARTED');
  });

  it('can be tried again by a switch', () => {
    const desks = failed();
    desks[0].command(move);
    run(desks, 500);
    expect(desks[0].state()).toBe('STOPPING');
  });
});

describe('a service with a relation to another one', () => {
  const db = serviceName('db');

  function takeoverOf(placement: Partial<Placement>, dbNodes: readonly NodeName[]) {
    const services = [
      serviceConfig({placement: {...plainPlacement, ...placement}}),
      serviceConfig({name: db, nodes: dbNodes}),
    ];
    const config = clusterConfig({change: {services}});
    const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
    for (const desk of desks) {
      for (const {name, nodes} of services.filter((one) => one.nodes.includes(desk.engine.node))) {
        const state = nodes[0] === desk.engine.node ? 'up' : 'down';
        const probe = {state, partial: false, verifiable: true, resources: []} as const;
        desk.give({type: 'probe-result', service: name, probe});
      }
    }
    run(desks, 3_000);
    return [readiness(desks[0])?.word, readiness(desks[1])?.why?.about];
  }

  it.each([
    {placement: {hardAntiAffinity: [db]}, nodes: [node2, node1]},
    {placement: {hardAffinity: [db]}, nodes: [node1]},
    {placement: {parents: ['db']}, nodes: [node1]},
    {placement: {parents: ['db@node1']}, nodes: [node1, node2]},
  ])('is not promised a takeover with $placement and db on $nodes', ({placement, nodes}) => {
    expect(takeoverOf(placement, nodes)).toEqual(['not-ready', 'placement']);
  });

  it.each([{hardAffinity: [db]}, {parents: ['db']}])(
    'is ready if db moves too: %o',
    (placement) => {
      expect(takeoverOf(placement, [node1, node2])).toEqual(['ready', undefined]);
    },
  );
});

it('the progress of a switch names the node of each step', () => {
  const desks = pair();
  const [one] = desks;
  one.command(move);
  run(desks, 2_500);
  const plan = one.engine.services[0]!.plan!.id;
  const step = {plan, service: web, rid: resourceId('script'), step: 1, steps: 1, durationMs: 0};
  const progress = {...step, action: 'stop', phase: 'begin', detail: ''} as const;
  one.give({type: 'plan-progress', progress});
  const shown = one.effects.flatMap((told) => (told.type === 'progress' ? [told.text] : []));
  expect(shown.at(-1)).toEqual(naming('stop', node1));
});

describe('a move that would lose something', () => {
  const lossy = {word: 'ready', detail: '', loses: 'the slot feed'} as const;
  const orders: readonly Command[] = [
    move,
    {verb: 'drain', freeze},
    {verb: 'shutdown', keep: false, keepMs: 0, ifReady: true},
  ];

  it.each(orders)('is refused by a new check until that is accepted: $verb', (order) => {
    const desks = pair();
    const [one, two] = desks;
    const answers = () =>
      one.effects.flatMap((told) => (told.type === 'reply' ? [told.answer] : []));
    two.ready = lossy;
    one.command(order);
    run(desks, 500);
    const checks = ownChecks(two.engine, two.nowMs, web);
    one.give({type: 'peer-checks', node: node2, service: web, checks});
    run(desks, 2_500);
    const losses = [naming(node2, lossy.loses)];
    expect(answers().at(-1)).toMatchObject({exit: exitCodes.unsafe, losses});
    expect([one.state(), readiness(one)?.word]).toEqual(['STARTED', 'ready']);
    one.command({...order, acceptsLoss: true} as Command);
    run(desks, 2_500);
    expect(one.state()).toBe('STOPPING');
  });

  it('holds a failback back', () => {
    const desks = pair({readyMs: 1_000});
    const why = () => whyUnready(desks[0].engine, desks[0].engine.services[0]!, node2);
    expect(why()).toBeNull();
    desks[1].ready = lossy;
    run(desks, 2_000);
    expect(why()).toEqual(naming(web, node2));
  });
});
