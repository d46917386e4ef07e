import type {ResourceLabel} from '../../src/operator/control/daemon-view.ts';
import {describe, expect, test} from 'vitest';
import {resourceId} from '../../src/base/common/ids.ts';
import type {ResourceState} from '../../src/base/common/words.ts';
import {toText} from '../../src/operator/status/lines.ts';
import {servicePage} from '../../src/operator/status/service-page.ts';
import {tree} from '../../src/operator/status/tree.ts';
import {healthy, jeopardy, local, other, own, service, stale, takeoverWaiting} from './views.ts';

const label = (rid: string, text: string, change: Partial<ResourceLabel> = {}): ResourceLabel => ({
  rid,
  label: text,
  optional: false,
  disabled: false,
  monitored: false,
  ...change,
});

const probed = (rid: string, state: ResourceState, detail = '', verifiable = true) => ({
  rid: resourceId(rid),
  state,
  detail,
  verifiable,
});

const labels = [
  label('fs#0', '/dev/mapper/vgsvc1-lvappsvc1@/svc1/app'),
  label('fs#1', '/dev/mapper/vgsvc1-lvdatasvc1@/svc1/data', {optional: true}),
  label('ip#0', 'p26.opensvc.com@eth0', {monitored: true}),
  label('app', 'app'),
];

describe('the tree', () => {
  test('has what is neither up nor down as n/a, which changes nothing of the rest', () => {
    const lacking = {...probed('raw#1', 'n/a', '/dev/sdc is missing'), impaired: true} as const;
    const resources = [
      probed('raw#0', 'n/a', '2 devices are there'),
      lacking,
      probed('app#1', 'down', 'exit 1'),
    ];
    const instance = own('STOPPED', {
      local: local({probe: {state: 'down', partial: false, verifiable: true, resources}}),
    });
    const web = service('web', {instances: [instance, other('STARTED')]});
    const named = {
      web: [label('raw#0', '/dev/sdb'), label('raw#1', '/dev/sdc'), label('app#1', 'web')],
    };
    const text = toText(tree(healthy({media: [], services: [web], resources: named}), web), {
      colour: false,
    });
    expect(text.split('\n').slice(1, 7)).toEqual([
      'overall                   down',
      '|- avail                  down',
      '|  |- raw#0          .... n/a      /dev/sdb',
      '|  |- raw#1          .... n/a      /dev/sdc',
      '|  |                               # /dev/sdc is missing',
      "|  '- app#1          .... down     web",
    ]);
  });

  test('has the columns that users of OpenSVC know', () => {
    const resources = [
      probed('fs#0', 'up'),
      probed('fs#1', 'down', '/svc1/data is not mounted'),
      probed('ip#0', 'up'),
      probed(
        'app',
        'unknown',
        'no checkup scripts; it is assumed to be up after a start, and down after a stop',
        false,
      ),
    ];
    const instance = own('STARTED', {
      local: local({probe: {state: 'unknown', partial: true, verifiable: false, resources}}),
    });
    const p26 = service('p26.opensvc.com', {instances: [instance, other('STOPPED')]});
    const view = healthy({
      media: [],
      services: [p26],
      resources: {'p26.opensvc.com': labels},
    });
    expect(toText(tree(view, p26), {colour: false})).toMatchSnapshot();
  });

  test('of a stopped instance is down, whatever its heartbeat says', () => {
    const view = jeopardy();
    const web = service('web', {instances: [own('STOPPED'), other('STARTED')]});
    expect(toText(tree(view, web), {colour: false})).toMatchInlineSnapshot(`
      "web
      overall                   down
      |- avail                  down
      |  '- app#1          .... down     app#1
      |- sync                   n/a
      '- hb                     warn
         |- hb#1           .... warn     eth0:239.131.50.10:1234
         |                               # node2 down, heard 4 min ago
         |- hb#2           .... warn     eth1:10.0.0.1:10000
         |                               # eth1 has no carrier
         |                               # node2 down, heard 4 min ago
         '- hb#3           .... up       /dev/mapper/14f504e46494c45526967724d32682d553243692d4f336a4c:0
      "
    `);
  });

  test('of a service that runs elsewhere and never here is n/a', () => {
    const view = healthy();
    const web = service('web', {instances: [other('STARTED')]});
    expect(toText(tree(view, web), {colour: false})).toMatchInlineSnapshot(`
      "web
      overall                   n/a
      |- avail                  n/a
      |- sync                   n/a
      '- hb                     up
         |- hb#1           .... up       eth0:239.131.50.10:1234
         |- hb#2           .... up       eth1:10.0.0.1:10000
         '- hb#3           .... up       /dev/mapper/14f504e46494c45526967724d32682d553243692d4f336a4c:0
      "
    `);
  });

  test('wraps a long log line under its label', () => {
    const detail = `check script failed: ${'connection refused '.repeat(8)}`.trim();
    const instance = own('STARTED', {
      local: local({
        probe: {
          state: 'down',
          partial: false,
          verifiable: true,
          resources: [probed('app#1', 'down', detail), probed('app#2', 'unknown', 'timed out')],
        },
      }),
    });
    const web = service('web', {instances: [instance]});
    expect(toText(tree(healthy({media: []}), web), {colour: false})).toMatchInlineSnapshot(`
      "web
      overall                   warn
      |- avail                  warn
      |  |- app#1          .... down     app#1
      |  |                               # check script failed: connection refused
      |  |                               # connection refused connection refused
      |  |                               # connection refused connection refused
      |  |                               # connection refused connection refused
      |  |                               # connection refused
      |  '- app#2          .... warn     app#2
      |                                  # timed out
      |- sync                   n/a
      '- hb                     n/a
      "
    `);
  });

  test('shows a disabled resource as n/a and one not probed yet as n/a', () => {
    const instance = own('STARTED', {local: local({probe: null})});
    const web = service('web', {instances: [instance]});
    const resources = {web: [label('app#1', 'one', {disabled: true}), label('app#2', 'two')]};
    const text = toText(tree(healthy({media: [], resources}), web), {colour: false});
    expect(text).toMatchInlineSnapshot(`
      "web
      overall                   n/a
      |- avail                  n/a
      |  |- app#1          .D.. n/a      one
      |  |                               # disabled
      |  '- app#2          .... n/a      two
      |                                  # not checked yet
      |- sync                   n/a
      '- hb                     n/a
      "
    `);
  });
});

describe('the page of a service', () => {
  test('is the tree, the instances, and what is abnormal', () => {
    const view = takeoverWaiting();
    const text = toText(servicePage(view, view.services[0]!, null), {colour: false});
    expect(text).toMatchSnapshot();
  });

  test('of a dead daemon begins with its age', () => {
    const view = healthy({media: []});
    const text = toText(servicePage(view, view.services[0]!, stale), {colour: false});
    expect(text).toMatchSnapshot();
  });
});
