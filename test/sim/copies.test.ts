/** Three nodes without a disk or a witness, and a database on two of them. */

import {expect, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {maintainReplicationRecord} from '../../src/engine/replication/record.ts';
import type {Engine} from '../../src/state/state.ts';
import {Stage} from './stage.ts';

test.each([
  ['a majority has the record', 'quorum=stop', true],
  ['nothing can store the record', '', false],
])('the standby falls silent, and %s', (_, quorum, goesOn) => {
  const stage = new Stage(`cluster nodes=3 disks=0 ${quorum}
service db copies=postgresql nodes=1+2
boot node1
boot node2
boot node3
run 25s
unplug node2 *
run 40s`);
  const before = stage.confirmedBy('node1');
  stage.run(5_000);
  expect(before).toBeGreaterThan(0);
  expect(stage.confirmedBy('node1') > before).toBe(goesOn);
  expect(stage.broken).toEqual([]);
});

const hungWriters = ['script', 'postgresql'].flatMap((kind) =>
  ['disks=1', 'disks=0 etcd=yes lease=short'].flatMap((proof) =>
    ['', 'suspend=0ms'].map((guard) => [kind, proof, guard]),
  ),
);

test.each(hungWriters)(
  'a writer whose daemon has hung keeps the writes of a successor that has crashed: %s %s %s',
  (kind, proof, guard) => {
    const stage = new Stage(`cluster links=1 dead=2.75s ${proof}
service db copies=${kind} monitor=2s ${guard}
boot node1
boot node2
run 25s
pause node1
run 30s
crash node2
run 5s
boot node2
run 30s`);
    const [first, second] = [stage.confirmedBy('node1'), stage.confirmedBy('node2')];
    stage.do('resume node1');
    stage.run(60_000);
    expect(second).toBeGreaterThan(0);
    expect(stage.broken).toEqual([]);
    expect(stage.confirmedBy('node1')).toBe(first);
    expect(stage.confirmedBy('node2')).toBeGreaterThan(second);
  },
);

test('of two writers, the one that the operator keeps gets the record', () => {
  const stage = new Stage(`cluster links=1 disks=1 watchdog=5s
service db copies=postgresql class=data
boot node1
boot node2
run 25s
ha node1 shutdown --keep
run 40s`);
  const writers = () =>
    ['node1', 'node2'].map((node) => stage.engine(node).services[0]!.replica.record?.writer);
  stage.order('node2', 'confirm-dead node1');
  for (const line of ['start-daemon node1', 'ha node2 freeze-stop db']) {
    stage.run(20_000);
    stage.do(line);
  }
  stage.run(20_000);
  expect(writers()).toEqual(['node2', 'node2']);
  stage.do('ha node1 unfreeze db');
  stage.run(20_000);
  expect(writers()).toEqual(['node1', 'node1']);
});

// The simulator always gives a woken daemon the news of its guard first. A real one may not.
test.each<[string, (engine: Engine) => unknown, string]>([
  ['is undisturbed', () => null, 'node1'],
  ['has just woken', ({guard, nowMs}) => (guard.stallGraceUntilMs = nowMs), 'node2'],
  ['is being ended', ({guard, services}) => guard.doomed.add(services[0]!.config.name), 'node2'],
])('a writer that %s finds the later record of a stopped node', (_, disturb, writer) => {
  const stage = new Stage(`cluster links=1 disks=1
service db copies=script
boot node1
boot node2
run 25s`);
  const engine = stage.engine('node1');
  const service = engine.services[0]!;
  const own = service.replica.record!;
  const record = {...own, epoch: own.epoch + 1, writer: nodeName('node2'), copies: [], acks: 0};
  service.replica.believe({record, isUnsure: false});
  disturb(engine);
  maintainReplicationRecord(engine, service);
  expect(service.replica.record!.writer).toBe(writer);
});
