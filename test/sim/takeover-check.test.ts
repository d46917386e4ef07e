/** Before a takeover, the surviving nodes check whether somebody has moved the service to them. */

import {describe, expect, test} from 'vitest';
import {naming} from '../naming.ts';
import {Stage} from './stage.ts';

/** `web` runs on node1, and is checked so rarely that no regular probe finds a move. */
function running(cluster: string, nodes = 3): Stage {
  const boots = Array.from({length: nodes}, (_, at) => `boot node${at + 1}`).join('\n');
  const stage = new Stage(
    `cluster nodes=${nodes} ${cluster}\nservice web class=exclusive\n${boots}\nrun 30s`,
    {
      change: (config) => ({
        ...config,
        services: config.services.map((one) => ({...one, monitorMs: 600_000})),
      }),
    },
  );
  expect(stage.serving.get('web')).toEqual(['node1']);
  return stage;
}

function starts(stage: Stage): readonly string[] {
  return stage.events
    .filter(({kind, data}) => kind === 'plan' && data['kind'] === 'start')
    .map(({node}) => node);
}

describe.each([
  ['a disk lease', 'disks=1', 'crash node1'],
  ['the short lease', 'disks=1 lease=short', 'crash node1'],
  ['fencing', 'disks=0 fence=off', 'crash node1'],
  ['a shutdown', 'disks=1', 'ha node1 shutdown'],
])('with %s as the proof', (_proof, cluster, fault) => {
  test.each(['node2', 'node3'])('a service that was moved to %s is not started', (node) => {
    const stage = running(cluster);
    for (const line of ['die node1 web', `appear ${node} web`, fault]) stage.do(line);
    stage.run(90_000);
    expect(starts(stage)).toEqual(['node1']);
    expect(stage.serving.get('web')).toEqual([node]);
  });
});

test('a takeover that comes long after the failure repeats the check', () => {
  const stage = running('disks=0');
  stage.do('crash node1');
  stage.run(60_000);
  stage.do('appear node3 web');
  stage.do('ha-all node2 confirm-dead node1');
  stage.run(30_000);
  expect(starts(stage)).toEqual(['node1']);
  expect(stage.serving.get('web')).toEqual(['node3']);
});

test('a third node whose check hangs is named, and an operator can end the wait', () => {
  const stage = running('disks=1');
  stage.do('probe-answers node3 web hang');
  stage.do('crash node1');
  stage.run(120_000);
  expect(stage.engine('node2').services[0]!.waiting).toMatchObject({
    reason: 'peer-state-unknown',
    detail: naming('node3', 'ha clear web --confirm-stopped'),
  });
  stage.order('node2', 'clear web --confirm-stopped');
  stage.run(10_000);
  expect(starts(stage)).toEqual(['node1', 'node2']);
});

describe('the survivor of a pair', () => {
  test('adopts a service that was moved to it', () => {
    const stage = running('disks=1 lease=short', 2);
    for (const line of ['die node1 web', 'appear node2 web', 'crash node1']) stage.do(line);
    stage.run(60_000);
    expect(starts(stage)).toEqual(['node1']);
    expect(stage.serving.get('web')).toEqual(['node2']);
  });

  test('does not wait for its check', () => {
    const beginsAt = (answers: string): string | undefined => {
      const stage = running('disks=1 lease=short', 2);
      stage.do(`probe-answers node2 web ${answers}`);
      stage.do('crash node1');
      stage.run(30_000);
      return stage.events.find(({node, kind}) => node === 'node2' && kind === 'plan')!.at;
    };
    expect(beginsAt('hang')).toBe(beginsAt('ok'));
  });
});
