/** A promotable agent on two nodes whose drivers hear each other, and the tools that it calls. */

import {mkdir, rm} from 'node:fs/promises';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {nodeName, type NodeName} from '../../src/base/common/ids.ts';
import type {Roles} from '../../src/replica/roles.ts';
import {Board} from '../../src/drivers/app/ocf/board.ts';
import {createOcfDriver} from '../../src/drivers/app/ocf/driver.ts';
import type {OcfResource} from '../../src/drivers/app/ocf/type.ts';
import {accept, twoLinks} from '../config/support.ts';
import {makeRig} from '../failover/io/rig.ts';
import {makeFolder, type Folder} from './scripts.ts';

const text = '[DEFAULT]\nnodes = node1 node2\n[ocf#1]\ntype = own:db\npromotable = yes\n';
const service = accept({'cluster.conf': twoLinks, 'web.conf': text}).services[0]!;
const [instance, primary] = service.resources as [OcfResource, OcfResource];
const [node1, node2] = [nodeName('node1'), nodeName('node2')];
const context = {
  service,
  epoch: 1,
  deadlineMs: 60_000,
  signal: new AbortController().signal,
  log: () => undefined,
  isElsewhere: true,
};

/** `NODE.ACTION` and `monitor` have further commands, and `NODE.code` what `monitor` answers. */
const agent = `cd "$OCF_ROOT"
[ $1 != meta-data ] || exec echo '<action name="promote"/><action name="notify"/>'
case $1 in
monitor) [ ! -e monitor ] || . ./monitor; exit $(cat $HA_NODE.code || echo 7) ;;
notify) echo $OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation \\
  $OCF_RESKEY_CRM_meta_notify_promote_uname $OCF_RESKEY_CRM_meta_notify_master_uname ;;
*) echo $1 ;;
esac >>$HA_NODE.diary
[ ! -e $HA_NODE.$1 ] || . ./$HA_NODE.$1 >output
case $1 in start | demote) code=0 ;; promote) code=8 ;; stop) code=7 ;; *) exit 0 ;; esac
echo $code >$HA_NODE.code`;

let folder: Folder;
let living: readonly NodeName[];
let isCut: boolean;
let roles: Omit<Roles, 'living' | 'out'>;
let drivers: Map<NodeName, ReturnType<typeof createOcfDriver>>;
const on = (node: NodeName) => drivers.get(node)!;
const diary = async (node: NodeName) => (await folder.read(`${node}.diary`)).trim().split('\n');

function boot(node: NodeName): void {
  const driver = createOcfDriver({
    node,
    ocfRoot: folder.path,
    environment: {HA_STATE: `${folder.path}/${node}`, HA_RUN: `${folder.path}/${node}/run`},
    agents: {
      roles: () => ({...roles, living, out: service.nodes.filter((one) => !living.includes(one))}),
      tell: async (other, news) => (isCut ? null : on(other).hear(instance, service, news)),
      log: () => undefined,
    },
  });
  drivers.set(node, driver);
}

/** What these commands print in a start. */
async function calls(node: NodeName, commands: string): Promise<string> {
  await folder.file(`${node}.start`, commands);
  await on(node).start(instance, context);
  return (await folder.read('output')).trim();
}

async function untilFollows(): Promise<void> {
  await expect
    .poll(async () => (await on(node2).ready(instance, context)).word, {timeout: 20_000})
    .toBe('ready');
}

beforeEach(async () => {
  folder = await makeFolder();
  await mkdir(`${folder.path}/resource.d/own`, {recursive: true});
  await folder.script('resource.d/own/db', agent);
  [living, isCut, drivers] = [service.nodes, false, new Map()];
  roles = {primary: null, promoting: null, demoting: null};
  for (const node of living) boot(node);
});
afterEach(async () => {
  for (const driver of drivers.values()) driver.close();
  // A save of the values may still be under way.
  await expect.poll(() => folder.remove(), {timeout: 20_000}).toBeUndefined();
});

test('each running instance is notified around each action, and of a lost primary', async () => {
  for (const node of living) await calls(node, 'crm_master -v 5');
  await on(node1).start(primary, context);
  await untilFollows();
  expect(await diary(node1)).toEqual([
    'start',
    'post-start',
    'pre-start',
    'post-start',
    'pre-promote node1',
    'promote',
    'post-promote node1',
  ]);
  living = [node2];
  await on(node2).start(primary, context);
  expect((await diary(node2)).slice(2, -1)).toEqual([
    'pre-promote node1',
    'post-promote node1',
    'post-demote node1',
    'post-stop',
    'pre-promote node2',
    'promote',
  ]);
});

test('a standby that has missed a promotion is behind until it was notified', async () => {
  for (const node of living) await calls(node, 'crm_master -v 5');
  isCut = true;
  expect((await on(node1).start(primary, context)).kind).toBe('done');
  isCut = false;
  expect((await on(node2).ready(instance, context)).word).toBe('behind');
  await on(node2).probe(instance, context);
  await untilFollows();
  expect((await diary(node2)).slice(2)).toEqual(['pre-promote node1', 'post-promote node1']);
});

test.each([
  ['crm_master -Q -l reboot -v 0', {word: 'ready', score: 0}],
  ['"$HA_SBIN_DIR/crm_attribute" -p -v INFINITY', {score: 1_000_000}],
  ['crm_attribute -l reboot -N node1 -n master-web.ocf.1 -v 100', {score: 100}],
  ['crm_attribute --promotion -v -INFINITY', {bars: true}],
  ['crm_master -v 5; crm_master -D', {bars: true}],
  ['crm_master -v 5; crm_resource -B -r web.ocf.1 -N node1 -Q', {bars: true}],
])('%s gives %j', async (commands, expected) => {
  await calls(node1, commands);
  expect(await on(node1).ready(instance, context)).toMatchObject(expected);
});

test('values reach the other node, stay text, and outlast a daemon', async () => {
  const value = String.raw` a|$(b) \n *`;
  const info = 'crm_attribute --type crm_config --name INFO -s set';
  await calls(node1, `${info} -v '${value}'; attrd_updater -p -n gtid -U 7`);
  const ask = `printf :; ${info} --query -q; attrd_updater -N node1 -n gtid -Q || echo $?`;
  expect(await calls(node2, ask)).toBe(`:${value}\nname="gtid" host="node1" value="7"`);
  living = [node2];
  boot(node2);
  await expect
    .poll(() => folder.read('node2/agents/web.ocf.1'), {timeout: 20_000})
    .toContain(value);
  expect(await calls(node2, ask)).toBe(`:${value}\n105`);
});

test.each([
  ['crm_node -n; crm_node -p', 'node2\nnode1 node2'],
  [`crm_mon -1 --output-as=xml | grep -c '<resource id="web.ocf.1" .* role="Unpromoted"'`, '1'],
  ['crm_resource --resource web.ocf.1 --locate | grep -o node.', 'node1'],
  ['crm_resource -W | grep -c "running on: node1$"', '1'],
  ['crm_node -i; crm_node -l -p', '2\nnode1 node2'],
  ['crm_resource --resource web.ocf.1 --meta --get-parameter notify', 'true'],
  ['crm_resource -r web.ocf.1 -g promoted-node-max -m -Q', '1'],
  ['OCF_RESKEY_a="b c" crm_resource --get-parameter=a; crm_resource -g a; echo $?', 'b c\n105'],
  [`crm_resource -m -g 'a}$(b)'; echo $?`, '3'],
  ['crm_attribute -n none -d other -q', 'other'],
  ['crm_attribute -N node9 -n a -v 1; echo $?', '105'],
  ['crm_attribute -n a -v "1\n2"; echo $?', '64'],
  ['crm_attribute -n; echo $?', '64'],
])('%j prints %j', async (commands, expected) => {
  await on(node1).start(instance, context);
  expect(await calls(node2, commands)).toBe(expected);
});

test.each(['crm_ticket -g', 'crm_mon -1', 'crm_attribute -z'])('%s fails by name', async (call) => {
  await folder.file('node1.start', `${call} 2>/dev/null || exit 1`);
  expect(await on(node1).start(instance, context)).toMatchObject({
    kind: 'failed',
    detail: expect.stringContaining(call),
  });
});

test('a call that is not supported is named even if the agent goes on', async () => {
  await calls(node1, 'crm_ticket -g 2>/dev/null; crm_master -v 5');
  expect(await on(node1).ready(instance, context)).toMatchObject({
    word: 'ready',
    detail: expect.stringContaining('crm_ticket -g'),
  });
});

test('the primary is located under both names of its role', async () => {
  await on(node1).start(instance, context);
  await on(node1).start(primary, context);
  expect(await calls(node2, 'crm_resource -W')).toMatch(/ node1 Master Promoted$/);
});

test.each(['-N node2 -l forever', '-N node1 -l forever', '-t crm_config'])(
  'a value with %s is saved on the other node when the call returns',
  async (where) => {
    await on(node2).start(instance, context);
    const set = `crm_attribute ${where} -n state -v lost`;
    expect(await calls(node1, `${set}; grep -c 'state =lost' node2/agents/web.ocf.1`)).toBe('1');
  },
);

test('a value of a living node that does not answer is set only in a demotion', async () => {
  const state = 'crm_attribute -N node2 -n state';
  const commands = `${state} -v lost; echo $?; ${state} -q -d unset`;
  const hurried = {...context, deadlineMs: 6_000};
  isCut = true;
  for (const action of ['start', 'demote']) await folder.file(`node1.${action}`, commands);
  await on(node1).start(instance, hurried);
  expect(await folder.read('output')).toBe('124\nunset\n');
  await on(node1).stop(primary, hurried);
  expect(await folder.read('output')).toBe('0\nlost\n');
  living = [node1];
  expect(await calls(node1, `${state} -v gone; echo $?`)).toBe('0');
});

/** Gives node1 a score while it runs, else the own node, and only if no node has one. */
const election = `[ ! -e $HA_NODE.unfit ] && ! crm_master -G -N node1 && ! crm_master -G -N node2 &&
  crm_master -v 100 -N $(crm_node -p | cut -d' ' -f1)`;

test('a standby that only an election gives a score is ready, and is promoted', async () => {
  const ready = (node: NodeName) => on(node).ready(instance, context);
  await folder.file('monitor', election);
  for (const node of living) await on(node).start(instance, context);
  await on(node2).probe(instance, context);
  // Before the first promotion only the agent knows which copy is good.
  expect(await ready(node2)).toMatchObject({bars: true});
  expect(await ready(node1)).toMatchObject({score: 100});
  await on(node1).start(primary, context);
  await untilFollows();
  await folder.file('node2.unfit', '');
  expect(await ready(node2)).toMatchObject({word: 'not-ready', bars: true});
  await rm(`${folder.path}/node2.unfit`);
  await on(node1).stop(primary, context);
  expect(await ready(node2)).toMatchObject({word: 'ready', score: 0});
  await on(node2).start(primary, context);
  // The lists show a switch as one change, so that the agent can compare the two copies.
  expect(await diary(node2)).toContain('pre-promote node2 node1');
  await expect.poll(() => ready(node1), {timeout: 20_000}).toMatchObject({score: 0});
});

test('a standby hears of a demotion, also if its primary was only stopped', async () => {
  for (const node of living) await calls(node, 'crm_master -v 5');
  await on(node1).start(primary, context);
  await untilFollows();
  await on(node1).stop(instance, context);
  await on(node2).start(primary, context);
  const last = ['post-demote node1', 'pre-promote node2', 'promote'];
  expect((await diary(node2)).slice(-4, -1)).toEqual(last);
});

test.each([
  ['with a permit', true, 'pre-demote node1 node1'],
  ['without one', false, 'pre-demote node1'],
])('a crashed primary %s hears of its promotion, or not', async (_, mayRecover, expected) => {
  for (const resource of [instance, primary]) await on(node1).start(resource, context);
  roles = {...roles, demoting: node1};
  await folder.file('node1.code', '9');
  await on(node1).probe(primary, context);
  await on(node1).stop(primary, {...context, mayRecover});
  expect(await diary(node1)).toContain(expected);
});

test.each([
  ['leaves a standby has written nothing', 'exit 1', true],
  ['leaves a primary may have written', 'echo 8 >node1.code; exit 1', undefined],
  ['leaves no server may have written', 'echo 7 >node1.code; exit 1', undefined],
])('a failed promotion that %s', async (_, commands, untouched) => {
  await on(node1).start(instance, context);
  await folder.file('node1.promote', commands);
  const outcome = await on(node1).start(primary, context);
  expect([outcome.kind, outcome.untouched]).toEqual(['failed', untouched]);
});

test.each([
  ['works', '', ['demote']],
  ['fails', 'exit 1', ['demote', 'stop']],
  ['leaves it broken', 'echo 9 >node1.code; exit 1', ['demote', 'stop']],
  ['loses sight of it', 'echo 7 >node1.code; exit 7', ['demote', 'stop']],
])('a demotion that %s ends the primary', async (_, commands, actions) => {
  living = [node1];
  await folder.file('node1.code', '8');
  await folder.file('node1.demote', commands);
  const rig = makeRig({driverFor: () => on(node1)});
  expect((await rig.run(service, 'stop')).kind).toBe('done');
  expect((await diary(node1)).filter((line) => !line.includes('-'))).toEqual(actions);
  await rig.runner.close();
});

test('the values agree in any order, end with a boot, and have a limit', () => {
  const lines = [
    '5 reboot a x =1',
    '5 reboot a x =2',
    '4 reboot a x -',
    '5 forever a y =1',
    7,
    '?',
  ];
  for (const order of [lines, lines.toReversed()]) {
    const board = new Board();
    board.merge(order);
    expect(board.get('reboot a x')).toBe('2');
    board.set('forever a #boot', 'next');
    expect([board.get('reboot a x'), board.get('forever a y')]).toEqual([null, '1']);
    const taken = Array.from({length: 60}, (_, at) =>
      board.set(`cluster - n${at}`, 'x'.repeat(999)),
    );
    expect([taken[0], taken.at(-1)]).toEqual([true, false]);
  }
});
