/**
 * A reload of the largest configuration, with every file changed. It measures the longest turn of
 * the daemon's event loop and the processor time, which regressions.ts compares with a release.
 */

import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {resourcesMax} from '../../src/config/findings/limits.ts';
import {servicesMax} from '../../src/base/common/limits.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {startMeasured, type Cost, type MeasuredCluster} from './growth/cluster.ts';
import {row, spreadOf, type Row} from './measure.ts';

const reloads = 4;
const triesMax = 10;

/** File systems and programs, because the host is checked for what they need. */
function serviceText(service: number, count: number, timeout: string): string {
  const resources = Array.from({length: count}, (_, index) =>
    index % 2 === 0
      ? `[app#${index}]\nstart = /bin/true\nstop = /bin/true\ncheck = no\n`
      : `[fs#${index}]\ntype = tmpfs\ndev = none\nmnt = /srv/bench/${service}/${index}\n`,
  );
  const head = `[DEFAULT]\nnodes = node1 node2\nclass = none\norchestrate = no\nmonitor = 0\n`;
  return `${head}start_timeout = ${timeout}\n${resources.join('')}`;
}

function serviceTexts(count: number, timeout: string): ReadonlyMap<string, string> {
  const names = Array.from({length: servicesMax}, (_, at) => `s${at}`);
  return new Map(names.map((name, at) => [name, serviceText(at, count, timeout)]));
}

/** On a busy machine a reload may take longer than `ha` waits for its end. Then it asks again. */
async function reload(cluster: MeasuredCluster): Promise<Pick<Cost, 'turnMs' | 'workMs'>> {
  const costs: Cost[] = [];
  for (let count = 0; count < triesMax; count += 1) {
    const cost = await cluster.cost('daemon reload');
    costs.push(cost);
    if (cost.exit !== exitCodes.unreachable) break;
  }
  const {exit, output} = costs.at(-1)!;
  if (exit !== exitCodes.done) throw new Error(`the reload ended with ${exit}: ${output}`);
  const turnMs = Math.max(...costs.map((cost) => cost.turnMs));
  return {turnMs, workMs: costs.reduce((sumMs, cost) => sumMs + cost.workMs, 0)};
}

export async function reloadBench(program?: string): Promise<readonly Row[]> {
  // With few resources both daemons are ready sooner. The first reload adds the others.
  const cluster = await startMeasured(serviceTexts(1, '30s'), program);
  try {
    const turnsMs: number[] = [];
    const costsMs: number[] = [];
    for (let count = 0; count < reloads; count += 1) {
      for (const [name, text] of serviceTexts(resourcesMax, `${31 + count}s`)) {
        writeFileSync(join(cluster.conf, `${name}.conf`), text, {mode: 0o600});
      }
      const {turnMs, workMs} = await reload(cluster);
      turnsMs.push(turnMs);
      costsMs.push(workMs);
    }
    const at = `${servicesMax} services with ${resourcesMax} resources`;
    const {max, p50} = spreadOf(turnsMs);
    const beside = `median ${Math.round(p50)} ms`;
    return [
      row({what: 'reload, longest turn', at, value: max, runs: reloads, unit: 'ms', beside}),
      row({what: 'reload, processor time', at, value: spreadOf(costsMs).p50, unit: 'ms'}),
    ];
  } finally {
    cluster.close();
  }
}
