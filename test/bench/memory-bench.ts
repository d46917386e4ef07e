/**
 * The memory of all processes of the active node, with the benchmarks' configuration, page and
 * alerts, and a check each second. Reads /proc of Linux.
 */

import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {childrenOf} from './daemon-bench.ts';
import {medianOf, row, type Row} from './measure.ts';
import {startTwoDaemons} from './two-daemons.ts';

interface Memory {
  /** A page that several processes share is divided among them, also with those of node2. */
  readonly pssMb: number;
  /** Without the pages of files. */
  readonly privateMb: number;
  readonly count: number;
}

/** The median of so many looks leaves out a check that happens to run. */
const looks = 9;

export function memoryBench(idleMs: number): Promise<readonly Row[]> {
  return withNode(async (measure) => {
    await delay(idleMs);
    const {pssMb, privateMb, count} = await measure();
    const same = {at: 'with page and alerts', runs: 1};
    return [
      row({...same, what: 'idle: PSS of all processes', value: pssMb, unit: 'MB'}),
      row({...same, what: 'idle: private memory of all processes', value: privateMb, unit: 'MB'}),
      row({...same, what: 'idle: processes', value: count, unit: 'processes'}),
    ];
  });
}

async function withNode(
  work: (measure: () => Promise<Memory>) => Promise<readonly Row[]>,
): Promise<readonly Row[]> {
  const folder = mkdtempSync(join(tmpdir(), 'ha-memory-'));
  const [script, flag] = [join(folder, 'web'), join(folder, '$HA_NODE')];
  const cases = `start) : >${flag} ;; stop) rm -f ${flag} ;; *) [ -e ${flag} ] || exit 3 ;;`;
  writeFileSync(script, `#!/bin/sh\ncase $1 in ${cases} esac\n`, {mode: 0o700});
  const app = `script = ${script}\nstart = yes\nstop = yes\ncheck = yes\ntimeout_fails = yes\n`;
  try {
    const daemons = await startTwoDaemons({
      timing: '[web]\nlisten = 127.0.0.1:0\n[alert#1]\ncommand = /bin/true',
      services: new Map([['web', `[DEFAULT]\nnodes = node1 node2\nmonitor = 1s\n[app#1]\n${app}`]]),
    });
    const pid = daemons.pids[0]!;
    try {
      return await work(() => memoryBelow(pid));
    } finally {
      // The HTTP process outlives a daemon that is killed, until the run directory is removed.
      daemons.close();
    }
  } finally {
    rmSync(folder, {recursive: true, force: true});
  }
}

async function memoryBelow(daemon: number): Promise<Memory> {
  const found: Memory[] = [];
  while (found.length < looks) {
    const texts = rollupsOf(daemon);
    const sumMb = (field: RegExp): number =>
      texts.reduce((sum, text) => sum + Number(field.exec(text)?.[1] ?? 0) / 1_024, 0);
    const count = texts.length;
    found.push({pssMb: sumMb(/^Pss: +(\d+)/m), privateMb: sumMb(/^Pss_Anon: +(\d+)/m), count});
    await delay(130);
  }
  const median = (key: keyof Memory): number => medianOf(found.map((one) => one[key]));
  return {pssMb: median('pssMb'), privateMb: median('privateMb'), count: median('count')};
}

function rollupsOf(pid: number, mayEnd = false): readonly string[] {
  try {
    const below = childrenOf(pid).flatMap((child) => rollupsOf(child, true));
    return [readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'), ...below];
  } catch (error) {
    if (mayEnd) return [];
    throw error;
  }
}
