/** What a screen offers for a service, and what it says about that. */

import {describe, expect, it} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {resourceId} from '../../src/base/common/ids.ts';
import {alarmOf} from '../../src/base/common/problem-codes.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {abnormal} from '../../src/operator/status/abnormal.ts';
import {advised, interruptionBy} from '../../src/operator/status/advice.ts';
import {naming} from '../naming.ts';
import {Stage} from '../sim/stage.ts';

const start = 'boot node1\nboot node2\nrun 20s';
const pair = (more = ''): Stage =>
  new Stage(`cluster disks=1\nservice web class=exclusive ${more}\n${start}`);
const seen = (stage: Stage, node = 'node1'): DaemonView =>
  ({...stage.view(node)!, at: new Date(stage.wallMs).toISOString()}) as DaemonView;
const offers = ['ha explain web', 'ha restart web', 'ha stop web --node node1', 'ha hb'];

describe('a command that changes a service', () => {
  it('is offered while nothing is at work', () => {
    expect(advised(seen(pair()), offers)).toEqual(offers);
  });

  it.each(['node1', 'node2'])('is not offered on %s during a switch', (node) => {
    const stage = pair();
    stage.do('script node1 web stop hang');
    stage.order('node1', 'switch web', 3_000);
    expect(advised(seen(stage, node), offers)).toEqual(['ha explain web', 'ha hb']);
  });

  it('is not offered during the restart of a part, and the screen names that order', () => {
    const stage = pair();
    stage.do('script node1 web stop hang');
    const {name: service} = seen(stage).services[0]!;
    const select = {rid: resourceId('script'), tags: null, subset: null, upto: null, downto: null};
    stage.order('node1', {verb: 'restart', service, select}, 1_000);
    expect(advised(seen(stage), offers)).toEqual(['ha explain web', 'ha hb']);
    expect(abnormal(seen(stage)).find(({code}) => code === 'AT_WORK')?.title).toEqual(
      naming('root', 'restart', 'web', 'node1'),
    );
  });

  it('is no restart during a freeze, which would refuse it', () => {
    const stage = pair();
    stage.order('node1', 'freeze web');
    expect(advised(seen(stage), offers)).toEqual(offers.toSpliced(1, 1));
  });

  it('is no ha clear while the node can not save that', () => {
    const view = seen(pair());
    const alarms = [{...alarmOf('PERSIST_FAILED', '', []), ageMs: 0}];
    expect(advised(view, ['ha clear web'])).toEqual(['ha clear web']);
    expect(advised({...view, alarms}, ['ha clear web'])).toEqual([]);
  });

  it.each([
    ['ha restart web', true],
    ['ha switch web', true],
    ['ha restart web --rid app#1 --node node1', true],
    ['ha restart web --rid app#1 --node node2', false],
    ['ha start web', false],
  ])('warns of its interruption only where the service runs: %s', (command, interrupts) => {
    expect(interruptionBy(seen(pair()), command) !== null).toBe(interrupts);
  });
});

it.each([
  [['node1'], 'ha restart web --node node1'],
  [['node1', 'node2'], 'ha restart web'],
])('the restart of a primary takes a standby along only if that needs it: %s', (nodes, command) => {
  const view = seen(pair('resources=2 promotable=yes'));
  const {name: service} = view.services[0]!;
  const alarms = nodes.map((node) => ({
    ...alarmOf('RESTART_PENDING', '', []),
    service,
    node,
    ageMs: 0,
  }));
  expect(advised({...view, alarms}, ['ha restart web'])).toEqual([command]);
});

describe('the restart for new settings on the active node', () => {
  const on = (node: string) => `ha restart web --rid app#1 --node ${node}`;
  const base = seen(pair());
  const [web] = base.services;
  const pending = (node: string) => ({
    ...alarmOf('RESTART_PENDING', 'app#1 runs with its old settings', [on(node)]),
    service: web!.name,
    node,
    ageMs: 0,
  });
  const offered = (view: DaemonView) => abnormal(view).flatMap(({commands}) => commands);

  it('is offered after that on the passive node', () => {
    expect(offered({...base, alarms: ['node1', 'node2'].map(pending)})).toEqual([on('node2')]);
    expect(offered({...base, alarms: [pending('node1')]})).toEqual([on('node1')]);
  });

  it('is not offered while the passive node can not start that resource', () => {
    const check = {about: 'app#1', word: 'not-ready', detail: 'no such file', ageMs: 0} as const;
    const readiness = {word: check.word, startWord: check.word, why: check, checks: [check]};
    const instances = web!.instances.map((one) => (one.local ? one : {...one, readiness}));
    const view = {...base, services: [{...web!, instances}], alarms: [pending('node1')]};
    expect(offered(view)).not.toContain(on('node1'));
    expect(abnormal(view).find(({code}) => code === 'RESTART_PENDING')?.sentences).toEqual([
      naming('node2'),
    ]);
  });
});

describe('the start of a service whose resource still runs for another one', () => {
  const swapped = (): Stage =>
    new Stage(`cluster disks=1
service web has=fs:1+app:2
service db nodes=2+1 has=fs:3+app:4
${start}
write node1 move db fs#1 web fs#1
apply node1
run 20s
ha-all node1 stop web
run 20s`);
  const stopped = (view: DaemonView) => abnormal(view).find(({code}) => code === 'FROZEN')!;

  it.each(['node1', 'node2'])('is not offered on %s, and the screen says why', (node) => {
    const {commands, sentences} = stopped(seen(swapped(), node));
    expect(commands).toEqual([]);
    expect(sentences.at(-1)).toEqual(naming('web', 'node2', 'db'));
  });

  it('is offered once that one has been restarted', () => {
    const stage = swapped();
    stage.order('node2', 'restart db');
    stage.run(5_000);
    expect(stopped(seen(stage)).commands).toEqual(['ha start web']);
  });
});

it('the restart of a service is offered after that of the one which still has its storage', () => {
  const stage = new Stage(`cluster disks=1
service web has=fs:1+app:2
service db has=fs:3+app:4
${start}
write node1 drop web fs#1
write node1 add db fs#1 fs:1
apply node1
run 20s`);
  const offered = () => abnormal(seen(stage)).flatMap(({commands}) => commands);
  expect(offered()).toEqual(['ha restart web']);
  expect(stage.order('node1', 'restart db')?.exit).toBe(exitCodes.unsafe);
  stage.order('node1', 'restart web');
  stage.run(5_000);
  expect(offered()).toEqual(['ha restart db']);
});

describe('an operation in progress', () => {
  const idle = seen(pair());
  const [{name: web}, {name: node2}] = [idle.services[0]!, idle.nodes[1]!];
  const commands = {
    look: 'ha explain web',
    start: 'ha start web',
    restart: 'ha restart web',
    apply: 'ha apply --force',
    dead1: 'ha confirm-dead node1 --i-have-checked',
    dead2: 'ha confirm-dead node2 --i-have-checked',
    undrain: 'ha undrain node2',
  };
  const work = (verb: string, service: typeof web | null): Partial<DaemonView> => ({
    work: [{service, verb, by: 'root', node: node2, ageMs: 0}],
  });
  const patch = (isStopped: boolean) => ({patch: {node: node2, text: '', isStopped, ageMs: 0}});

  it.each([
    ['a drill', work('drill', null), 'look'],
    ['ha apply', work('apply', null), 'look start dead1 dead2 undrain'],
    ['a rebuild', work('rebuild', web), 'look start apply dead1 dead2 undrain'],
    ['a patch', patch(false), 'look start apply dead1'],
    ['a patch that has stopped', patch(true), 'look start restart apply dead1 dead2'],
  ])('leaves only the commands that do not conflict with it: %s', (_name, more, expected) => {
    const left = advised({...idle, ...more}, Object.values(commands));
    const names = Object.entries(commands).filter(([, command]) => left.includes(command));
    expect(names.map(([name]) => name).join(' ')).toBe(expected);
  });
});

describe('a forced start', () => {
  const view = seen(pair());
  const force = ['ha start web --force'];
  const offered = (node: object, instance: object = {}): readonly string[] => {
    const [service] = view.services;
    const instances = [service!.instances[0]!, {...service!.instances[1]!, ...instance}];
    const nodes = [view.nodes[0]!, {...view.nodes[1]!, ...node}];
    return advised({...view, nodes, services: [{...service!, instances}]}, force);
  };
  const unknown = {role: {word: 'unknown'}};

  it.each([
    ['is off', {state: 'dead'}, {copy: {word: 'complete'}}],
    ['lacks data too', {}, {copy: {word: 'incomplete'}}],
    ['has not reported for a long time', {stateAgeMs: 600_000}, unknown],
  ])('is offered if the other node %s', (_name, node, instance) => {
    expect(offered(node, instance)).toEqual(force);
  });

  it.each([
    ['is booting', {state: 'dead', fence: {isBooting: true}}, {}],
    ['restarts its daemon', {state: 'silent', keeping: true}, {}],
    ['has just come back', {stateAgeMs: 1_000}, unknown],
    ['has all the data', {}, {copy: {word: 'complete'}}],
  ])('is withdrawn if the other node %s', (_name, node, instance) => {
    expect(offered(node, instance)).toEqual([]);
  });
});
