/**
 * What the arrays' own work is surrounded by: reading and judging the groups of a whole array, and
 * the turn of one service, on arrays that answer at once.
 */

import {baseDefaults} from '../../src/config/declare/base.ts';
import type {Hp3parResource} from '../../src/drivers/array/hp3par/type.ts';
import {decideCopy} from '../../src/drivers/array/rules/decide-copy.ts';
import type {CopyOrder, GroupSight} from '../../src/drivers/array/rules/copy-types.ts';
import {readGroups} from '../../src/drivers/array/rules/read-groups.ts';
import {createHp3parDriver} from '../../src/drivers/array/hp3par/driver.ts';
import {resourceId, nodeName} from '../../src/base/common/ids.ts';
import {serviceOf} from '../drivers/scripts.ts';
import {ArraysInProcess} from '../emulators/threepar/in-process.ts';
import {row, samplesUs, spreadOf, type Row} from './measure.ts';

const groupCount = 200;
const samples = 300;
const here = {array: 'array2', group: 'MYRCG.r12345', node: 'node2'} as const;
const other = {array: 'array1', group: 'MYRCG', node: 'node1'} as const;
const order: CopyOrder = {
  intent: 'start',
  service: 'app',
  here,
  others: [other],
  forced: false,
  autoTakeover: false,
  finalSync: true,
  scheduled: false,
  ran: [],
  nowMs: 0,
};

export async function arraysBench(): Promise<readonly Row[]> {
  return [judged(), await turned()];
}

function judged(): Row {
  const arrays = new ArraysInProcess((state) => {
    const {groups} = state.arrays['array2']!;
    const [one] = Object.values(groups);
    for (let index = 1; index < groupCount; index += 1) groups[`G${index}`] = structuredClone(one!);
  });
  const reply = arrays.type('array2', 'showrcopy groups -csvtable -nohdtot');
  const text = reply.kind === 'answered' ? reply.stdout : '';
  const remote: GroupSight = {kind: 'missing'};
  let count = 0;
  const all = samplesUs(samples, () => {
    const read = readGroups(text);
    if (!read.ok) throw new Error(read.error);
    count = read.value.length;
    for (const group of read.value) {
      decideCopy({local: {kind: 'group', group}, remote, link: 'joined', linkWhy: ''}, order);
    }
  });
  const what = 'remote copy groups of an array: read and decided, p50';
  return row({
    what,
    at: `${count} groups`,
    value: spreadOf(all).p50,
    runs: samples,
    unit: 'us',
    atMost: 1_000,
  });
}

/** A start at the other site: the arrays take no time of their own. */
async function turned(): Promise<Row> {
  const arrays = new ArraysInProcess();
  const driver = createHp3parDriver({
    node: nodeName('node1'),
    pool: arrays.pool(),
    wallMs: () => arrays.nowMs,
  });
  const resource: Hp3parResource = {
    ...baseDefaults,
    rid: resourceId('sync#1'),
    type: 'sync.hp3par',
    neutral: true,
    startMs: 60_000,
    stopMs: 1_000,
    probeMs: 5_000,
    here,
    others: [other],
    mode: 'async',
    delayMs: 300_000,
    forceSync: true,
    autoTakeover: false,
    schedule: {entries: []},
    place: {file: 'app.conf', line: 1},
  };
  const sinceMs = performance.now();
  const {kind, detail} = await driver.start(resource, {
    service: serviceOf([]),
    epoch: 1,
    deadlineMs: 60_000,
    signal: new AbortController().signal,
    log: () => undefined,
    proof: 'P4',
  });
  if (kind !== 'done') throw new Error(detail);
  const value = performance.now() - sinceMs;
  const what = 'relocation to the other array, beyond what the arrays take';
  return row({
    what,
    at: `${arrays.sent.length} commands`,
    value,
    runs: 1,
    unit: 'ms',
    atMost: 2_000,
  });
}
