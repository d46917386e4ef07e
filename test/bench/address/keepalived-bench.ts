/** One address under understudy and under keepalived, by turns, as a client sees it. */

import {row, spreadOf, type Row} from '../measure.ts';
import {idleRows} from '../products/idle.ts';
import {compared} from '../products/names.ts';
import {addresses, canCompare, recoverAll, withSites, type Site} from './site.ts';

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
    const idle = sites.map(({product, active}) => idleRows(product.name, active, idleMs));
    return [...rows, ...(await Promise.all(idle)).flat()];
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
