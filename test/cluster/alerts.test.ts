/** What people are told while a node dies and returns. */

import {existsSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, type Pair} from './kit/pair.ts';

/** Each node writes into the folder that the nodes share. */
const script = `#!/bin/sh
echo "$HA_alert_teller $HA_alert_state $HA_alert_kind $CRM_alert_node" >>"$CRM_alert_recipient"
`;

function toldIn(path: string): readonly string[] {
  return existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [];
}

const withAlerts = {
  extra: {'tell.sh': script},
  sections: ['[alert#1]', 'command = /etc/ha/tell.sh', 'recipient = /run/shared/told'],
};

pairTest(
  'a node dies: the move and the loss are told, and the all-clear',
  withAlerts,
  async (pair: Pair) => {
    const log = join(pair.cluster.shared, 'told');
    const files = pair.files();
    const conf = files['cluster.conf']!.replace('/run/shared/told', log);
    for (const node of pair.cluster.nodes) node.configure({'cluster.conf': conf});
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    const before = toldIn(log).length;
    const since = (): readonly string[] => toldIn(log).slice(before);

    await pair.powerOff('node1');
    await pair.untilState('node2', 'STARTED');
    await waitFor('both are told', () => since().length > 1, 120_000);
    await pair.node('node1').powerOn();
    await pair.start('node1');
    await waitFor('the end is told', () => since().some((line) => line.includes('clear')), 180_000);
    expect(since().slice(0, 2).toSorted()).toEqual([
      'node2 event MOVED node2',
      'node2 problem NODE_LOST node1',
    ]);
    expect(since().slice(2)).toEqual(['node2 clear NODE_LOST node1']);
  },
);
