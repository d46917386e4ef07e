import {describe, expect, it} from 'vitest';
import {answerPlan} from '../../../src/daemon/requests/plan-answer.ts';
import type {PlanAnswer, PlanQuestion} from '../../../src/daemon/requests/plan-answer.ts';
import type {Rehearsal} from '../../../src/engine/rehearse.ts';
import {buildPlan} from '../../../src/failover/plan.ts';
import type {PlanIntent} from '../../../src/failover/plan.ts';
import type {FenceConfig} from '../../../src/config/types.ts';
import type {ActionPlan, Driver} from '../../../src/failover/types.ts';
import {appResource, serviceOf} from '../../drivers/scripts.ts';
import {local, other, own, service} from '../../status/views.ts';
import type {Command} from '../../../src/state/commands.ts';
import {nodeName, resourceId, serviceName} from '../../../src/base/common/ids.ts';
import type {NodeName} from '../../../src/base/common/ids.ts';
import {naming} from '../../naming.ts';

const node = nodeName('node1');
const freeze = {by: '', why: '', since: '', untilMs: null, until: null};
const fences: readonly FenceConfig[] = [
  {
    node: nodeName('node2'),
    level: 1,
    method: {
      kind: 'agent',
      agent: 'fence_ipmilan',
      parameters: new Map([['passwd', 'hidden']]),
      passwordFile: null,
    },
    action: 'reboot',
    timeoutMs: 20_000,
    retries: 1,
    delayMs: null,
    place: {file: 'cluster.conf', line: 1},
  },
];
const whole = {kind: 'stop', epoch: 3, count: 0} as const;
const driver = {describe: ({rid}, action) => [`/bin/do ${action} ${rid}`]} as Partial<Driver>;
const none = {
  answer: null,
  plans: [],
  moves: new Map(),
  stays: new Map(),
  successors: new Map(),
  staying: [],
  keepRisk: null,
};

/** What is told of an order whose rehearsal came to this. */
const told = (
  command: Command,
  rehearsal: Partial<Rehearsal>,
  more: Partial<PlanQuestion> = {},
): Promise<PlanAnswer> =>
  answerPlan({
    node,
    command,
    rehearsal: {...none, ...rehearsal},
    fences,
    configs: [web],
    services: [service(web.name)],
    driverFor: () => driver as Driver,
    startThere: async (successor, names) => `start ${names.join(' then ')} by ${successor}`,
    ...more,
  });

const web = serviceOf([appResource(), appResource({rid: resourceId('app#2')})]);
const planOf = (intent: PlanIntent, config = web): ActionPlan => {
  const plan = buildPlan(config, intent);
  if (!plan.ok) throw new Error(plan.error.message);
  return plan.value;
};

it('warns in a dry run that the services would not survive a stop with --keep', async () => {
  const keepRisk = 'this node has no contact with node2';
  const {text} = await told({verb: 'shutdown', keep: true, keepMs: 60_000}, {keepRisk});
  expect(text).toContain(keepRisk);
});

describe('a dry run of an order for a service', () => {
  it('names what other nodes do first: start an instance, or stop a child', async () => {
    const command = {verb: 'switch', service: web.name, to: null} as const;
    const rehearsal = {plans: [planOf(whole)], moves: new Map([[web.name, nodeName('node3')]])};
    const child = {
      ...web,
      name: serviceName('shop'),
      placement: {...web.placement, parents: [web.name]},
    };
    const there = service('shop', {instances: [own('STOPPED'), other('STARTED')]});
    const firstOf = async (max: number): Promise<string | undefined> => {
      const flex = {min: 1, target: 1, max, up: 1, starting: 0, unknown: 0};
      const more = {configs: [web, child], services: [service(web.name, {flex}), there]};
      return (await told(command, rehearsal, more)).text.split('\n')[1];
    };
    expect(await firstOf(2)).toEqual(naming(web.name, 'node3'));
    expect(await firstOf(1)).toEqual(naming('shop', 'node2'));
  });

  it('prints the steps and the exact commands of what would be run', async () => {
    const plans = [planOf({...whole, rids: new Set([resourceId('app#2')])})];
    const {exit, text} = await told({verb: 'stop', service: web.name}, {plans});
    expect(exit).toBe(0);
    expect(text.split('\n')).toMatchSnapshot();
  });

  it('is refused like the order, with its exit code', async () => {
    const answer = {exit: 8, text: 'web: frozen by root', askNode: null};
    expect(await told({verb: 'restart', service: web.name}, {answer})).toMatchObject({
      exit: 8,
      text: naming('web', 'STARTED', 'node1', 'web: frozen by root'),
    });
  });

  it('that moves has the calls of both nodes, who was stopped last started first', async () => {
    const db = {...web, name: serviceName('db')};
    const plans = [planOf(whole), planOf(whole, db)];
    const moves = new Map([web, db].map(({name}) => [name, nodeName('node2')]));
    const services = [service(db.name), service(web.name)];
    const more = {services, configs: [web, db]};
    const {text} = await told({verb: 'switch', service: db.name, to: null}, {plans, moves}, more);
    const lines = text.split('\n').filter((line) => !line.startsWith(' '));
    expect(lines).toEqual([
      naming(/^db \w+ STARTED \w+ node1$/),
      expect.stringContaining('stop web: '),
      expect.stringContaining('stop db: '),
      'then on node2:',
      'start db by node2',
      'start db then web by node2',
    ]);
  });

  it('of a service that does not exist says so', async () => {
    const answer = await told({verb: 'start', service: serviceName('none')}, {});
    expect(answer).toMatchObject({exit: 5, text: naming('service', 'none')});
  });
});

describe('a dry run of a service that was just started', () => {
  const {probe} = own('STOPPED').local!;

  it.each([
    ['was seen down before', 9_000, '/bin/do stop app#1'],
    ['was seen down since', 1_000, '# already down'],
  ])('that %s has what its stop would call', async (_what, probeAgeMs, call) => {
    const started = own('STARTED', {stateAgeMs: 5_000, local: local({probe, probeAgeMs})});
    const services = [service(web.name, {instances: [started]})];
    const plans = [planOf(whole)];
    const answer = await told({verb: 'stop', service: web.name}, {plans}, {services});
    expect(answer.text.split('\n').at(-1)).toBe(`     app#1: ${call}`);
  });
});

describe('a dry run of the stop of a copy that is down, but not connected', () => {
  it.each([
    ['a part, which connects the copy again', true, '/bin/do stop app#1'],
    ['the whole service, which leaves it as it is', false, '# already down'],
  ])('has the calls for %s', async (_what, within, call) => {
    const rid = resourceId('app#1');
    const adrift = {rid, state: 'down', verifiable: true, adrift: true, detail: ''} as const;
    const probe = {state: 'down', partial: false, verifiable: true, resources: [adrift]} as const;
    const stopped = own('STOPPED', {stateAgeMs: 5_000, local: local({probe, probeAgeMs: 1_000})});
    const services = [service(web.name, {instances: [stopped]})];
    const plans = [planOf({...whole, rids: new Set([rid]), within})];
    const answer = await told({verb: 'stop', service: web.name}, {plans}, {services});
    expect(answer.text.split('\n').at(-1)).toBe(`     app#1: ${call}`);
  });
});

describe('a dry run that a driver has no answer for', () => {
  it('says so in its place, and goes on', async () => {
    const foresee: Driver['foresee'] = ({rid}) =>
      rid === 'app#2' ? Promise.resolve(['/bin/do stop']) : Promise.reject(new Error('defect'));
    const driverFor = () => ({foresee}) as Partial<Driver> as Driver;
    const plans = [planOf(whole)];
    const answer = await told({verb: 'stop', service: web.name}, {plans}, {driverFor});
    expect(answer.exit).toBe(0);
    expect(answer.text.split('\n').slice(-2)).toEqual([
      '     app#2: /bin/do stop',
      '     app#1: # the driver failed: defect',
    ]);
  });
});

describe('a dry run of an order for a node', () => {
  it.each([
    [{verb: 'confirm-dead', node: nodeName('node2')}, /no service would start here$/],
    [{verb: 'shutdown', keep: false, keepMs: 0}, /^the daemon would exit$/],
    [{verb: 'shutdown', keep: true, keepMs: 1}, /leave its services running$/],
    [{verb: 'drain', freeze}, /^this node would not accept any services$/],
    [
      {verb: 'fence', node: nodeName('node2')},
      /level 1: fence_ipmilan: off, then status, then on; up to 2 attempts, .* per attempt$/,
    ],
    [{verb: 'undrain'}, /no script would be called/],
  ] as const)('%o says what it sets off', async (command, text) => {
    expect(await told(command, {})).toMatchObject({exit: 0, text: expect.stringMatching(text)});
  });

  it('names what is stopped, who goes on with it, and what is left as it is', async () => {
    const stays = new Map([[serviceName('pg'), 'FROZEN_START' as const]]);
    const shutdown = {verb: 'shutdown', keep: false, keepMs: 0} as const;
    const heads = async (successor: NodeName | {refusal: string}): Promise<readonly string[]> => {
      const successors = new Map([[web.name, successor]]);
      const {text} = await told(shutdown, {plans: [planOf(whole)], stays, successors});
      return text.split('\n').filter((line) => !line.startsWith(' '));
    };
    expect(await heads(nodeName('node2'))).toMatchSnapshot();
    const alone = await heads({refusal: 'node2 is silent'});
    expect(alone).toMatchSnapshot();
  });

  it('names what would be started by it', async () => {
    const plans = [planOf({...whole, kind: 'start'})];
    const {text} = await told({verb: 'confirm-dead', node: nodeName('node2')}, {plans});
    expect(text).toMatchSnapshot();
  });
});
