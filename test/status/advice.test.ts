/** What a screen offers for a service, and what it says about that. */

import {describe, expect, it} from 'vitest';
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
