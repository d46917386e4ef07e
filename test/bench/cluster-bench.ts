/**
 * Two nodes in namespaces of this machine: how much of a takeover and of a planned switch is ours,
 * beyond the configured dead time and the scripts themselves, and how fast many services start.
 */

import {row, spreadOf, type Row} from './measure.ts';
import {crash, names, withStage, type Stage} from './stage.ts';

const beatMs = 310;
const deadMs = 998;
/** A crash falls anywhere between two beats. */
const expectedMs = deadMs - beatMs / 2;
const repetitions = 12;
const coldStarts = 6;
const manyServices = [
  {count: 200, runningMsMax: 1_500, issuedMsMax: null},
  {count: 1_000, runningMsMax: null, issuedMsMax: 2_500},
] as const;
/** The times of the peers in their benchmark. */
const peersTiming = [`beat = ${beatMs}ms`, `dead = ${deadMs}ms`, 'delay = 5ms', 'stall = 58ms'];
/** The peers are measured with so many services at most; more keep the loop longer than that. */
const peersMax = 200;

/** Crashes and switches of one service. */
export function clusterBench(): Promise<readonly Row[]> {
  return withStage({count: 1, timing: peersTiming}, moves);
}

/** A crash of a node with many services. */
export async function manyBench(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const limits of manyServices) {
    const timing = limits.count > peersMax ? ['profile = fast'] : peersTiming;
    rows.push(
      ...(await withStage({count: limits.count, timing}, (stage) => manyStarts(stage, limits))),
    );
  }
  return rows;
}

/** Crashes and switches by turns, one service. */
async function moves(stage: Stage): Promise<readonly Row[]> {
  const takeovers: number[] = [];
  const switches: number[] = [];
  for (let index = 0; index < repetitions; index += 1) {
    process.stderr.write(`bench: crash and switch ${index + 1} of ${repetitions}\n`);
    takeovers.push((await crash(stage, index)).tookMs);
    switches.push(await switchOver(stage));
  }
  const colds: number[] = [];
  for (let index = 0; index < coldStarts; index += 1) {
    for (const name of names) await stage.powerOff(name);
    colds.push(await stage.coldStart());
    await stage.untilReady();
  }
  const cold = spreadOf(colds);
  const crashed = spreadOf(takeovers);
  const switched = spreadOf(switches);
  const what = 'crash: power cut to start of the script';
  const beside = `${(crashed.p50 - expectedMs).toFixed(0)} ms beyond dead time less half a beat`;
  return [
    row({what: `${what}, median`, at: 'dead 998 ms', value: crashed.p50, unit: 'ms', beside}),
    row({what: `${what}, longest`, at: 'dead 998 ms', value: crashed.max, unit: 'ms'}),
    row({what: 'switch: stop script to start script, median', value: switched.p50, unit: 'ms'}),
    row({what: 'switch: stop script to start script, longest', value: switched.max, unit: 'ms'}),
    row({what: 'both nodes start: until the start script, median', value: cold.p50, unit: 'ms'}),
    row({what: 'both nodes start: until the start script, longest', value: cold.max, unit: 'ms'}),
  ];
}

async function switchOver(stage: Stage): Promise<number> {
  const from = stage.owner() ?? '';
  const to = names.find((name) => name !== from) ?? '';
  const atMs = Date.now();
  await stage.switchTo(from, to);
  const lines = stage.lines().filter((line) => line.atMs > atMs);
  await stage.untilReady();
  const stopped = lines.find(({node, what}) => node === from && what === 'stop');
  const started = lines.find(({node, what}) => node === to && what === 'start');
  return (started?.atMs ?? Number.NaN) - (stopped?.atMs ?? Number.NaN);
}

/**
 * A node with many services dies: the crash until the last start command of the survivor and until
 * the survivor reports all of them as running; and how long the starts took from the verdict, which
 * the first of them follows within milliseconds.
 */
async function manyStarts(
  stage: Stage,
  limits: (typeof manyServices)[number],
): Promise<readonly Row[]> {
  const bareMs = await stage.bareStartsMs('node2');
  const atMs = await stage.powerOff('node1');
  const starts = await stage.untilAllStarted('node2', atMs);
  const runningMs = (await stage.untilAllRun('node2', atMs, starts.length)) - atMs;
  const times = starts.map((line) => line.atMs);
  const tookMs = Math.max(...times) - Math.min(...times);
  const at = `${stage.count} services`;
  const beside = `${(tookMs / bareMs).toFixed(1)} x a shell that calls them one by one`;
  const what = (text: string): Pick<Row, 'what' | 'at' | 'unit' | 'runs'> => ({
    what: `crash: ${text}`,
    at,
    unit: 'ms',
    runs: 1,
  });
  return [
    row({
      ...what('first start command to the last'),
      value: tookMs,
      beside,
      ...(limits.issuedMsMax === null ? {} : {atMost: limits.issuedMsMax}),
    }),
    // As the peers are measured: each script has done what it does.
    row({
      ...what('power cut until all run'),
      value: Math.max(...times) - atMs,
      ...(limits.runningMsMax === null ? {} : {atMost: limits.runningMsMax}),
    }),
    row({...what('power cut until all were seen to run'), value: runningMs}),
    row({...what('longest delay of a beat meanwhile'), value: await stage.lagMaxMs('node2')}),
  ];
}
