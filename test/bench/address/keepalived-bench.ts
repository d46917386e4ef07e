/** One address under understudy and under keepalived, by turns, as a client sees it. */

import {setTimeout as delay} from 'node:timers/promises';
import {usageOf} from '../daemon-bench.ts';
import {row, spreadOf, type Row} from '../measure.ts';
import {compared} from './names.ts';
import {addresses, canCompare, recoverAll, withSites, type Site} from './site.ts';

/** A daemon that has just started is not idle yet. */
const settleMs = 5_000;

interface Trial {
  readonly what: string;
  readonly runs: number;
  readonly measure: (site: Site) => Promise<number>;
}

/** `runs`: of the crash, which varies most. */
export async function keepalivedBench(runs: number, idleMs: number): Promise<readonly Row[]> {
  if (!canCompare()) return [];
  const trials: readonly Trial[] = [
    {what: compared.crash, runs, measure: async (site) => (await site.crash()).longestMs},
    {
      what: compared.planned,
      runs: Math.ceil(runs / 3),
      measure: async (site) => (await site.switchOver()).longestMs,
    },
    {what: compared.cold, runs: Math.ceil(runs / 6), measure: (site) => site.coldStart()},
  ];
  return withSites(addresses.IPv4, async (sites) => {
    const rows: Row[] = [];
    for (const trial of trials) rows.push(...(await byTurns(sites, trial)));
    return [...rows, ...(await idle(sites, idleMs))];
  });
}

async function byTurns(sites: readonly Site[], trial: Trial): Promise<readonly Row[]> {
  const {what, runs, measure} = trial;
  const samples = new Map(sites.map((site) => [site, [] as number[]]));
  for (let run = 1; run <= runs; run += 1) {
    // Each product is the first one in every second run.
    for (const site of run % 2 === 0 ? sites : sites.toReversed()) {
      const ms = await measure(site);
      samples.get(site)!.push(ms);
      process.stderr.write(`bench: ${what}, ${run}, ${site.product.name}: ${ms.toFixed(0)} ms\n`);
    }
    await recoverAll(sites);
  }
  return [...samples].map(([{product}, times]) => {
    const {p50, max} = spreadOf(times);
    return row({what, at: product.name, value: p50, worst: max, unit: 'ms', runs});
  });
}

async function idle(sites: readonly Site[], windowMs: number): Promise<readonly Row[]> {
  await delay(settleMs);
  const before = sites.map((site) => usageOf(site.pids()));
  await delay(windowMs);
  return sites.flatMap((site, index) => {
    const {cpuMs, rssMb} = usageOf(site.pids());
    const percent = ((cpuMs - before[index]!.cpuMs) / windowMs) * 100;
    const common = {at: site.product.name, runs: 1};
    return [
      row({...common, what: compared.cpu, value: percent, unit: '% of a core'}),
      row({...common, what: compared.memory, value: rssMb, unit: 'MB'}),
    ];
  });
}
