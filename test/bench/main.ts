/**
 * Runs the benchmarks of `npm run bench -- PART...`, and prints their figures as a table.
 * docs/benchmarks.md describes the parts and the options. The exit code is 1 if a figure misses its
 * target. With `PUBLISH=1`, a run of `comparison`, or a whole run of `hiccups` or `clients`,
 * replaces its figures in docs/figures.json.
 */

import {writeFileSync} from 'node:fs';
import {cpus} from 'node:os';
import {setTimeout as sleep} from 'node:timers/promises';
import {parseArgs} from 'node:util';
import {clientsBench} from './address/clients-bench.ts';
import {keepalivedBench} from './address/keepalived-bench.ts';
import {comparisonBench} from './comparison/comparison-bench.ts';
import {isPublishing, machine, publish, withRepeated} from './figures.ts';
import {growthBench} from './growth/growth-bench.ts';
import {hiccupsBench} from './hiccups/hiccups-bench.ts';
import {busyCores, exitCodeOf, table, type Row} from './measure.ts';
import {comparisonMethod, methodOf} from './methods.ts';
import {soakBench} from './soak/soak-bench.ts';

const idleSecondsDefault = 60;
const runsDefault = 30;
const minutesDefault = 120;
/** Above this share of the cores in use, a figure says more about the others than about us. */
const busyShare = 0.25;

const {values, positionals: names} = parseArgs({
  allowPositionals: true,
  options: {
    json: {type: 'string'},
    idle: {type: 'string'},
    runs: {type: 'string'},
    minutes: {type: 'string'},
    commands: {type: 'string'},
    events: {type: 'string'},
    products: {type: 'string'},
    setups: {type: 'string'},
  },
});
const idleMs = Number(values.idle ?? idleSecondsDefault) * 1_000;
const runs = Number(values.runs ?? runsDefault);
const minutes = Number(values.minutes ?? minutesDefault);

const [events, products] = [values.events?.split(',') ?? null, values.products?.split(',') ?? null];

type Bench = () => Promise<readonly Row[]> | readonly Row[];

const benches: Readonly<Record<string, Bench>> = {
  keepalived: () => keepalivedBench(runs, idleMs / 2),
  clients: () => clientsBench(Math.ceil(runs / 10)),
  soak: () => soakBench(minutes),
  growth: () => growthBench(values.commands?.split(',') ?? null, idleMs),
  hiccups: () => hiccupsBench({idleMs, events, products}),
  comparison: () =>
    comparisonBench({
      runs: Math.ceil(runs / 3),
      setUps: values.setups?.split(',') ?? null,
      faults: events,
      async record(part, rows) {
        if (isPublishing()) publish(part, await comparisonMethod(), rows);
      },
    }),
};

async function main(): Promise<number> {
  const unknown = names.filter((name) => benches[name] === undefined);
  const isNamed = names.length > 0 && unknown.length === 0;
  if (!isNamed || !(idleMs > 0) || !(Number.isInteger(runs) && runs > 0)) {
    const known = Object.keys(benches).join(', ');
    process.stderr.write(`bench: expected some of ${known}, with positive --idle and --runs\n`);
    return 2;
  }
  if (!(minutes >= 2)) {
    process.stderr.write('bench: expected --minutes of 2 or more\n');
    return 2;
  }
  // The load average would count the build that has just ended.
  const before = cpus();
  await sleep(2_000);
  const load = busyCores(before, cpus());
  console.log(`${new Date().toISOString().slice(0, 10)}, ${machine()}, load ${load.toFixed(2)}`);
  if (load > busyShare * cpus().length) {
    process.stderr.write('bench: this machine is busy; what follows may not mean much\n');
  }
  const rows: Row[] = [];
  for (const name of names) {
    process.stderr.write(`bench: ${name} ...\n`);
    const found = await benches[name]!();
    rows.push(...found);
    const method = isPublishing() && products === null ? await methodOf(name, idleMs) : null;
    if (method !== null) publish(name, method, events === null ? found : withRepeated(name, found));
  }
  console.log(table(rows));
  if (values.json !== undefined) {
    const result = {at: new Date().toISOString(), machine: machine(), load, rows};
    writeFileSync(values.json, `${JSON.stringify(result, null, 2)}\n`);
  }
  return exitCodeOf(rows);
}

process.exitCode = await main();
