/** What is standby, and what a person stopped, in the tree and the overview. */

import {expect, test} from 'vitest';
import {resourceId} from '../../src/base/common/ids.ts';
import {toText} from '../../src/operator/status/lines.ts';
import {servicePage} from '../../src/operator/status/service-page.ts';
import {tree} from '../../src/operator/status/tree.ts';
import {treeJson} from '../../src/operator/status/tree-model.ts';
import type {ResourceState} from '../../src/base/common/words.ts';
import {healthy, local, other, own, service} from './views.ts';

const plain = {optional: false, disabled: false, monitored: false};
const labels = [
  {...plain, rid: 'fs#1', label: '/dev/sdb@/srv'},
  {...plain, rid: 'app#1', label: 'web'},
  {...plain, rid: 'app#2', label: 'warm', standby: true},
];

function seen(
  state: 'STARTED' | 'STOPPED',
  states: readonly [ResourceState, ResourceState, ResourceState],
  held: readonly string[] = [],
) {
  const resources = labels.map(({rid}, index) => ({
    rid: resourceId(rid),
    state: states[index]!,
    verifiable: true,
    detail: `${rid} as told`,
  }));
  const probe = {state: 'unknown', partial: false, verifiable: true, resources} as const;
  const instance = own(state, {local: local({probe, held: held.map(resourceId)})});
  const web = service('web', {instances: [instance, other('STOPPED')]});
  return {web, view: healthy({media: [], services: [web], resources: {web: labels}})};
}

const lines = ({web, view}: ReturnType<typeof seen>): string[] =>
  toText(tree(view, web), {colour: false}).split('\n');

test('a node with nothing but its standby resources up is stdby up', () => {
  expect(lines(seen('STOPPED', ['down', 'down', 'up'])).slice(1, 6)).toEqual([
    'overall                     stdby up',
    '|- avail                    stdby up',
    '|  |- fs#1           ...... down     /dev/sdb@/srv',
    '|  |- app#1          ...... n/a      web',
    "|  '- app#2          ....S. stdby up warm",
  ]);
});

test('a standby resource that is down on a passive node says why', () => {
  expect(lines(seen('STOPPED', ['down', 'down', 'down'])).slice(5, 7)).toEqual([
    "|  '- app#2          ....S. stdby down warm",
    '|                                    # app#2 as told',
  ]);
});

test('what a person stopped has its flag, its log and its command', () => {
  const one = seen('STARTED', ['up', 'down', 'up'], ['app#1']);
  expect(lines(one).slice(1, 7)).toMatchSnapshot();
  expect(treeJson(one.view, one.web)).toMatchObject({
    resources: {'app#1': {stopped: true}, 'app#2': {status: 'stdby up', standby: true}},
  });
  const page = toText(servicePage(one.view, one.web, null), {colour: false});
  expect(page).toContain('web runs on node1 without app#1');
  expect(page).toContain('ha start web --rid app#1');
});
