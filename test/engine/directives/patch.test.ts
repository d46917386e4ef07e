/** What a node decides for `ha patch`, from the record and from what it sees. */

import {describe, expect, test} from 'vitest';
import {patchOrder, patchRefusal} from '../../../src/engine/directives/patch-obstacles.ts';
import {
  nextPatchDecision,
  resume,
  type PatchInputs,
} from '../../../src/engine/directives/patch-steps.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {mergePatches, type Patch} from '../../../src/base/common/patch.ts';
import {sceneOf, type Given} from './patch-scene.ts';

const [readyMs, commandMs] = [100_000, 1_000_000];
const first: Patch = {
  id: 'p',
  serial: 1,
  order: {command: 'true', reboot: true, commandMs, readyMs},
  by: 'root',
  since: '',
  nodes: ['a', 'b'].map(nodeName),
  version: 4,
  turn: 0,
  step: 'wait',
  attempt: 1,
  life: 'life',
  bootId: 'boot',
  stop: null,
  isAborted: false,
};
const stopped = (reason: 'command' | 'late', text = '') => ({stop: {reason, text, lines: []}});

type Case = Partial<Given & PatchInputs> & {readonly patch?: Partial<Patch>};

const passive = {here: 'a', nodes: {a: {}, b: {}}, services: {db: {a: 'ready', b: 'STARTED'}}};
const scene = (given: Partial<Given>) => sceneOf({...(passive as Given), ...given});
const db = (a: string, b: string) => ({services: {db: {a, b}}}) as Pick<Given, 'services'>;
const drained = {nodes: {a: {drained: true}, b: {}}};
const done = {job: {state: 'done'}} as const;
const running = {job: {state: 'running'}} as const;
const failed = {job: {state: 'failed', text: 'no', lines: []}} as const;
const late = {ageMs: readyMs + 1};
const silent = (name: string, stateAgeMs = 1e9) => ({
  nodes: {a: {}, b: {}, [name]: {state: 'silent', stateAgeMs} as const},
});

function moveOf(step: Patch['step'], given: Case) {
  const own = {life: 'life', bootId: 'boot', ageMs: 0, whyNotAgreed: null, isChecked: () => true};
  const sight = {...own, job: {state: 'none'} as const, scene: scene(given), ...given};
  return nextPatchDecision({...first, step, ...given.patch}, sight);
}

/** `wait`, `begin`, the next step, or the reason of the stop. */
function decided(step: Patch['step'], given: Case): string {
  const move = moveOf(step, given);
  if (move.type !== 'write') return move.type;
  return move.patch.stop === null ? `to ${move.patch.step}` : `stop: ${move.patch.stop.reason}`;
}

type Row = readonly [string, Patch['step'], Case, string];

describe('the node whose turn it is', () => {
  const plain = {order: {...first.order, reboot: false}};
  const frozen = {by: '', why: '', since: '', untilMs: null, until: null};
  const rebooted = {bootId: 'new', life: 'next'};
  test.each<Row>([
    ['runs nothing', 'wait', {}, 'to drain'],
    ['runs nothing, and is not ready itself', 'wait', db('not-ready', 'STARTED'), 'to drain'],
    ['has a ready successor', 'wait', db('STARTED', 'ready'), 'to drain'],
    ['has a successor that is behind', 'wait', db('STARTED', 'behind'), 'wait'],
    ['has a successor of unknown readiness', 'wait', db('STARTED', 'unknown'), 'wait'],
    ['has a successor that does not check', 'wait', db('STARTED', 'STOPPED'), 'wait'],
    [
      'has no ready successor in time',
      'wait',
      {...db('STARTED', 'not-ready'), ...late},
      'stop: late',
    ],
    ['sees a service run nowhere', 'wait', db('ready', 'ready'), 'wait'],
    ['sees a service start', 'wait', db('ready', 'STARTING'), 'wait'],
    ['sees a service stopped by order', 'wait', db('FROZEN_STOP', 'FROZEN_STOP'), 'to drain'],
    ['sees a drained node', 'wait', {nodes: {a: {}, b: {drained: true}}}, 'wait'],
    ['sees a frozen service', 'wait', db('FROZEN_STOP', 'FROZEN_START'), 'stop: frozen'],
    ['sees a frozen node', 'wait', {nodes: {a: {}, b: {frozen: true}}}, 'stop: frozen'],
    ['sees all frozen', 'wait', {scene: {...scene({}), clusterFrozen: frozen}}, 'stop: frozen'],
    [
      'sees a node that is too old',
      'wait',
      {nodes: {a: {}, b: {takesNoOrders: true}}},
      'stop: node',
    ],
    ['sees a new node', 'wait', {nodes: {a: {}, b: {}, c: {}}}, 'stop: node'],
    ['does not hear a node at first', 'wait', silent('b'), 'wait'],
    ['does not hear a node', 'wait', {...silent('b'), ageMs: 11_000}, 'stop: node'],
    ['is not agreed with', 'wait', {whyNotAgreed: 'no'}, 'wait'],
    ['is to drain', 'drain', {}, 'begin'],
    ['drains', 'drain', running, 'wait'],
    ['drains too long', 'drain', {...running, ...late}, 'stop: late'],
    ['was refused the drain', 'drain', failed, 'stop: drain'],
    ['is drained', 'drain', {...drained, ...done}, 'to run'],
    ['keeps a service', 'drain', {...drained, ...done, ...db('STARTED', 'ready')}, 'stop: drain'],
    [
      'is drained before the start',
      'drain',
      {...drained, ...done, ...db('ready', 'STARTING')},
      'wait',
    ],
    ['is to run the command', 'run', drained, 'begin'],
    ['is to run it, but is not agreed with', 'run', {...drained, whyNotAgreed: 'no'}, 'wait'],
    ['is to run it, but was undrained', 'run', {}, 'stop: drain'],
    ['was restarted before it', 'run', {...drained, life: 'next'}, 'stop: command'],
    ['was restarted by it', 'run', {...running, life: 'next', ...late}, 'wait'],
    ['finds it done after a restart', 'run', {...done, life: 'next'}, 'to reboot'],
    ['finds it done, and hears nobody', 'run', {...done, ...silent('b'), ...late}, 'wait'],
    ['finds it done, without --reboot', 'run', {...done, patch: plain}, 'to undrain'],
    ['finds it failed, even alone', 'run', {...failed, ...silent('b')}, 'stop: command'],
    ['never sees it end', 'run', {...running, ageMs: 2 * commandMs}, 'stop: late'],
    ['is to reboot', 'reboot', drained, 'begin'],
    ['is to reboot, but is not agreed with', 'reboot', {...drained, whyNotAgreed: 'no'}, 'wait'],
    [
      'is to reboot with a service',
      'reboot',
      {...drained, ...db('STARTED', 'ready')},
      'stop: drain',
    ],
    ['is to reboot before its probes', 'reboot', {...drained, ...db('UNKNOWN', 'STARTED')}, 'wait'],
    ['has asked for the reboot', 'reboot', {...drained, ...done}, 'wait'],
    ['does not go down', 'reboot', {...drained, ...done, ...late}, 'stop: late'],
    ['goes down', 'reboot', {nodes: {a: {leaving: true}, b: {}}, ...failed}, 'wait'],
    ['can not reboot', 'reboot', failed, 'stop: reboot'],
    ['is back with the same boot id', 'reboot', {...drained, life: 'next'}, 'stop: reboot'],
    ['is back', 'reboot', rebooted, 'to undrain'],
    ['is back before its network', 'reboot', {...rebooted, ...silent('b'), ageMs: 50_000}, 'wait'],
    ['is to undrain', 'undrain', drained, 'begin'],
    ['is undrained', 'undrain', done, 'to ready'],
    ['is ready', 'ready', {}, 'to wait'],
    ['is behind', 'ready', db('behind', 'STARTED'), 'wait'],
    ['was ready before the work', 'ready', {isChecked: () => false}, 'wait'],
    ['is not ready in time', 'ready', {...db('not-ready', 'STARTED'), ...late}, 'stop: late'],
    ['finds the patch stopped', 'run', {...drained, patch: stopped('late')}, 'wait'],
    ['finds the patch aborted', 'run', {...drained, patch: {isAborted: true}}, 'wait'],
  ])('%s', (_title, step, given, expected) => {
    expect(decided(step, given)).toBe(expected);
  });

  test('keeps the last lines of a failed command, without control characters', () => {
    const lines = Array.from({length: 30}, (_, at) => `\u001B${at}`);
    const move = moveOf('run', {job: {...failed.job, lines}});
    const kept = Array.from({length: 10}, (_, at) => ` ${20 + at}`);
    expect(move).toMatchObject({patch: {version: 5, stop: {lines: kept}}});
  });
});

describe('another node', () => {
  test.each<Row>([
    ['begins nothing', 'run', {nodes: {a: {drained: true}, b: {drained: true}}}, 'wait'],
    ['stops when that node falls silent', 'drain', {...silent('a'), ageMs: 11_000}, 'stop: node'],
    ['waits for a reboot', 'reboot', {...silent('a'), ageMs: readyMs}, 'wait'],
    ['does not wait for ever', 'reboot', {...silent('a'), ...late}, 'stop: late'],
    ['waits for a restart late in the command', 'run', {...silent('a', 5_000), ...late}, 'wait'],
    ['stops when no daemon returns', 'run', {...silent('a'), ...late}, 'stop: late'],
    ['stops after a downgrade', 'run', {nodes: {a: {takesNoOrders: true}, b: {}}}, 'stop: node'],
    ['stops when that node is heard, but says nothing', 'ready', {ageMs: 1e6}, 'stop: late'],
  ])('%s', (_title, step, given, expected) => {
    expect(decided(step, {...given, here: 'b'})).toBe(expected);
  });

  test('does not advance the version, so what that node has done meanwhile counts', () => {
    const move = moveOf('reboot', {...silent('a'), ...late, here: 'b'});
    expect(move).toMatchObject({patch: {version: first.version}});
  });
});

describe('after a stop', () => {
  const own = {life: 'next', bootId: 'new', ...failed};
  const at = (step: Patch['step'], reason: 'command' | 'late') => ({
    ...first,
    step,
    ...stopped(reason),
  });

  test('continue runs a command again only if the operator was told of its failure', () => {
    const again = {life: 'next', attempt: 2, stop: null};
    expect(resume(at('run', 'command'), 'continue', own)).toMatchObject(again);
    const same = {life: 'life', attempt: 1, stop: null};
    expect(resume(at('run', 'late'), 'continue', own)).toMatchObject(same);
  });

  test('continue keeps the boot id, so a node that is back is not rebooted again', () => {
    expect(resume(at('reboot', 'late'), 'continue', own)).toMatchObject({bootId: 'boot'});
  });

  test('skip goes on after the command, but not while it runs, and skips nothing else', () => {
    expect(resume(at('run', 'command'), 'skip', own)).toMatchObject({
      step: 'reboot',
      bootId: 'new',
    });
    expect(resume(at('run', 'late'), 'skip', {...own, ...running})).toBeTypeOf('string');
    expect(resume(at('ready', 'late'), 'skip', own)).toBeTypeOf('string');
    expect(resume({...first, step: 'run'}, 'skip', own)).toBeTypeOf('string');
  });
});

describe('the beginning', () => {
  test('puts passive nodes first, and of those the own one last', () => {
    const services = {db: {a: 'STARTED', b: 'ready', c: 'ready'}} as const;
    const given = {here: 'b', nodes: {a: {}, b: {}, c: {}}, services};
    expect(patchOrder(sceneOf(given))).toEqual(['c', 'b', 'a']);
  });

  test('puts a primary last, also behind a node with more services', () => {
    const onB = {a: 'ready', b: 'STARTED'} as const;
    const plain = sceneOf({
      here: 'b',
      nodes: {a: {}, b: {}},
      services: {db: {a: 'STARTED', b: 'ready'}, web: onB, mail: onB},
    });
    const role = {word: 'unknown'} as const;
    const services = plain.services.map((one) =>
      one.name === 'db' ? {...one, instances: one.instances.map((each) => ({...each, role}))} : one,
    );
    expect([patchOrder(plain), patchOrder({...plain, services})]).toEqual([
      ['a', 'b'],
      ['b', 'a'],
    ]);
  });

  test.each<readonly [string, Partial<Given>, string | undefined]>([
    ['all is well', {}, undefined],
    ['a node is silent', silent('b'), 'node'],
    ['a node is drained', drained, 'drain'],
    ['a node is frozen', {nodes: {a: {frozen: true}, b: {}}}, 'frozen'],
    ['a service has one node', {services: {db: {b: 'STARTED'}}}, 'drain'],
    ['its other node is at the other site', {service: {drpnodes: [nodeName('a')]}}, 'drain'],
  ])('is refused for a reason if %s', (_title, given, reason) => {
    expect(patchRefusal(scene(given))?.reason).toBe(reason);
  });
});

test('records merge to the same one in any order', () => {
  const records: readonly Patch[] = [
    first,
    {...first, ...stopped('late', 'x')},
    {...first, ...stopped('late', 'y')},
    {...first, isAborted: true},
    {...first, version: 5, step: 'drain'},
    {...first, id: 'q'},
    {...first, id: 'a', serial: 2},
  ];
  for (const one of records) {
    for (const two of records) {
      const both = mergePatches(one, two);
      expect(both).toEqual(mergePatches(two, one));
      expect(mergePatches(both, two)).toBe(both);
      for (const three of records) {
        expect(mergePatches(both, three)).toEqual(mergePatches(one, mergePatches(two, three)));
      }
    }
  }
  expect(mergePatches(records[0]!, records[1]!)).toBe(records[1]);
  expect(mergePatches(records[3]!, records[4]!)).toMatchObject({version: 5, isAborted: true});
});
