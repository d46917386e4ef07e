/** A restart while the peer is off, and the status of a service that is only partly up. */

import {expect, test} from 'vitest';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import {ownChecks} from '../../src/engine/index.ts';
import {onPeerChecks} from '../../src/engine/readiness/report.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {abnormal} from '../../src/operator/status/abnormal.ts';
import {naming} from '../naming.ts';
import {Stage} from './stage.ts';

const start = 'boot node1\nboot node2\nrun 30s';

test('a restart waits for the witness to confirm that the lease of the peer has ended', () => {
  const stage = new Stage(`cluster etcd=yes\nservice web class=exclusive\n${start}`);
  stage.do('crash node2');
  stage.run(600_000);
  // The new daemon must watch node2's slot for a whole lease again.
  stage.do('kill-daemon node1');
  stage.do('start-daemon node1');
  stage.run(120_000);
  expect(stage.order('node1', 'restart web')).toMatchObject({exit: 0});
  expect([stage.serves('web'), stage.broken]).toEqual([true, []]);
});

/** web is stopped, and somebody has started only its address on node2. */
function halfMoved(serviceClass: string): Stage {
  const stage = new Stage(
    `cluster disks=1\nservice web class=${serviceClass} has=ip:1+app:2\n${start}`,
  );
  stage.order('node1', 'freeze web');
  stage.order('node2', 'freeze web');
  stage.do('die node1 web');
  const {rid} = stage.engine('node2').services[0]!.config.resources[0]!;
  stage.startByHand('node2', 'web', rid);
  stage.order('node1', 'freeze-stop web');
  stage.order('node2', 'unfreeze web');
  stage.order('node1', 'unfreeze web');
  stage.run(60_000);
  return stage;
}

function partialOn(stage: Stage, node: string) {
  const view = {...stage.view(node)!, at: new Date(stage.wallMs).toISOString()} as DaemonView;
  return abnormal(view).find(({code}) => code === 'PARTIAL');
}

test('the other node names the resources that were started by hand, and a command', () => {
  const stage = halfMoved('exclusive');
  const checks = ownChecks(stage.engine('node2'), stage.engine('node2').nowMs, serviceName('web'));
  onPeerChecks(stage.engine('node1'), {
    node: nodeName('node2'),
    service: serviceName('web'),
    checks,
  });
  expect(partialOn(stage, 'node1')).toMatchObject({
    sentences: [naming('node2', /ip#\d+ up/, /app#\d+ down/)],
    commands: ['ha restart web --node node2'],
  });
  stage.order('node2', 'restart web');
  stage.run(30_000);
  expect(stage.serves('web')).toBe(true);
});

test('a restart of class data is not offered while it would be refused for a silent peer', () => {
  const stage = halfMoved('data');
  expect(partialOn(stage, 'node2')?.commands).toContain('ha restart web');
  stage.do('crash node1');
  stage.run(120_000);
  expect(stage.order('node2', 'restart web')?.exit).not.toBe(0);
  expect(partialOn(stage, 'node2')?.commands).toEqual(['ha status web']);
});
