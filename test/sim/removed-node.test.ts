/** A removed machine boots with its old files. Its former partner or a medium can warn it. */

import {describe, expect, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {Stage} from './stage.ts';

const refused = {type: 'turned-away', node: nodeName('node2')} as const;

function after(edit: string, {isUnplugged = true} = {}): Stage {
  return new Stage(`cluster links=1 disks=0 fence=off
service db class=data nodes=2+1 has=share.iscsi:4
boot node1
boot node2
run 30s
ha node1 shutdown
run 5s
crash node1
edit node2 ${edit}
apply node2
run 20s
${isUnplugged ? 'unplug node1 *' : ''}
boot node1
run 20s`);
}

function takesOver(stage: Stage): boolean {
  stage.run(20_000);
  stage.do('crash node2');
  stage.run(60_000);
  return stage.engine('node1').services[0]!.state === 'STARTED';
}

test('once it is refused, it takes nothing over from the partner that is off', () => {
  const stage = after('expel node1');
  stage.tell('node1', refused);
  expect(takesOver(stage)).toBe(false);
});

function restartDaemon(stage: Stage): void {
  stage.do('kill-daemon node1');
  stage.do('start-daemon node1');
}

test('a refusal outlasts the daemon', () => {
  const stage = after('expel node1');
  stage.tell('node1', refused);
  restartDaemon(stage);
  expect(takesOver(stage)).toBe(false);
});

test('a saved refusal ends when the partner accepts the node again', () => {
  const stage = after('expel node1');
  stage.tell('node1', refused);
  restartDaemon(stage);
  stage.do('plug node1 *');
  stage.do('edit node2 rollback');
  stage.run(30_000);
  expect(stage.engine('node1').facts.refusedBy).toEqual([]);
  expect(takesOver(stage)).toBe(true);
});

describe.each([
  ['a disk', 'disks=1', 'disk node1 hb#2 eio'],
  ['a witness', 'disks=0 etcd=yes', 'etcd node1 hang'],
])('without links, but with %s', (_medium, words, loseMedium) => {
  /** node1 is off during the edit, if there is one, and then boots without links. */
  const returned = (edit = ''): Stage =>
    new Stage(`cluster links=1 ${words} fence=off
service db class=data has=app:4
boot node1
boot node2
run 30s
crash node1
run 40s
${edit && `edit node2 ${edit}\napply node2`}
run 20s
unplug node1 *
boot node1
run 20s`);

  test('it takes nothing over, until an operator confirms that the partner is off', () => {
    const stage = returned('expel node1');
    expect(takesOver(stage)).toBe(false);
    stage.order('node1', 'confirm-dead node2');
    stage.run(20_000);
    expect(stage.serving.get('db')).toEqual(['node1']);
  });

  test('it remembers the change when the medium is gone', () => {
    const stage = returned('expel node1');
    stage.do(loseMedium);
    restartDaemon(stage);
    expect(takesOver(stage)).toBe(false);
    expect(stage.engine('node1').facts.supersededBy).toEqual(['node2']);
  });

  test('a node that has missed no change takes over', () => {
    expect(takesOver(returned())).toBe(true);
  });

  test('the node that made a change recovers alone from a blackout', () => {
    const stage = returned('set db DEFAULT class exclusive');
    for (const line of ['crash node1', 'crash node2', 'boot node2']) stage.do(line);
    stage.run(90_000);
    expect(stage.serving.get('db')).toEqual(['node2']);
  });
});

test('heartbeats with another configuration warn it too', () => {
  expect(takesOver(after('expel node1', {isUnplugged: false}))).toBe(false);
});

test('without any contact it can not know, and the simulator excuses the two copies', () => {
  const stage = after('expel node1');
  expect(takesOver(stage)).toBe(true);
  stage.do('boot node2');
  stage.run(20_000);
  expect(stage.engine('node2').services[0]!.state).toBe('STARTED');
  expect(stage.broken).toEqual([]);
});

test('a late refusal counts for nothing from a node that acknowledges the heartbeats', () => {
  const stage = after('set db DEFAULT monitor 7s', {isUnplugged: false});
  stage.tell('node1', refused);
  expect(stage.engine('node1').peers.get(refused.node)!.greeting).not.toBe('turned-away');
});
