/**
 * The listings of OpenSVC's own documents: the same files and states must give the same page. Of
 * the getting started guide the flags and labels come from its service file, through the drivers.
 */

import {describe, expect, test} from 'vitest';
import type {ResourceLabel} from '../../src/operator/control/daemon-view.ts';
import {resourceLabels} from '../../src/daemon/node/resource-labels.ts';
import {createRegistry} from '../drivers/all-drivers.ts';
import type {MediumView} from '../../src/state/view-nodes.ts';
import {linkId, nodeName, resourceId} from '../../src/base/common/ids.ts';
import {toText} from '../../src/operator/status/lines.ts';
import {treeJson} from '../../src/operator/status/tree-model.ts';
import {tree} from '../../src/operator/status/tree.ts';
import {accept, gettingStarted, twoLinks} from '../config/support.ts';
import {healthy, local, own, service} from './views.ts';

interface Row {
  readonly rid: string;
  readonly label: string;
  readonly state: 'up' | 'down' | 'warn' | 'n/a';
  readonly log?: string;
  readonly encap?: boolean;
}

interface Listing {
  readonly name: string;
  readonly running: boolean;
  readonly rows: readonly Row[];
  readonly hb?: 'up' | 'open-ha daemons are not running';
}

function viewOf({name, running, rows, hb}: Listing) {
  const written = rows.map(({rid, label, encap}): ResourceLabel => ({
    rid,
    label,
    optional: false,
    disabled: false,
    monitored: false,
    ...(encap === true ? {encap} : {}),
  }));
  const read = name === p26 ? labelsOfGuide() : [];
  const labels = [...written.filter(({rid}) => !read.some((one) => one.rid === rid)), ...read];
  const resources = rows.map(({rid, state, log}) => ({
    rid: resourceId(rid),
    state: state === 'up' || state === 'down' ? state : ('unknown' as const),
    verifiable: state !== 'n/a',
    detail: log ?? '',
  }));
  const probe = {state: 'unknown' as const, partial: false, verifiable: true, resources};
  const instance = own(running ? 'STARTED' : 'STOPPED', {local: local({probe})});
  const shown = service(name, {instances: [instance]});
  const medium: MediumView = {
    id: linkId('hb#0'),
    kind: 'unicast',
    label: 'hb.openha',
    fault: hb === 'up' ? null : (hb ?? null),
    sentAgeMs: null,
    peers: [],
  };
  const media = hb === undefined ? [] : [medium];
  return {shown, view: healthy({media, services: [shown], resources: {[name]: labels}})};
}

/** As the daemon makes them of its configuration. */
function labelsOfGuide(): readonly ResourceLabel[] {
  const launcher = {[`${p26}.d/S10weblauncher`]: '', [`${p26}.d/C10weblauncher`]: ''};
  const texts = {'cluster.conf': twoLinks, [`${p26}.env`]: gettingStarted, ...launcher};
  const {driverFor} = createRegistry({node: nodeName('node1')});
  return resourceLabels(accept(texts).services, (one) => driverFor(one).label(one))[p26] ?? [];
}

function page(listing: Listing): string {
  const {shown, view} = viewOf(listing);
  return toText(tree(view, shown), {colour: false});
}

const p26 = 'p26.opensvc.com';
const update = {state: 'down', log: 'node2 need update'} as const;

/** vg, fs#0, fs#1 and ip in their states, then app and the copy of the configuration. */
function started(
  states: readonly Row['state'][],
  app: Pick<Row, 'state' | 'log'>,
  sync: Pick<Row, 'state' | 'log'>,
): readonly Row[] {
  const [vg = 'up', fs0 = vg, fs1 = fs0, ip = fs1] = states;
  // In the order of a file that an operator wrote, which is not the order of the page.
  return [
    {rid: 'sync#i0', label: 'rsync svc config to drpnodes, nodes', ...sync},
    {rid: 'app', label: '', ...app},
    {rid: 'ip#0', label: '', state: ip},
    {rid: 'vg#0', label: '', state: vg},
    {rid: 'fs#0', label: '', state: fs0},
    {rid: 'fs#1', label: '', state: fs1},
  ];
}

describe('getting started', () => {
  test('a service of which only the volume group is active', () => {
    const rows = started(
      ['up', 'down'],
      {state: 'down', log: 'not there'},
      {state: 'warn', log: 'passive node needs update'},
    );
    expect(page({name: p26, running: false, rows})).toMatchSnapshot();
  });

  test('started, with no check of the application and a copy that is old', () => {
    const app = {
      state: 'n/a',
      log: 'no checkup scripts; it is assumed to be up after a start, and down after a stop',
    } as const;
    const rows = started(['up'], app, update);
    expect(page({name: p26, running: true, rows})).toMatchSnapshot();
  });

  test('started, with a check of the application and a copy that is old', () => {
    const rows = started(['up'], {state: 'up'}, update);
    expect(page({name: p26, running: true, rows})).toMatchSnapshot();
  });

  test('stopped, with a copy that is old', () => {
    const rows = started(['down'], {state: 'down', log: 'exit code 1'}, update);
    expect(page({name: p26, running: false, rows})).toMatchSnapshot();
  });

  test('started, and all is well', () => {
    const rows = started(['up'], {state: 'up'}, {state: 'up'});
    expect(page({name: p26, running: true, rows})).toMatchSnapshot();
  });

  test('started, without the daemons of its cluster', () => {
    const rows = started(['up'], {state: 'up'}, {state: 'up'});
    const hb = 'open-ha daemons are not running';
    expect(page({name: p26, running: true, rows, hb})).toMatchSnapshot();
  });

  test('stopped, without the daemons of its cluster', () => {
    const rows = started(['down'], {state: 'down'}, {state: 'up'});
    const hb = 'open-ha daemons are not running';
    expect(page({name: p26, running: false, rows, hb})).toMatchSnapshot();
  });

  test('started by its cluster', () => {
    const rows = started(['up'], {state: 'up'}, {state: 'up'});
    expect(page({name: p26, running: true, rows, hb: 'up'})).toMatchSnapshot();
  });
});

describe('HP 3PAR', () => {
  const svc1 = 'svc1.opensvc.com';
  const disks = (names: readonly string[]) => names.map((name) => `/dev/${name}`).join(', ');
  const rows = (
    state: Row['state'],
    names: readonly string[],
    group: string,
    withIp: boolean,
  ): readonly Row[] => [
    {rid: 'sync#i0', label: 'rsync svc config to drpnodes, nodes', state: 'up'},
    {rid: 'sync#1', label: `hp3par async ${group}`, state: 'up'},
    {rid: 'vg#1pr', label: disks(names), state},
    {rid: 'vg#1', label: 'vg_svc1', state},
    {rid: 'fs#1', label: '/dev/mapper/v_svc1-rootdisk@/opt/svc1.opensvc.com', state},
    {rid: 'container#0', label: svc1, state},
    ...(withIp ? [{rid: 'ip#1', label: `${svc1}@eth0`, state, encap: true}] : []),
  ];
  const here = ['sdgq', 'sdax', 'sden', 'sdgi'];
  const there = ['sdfi', 'sdej', 'sddk', 'sdgh'];

  test('up at the first site', () => {
    const all = rows('up', here, 'MYRCG', true);
    expect(page({name: svc1, running: true, rows: all})).toMatchSnapshot();
  });

  test('down at the second site', () => {
    const all = rows('down', there, 'MYRCG.r12345', true);
    expect(page({name: svc1, running: false, rows: all})).toMatchSnapshot();
  });

  test('stopped at the first site, where the container can not be looked into', () => {
    const all = rows('down', here, 'MYRCG', false);
    expect(page({name: svc1, running: false, rows: all})).toMatchSnapshot();
  });

  test('up at the second site', () => {
    const all = rows('up', there, 'MYRCG.r12345', true);
    expect(page({name: svc1, running: true, rows: all})).toMatchSnapshot();
  });

  test('as JSON', () => {
    const all = rows('up', here, 'MYRCG', true);
    const {shown, view} = viewOf({name: svc1, running: true, rows: all});
    const json = treeJson(view, shown);
    expect(json).toMatchObject({overall: 'up', avail: 'up', sync: 'up', hb: 'n/a'});
    const resources = json['resources'] as Record<string, unknown>;
    expect(Object.keys(resources)).toEqual([
      'container#0',
      'ip#1',
      'vg#1pr',
      'vg#1',
      'fs#1',
      'sync#i0',
      'sync#1',
    ]);
    expect(resources['ip#1']).toEqual({
      status: 'up',
      label: `${svc1}@eth0`,
      log: [],
      monitor: false,
      disable: false,
      optional: false,
      encap: true,
    });
  });
});

test('what is kept up beside the service is shown in the words of a standby', () => {
  const labels = ['fs#0', 'app#1'].map((rid): ResourceLabel => ({
    rid,
    label: rid,
    optional: false,
    disabled: false,
    monitored: false,
    standby: rid === 'fs#0',
  }));
  const resources = [
    {rid: resourceId('fs#0'), state: 'up' as const, verifiable: true, detail: ''},
    {rid: resourceId('app#1'), state: 'down' as const, verifiable: true, detail: ''},
  ];
  const probe = {state: 'unknown' as const, partial: true, verifiable: true, resources};
  const web = service('web', {instances: [own('STOPPED', {local: local({probe})})]});
  const view = healthy({media: [], services: [web], resources: {web: labels}});
  expect(treeJson(view, web)).toMatchObject({
    overall: 'stdby up',
    avail: 'stdby up',
    resources: {'fs#0': {status: 'stdby up'}, 'app#1': {status: 'down'}},
  });
});
