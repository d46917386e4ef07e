/** A removed machine boots with its old files, and hears its former partner on a multicast link. */

import {expect, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {Stage} from './stage.ts';

const refused = {type: 'turned-away', node: nodeName('node2')} as const;

function after(edit: string): Stage {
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

test('without a refusal it can not know, and the simulator excuses the two copies', () => {
  const stage = after('expel node1');
  expect(takesOver(stage)).toBe(true);
  stage.do('boot node2');
  stage.run(20_000);
  expect(stage.engine('node2').services[0]!.state).toBe('STARTED');
  expect(stage.broken).toEqual([]);
});

test('a late refusal counts for nothing from a node that acknowledges the heartbeats', () => {
  const stage = after('set db DEFAULT monitor 7s');
  stage.tell('node1', refused);
  expect(stage.engine('node1').peers.get(refused.node)!.greeting).not.toBe('turned-away');
});
