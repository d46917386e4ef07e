/**
 * `npm run bench`: what the parts cost and how fast the whole moves, as a table and as JSON.
 * Figures stand beside something measured in the same run where there is such a thing, because
 * machines differ. Run it on a machine that has nothing else to do.
 *
 *   npm run bench -- [PART...] [--all] [--json FILE] [--idle SECONDS] [--runs CRASHES]
 *                    [--only keepalived,clients,engine,codec,journal,cli,daemon,starts,
 *                            parallel,cluster,many,proof,guard,arrays,luns,replication,hast,carp,
 *                            reload,growth,soak,web,ready,hiccups,comparison,regressions]
 *                    [--commands "status,explain SVC"] [--events idle,switch,last-path]
 *                    [--setups address,lease,fencing,postgresql]
 *                    [--products understudy,keepalived,pacemaker,lone,postgresql,patroni]
 *                    [--minutes OF_THE_SOAK]
 *
 * `growth`, `reload`, `soak`, `hiccups`, `comparison` and `regressions` take long and run only if
 * named, or with `--all`. `--commands` selects lines of `growth` and of `regressions`, `--events`
 * and `--products` those of `hiccups`, and `--events` and `--setups` those of `comparison`. If any
 * part misses a target, the exit code is 1. With `PUBLISH=1`, a run of `comparison`, or a whole run
 * of `hiccups` or `clients`, replaces its figures in docs/figures.json.
 */

import {writeFileSync} from 'node:fs';
import {cpus} from 'node:os';
import {setTimeout as sleep} from 'node:timers/promises';
import {parseArgs} from 'node:util';
import {clientsBench} from './address/clients-bench.ts';
import {keepalivedBench} from './address/keepalived-bench.ts';
import {arraysBench} from './arrays-bench.ts';
import {carpBench} from './carp-bench.ts';
import {cliBench} from './cli-bench.ts';
import {clusterBench, manyBench} from './cluster-bench.ts';
import {codecBench} from './codec-bench.ts';
import {comparisonBench} from './comparison/comparison-bench.ts';
import {daemonBench} from './daemon-bench.ts';
import {engineBench} from './engine-bench.ts';
import {isPublishing, machine, publish, withRepeated} from './figures.ts';
import {growthBench} from './growth/growth-bench.ts';
import {guardBench} from './guard-bench.ts';
import {hastBench} from './hast-bench.ts';
import {hiccupsBench} from './hiccups/hiccups-bench.ts';
import {journalBench} from './journal-bench.ts';
import {lunsBench} from './luns-bench.ts';
import {busyCores, exitCodeOf, table, type Row} from './measure.ts';
import {memoryBench} from './memory-bench.ts';
import {comparisonMethod, methodOf} from './methods.ts';
import {parallelBench} from './parallel-bench.ts';
import {readyBench} from './ready-bench.ts';
import {proofBench} from './proof-bench.ts';
import {regressionsBench} from './regressions.ts';
import {reloadBench} from './reload-bench.ts';
import {replicationBench} from './replication-bench.ts';
import {soakBench} from './soak/soak-bench.ts';
import {startsBench} from './starts-bench.ts';
import {startTwoDaemons} from './two-daemons.ts';
import {webBench} from './web-bench.ts';

const idleSecondsDefault = 60;
const runsDefault = 30;
const minutesDefault = 120;
/** Above this share of the cores in use, a figure says more about the others than about us. */
const busyShare = 0.25;

const {values, positionals} = parseArgs({
  allowPositionals: true,
  options: {
    all: {type: 'boolean'},
    json: {type: 'string'},
    only: {type: 'string'},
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

const long = new Set(['growth', 'reload', 'soak', 'hiccups', 'comparison', 'regressions']);

type Bench = () => Promise<readonly Row[]> | readonly Row[];

const benches: Readonly<Record<string, Bench>> = {
  keepalived: () => keepalivedBench(runs, idleMs / 2),
  clients: () => clientsBench(Math.ceil(runs / 10)),
  engine: engineBench,
  codec: codecBench,
  journal: journalBench,
  cli: () => withDaemons((daemons) => cliBench(daemons)),
  daemon: async () => [
    ...(await withDaemons((daemons) => daemonBench(daemons, idleMs))),
    ...(await memoryBench(idleMs)),
  ],
  soak: () => soakBench(minutes),
  starts: startsBench,
  ready: readyBench,
  parallel: parallelBench,
  cluster: clusterBench,
  many: manyBench,
  proof: proofBench,
  guard: () => guardBench(idleMs),
  arrays: arraysBench,
  luns: lunsBench,
  replication: replicationBench,
  hast: hastBench,
  carp: carpBench,
  reload: () => reloadBench(),
  web: webBench,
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
  regressions: () =>
    regressionsBench(values.commands?.split(',') ?? null, Math.ceil(runs / 10), idleMs),
};

async function withDaemons(
  work: (
    daemons: Awaited<ReturnType<typeof startTwoDaemons>>,
  ) => Promise<readonly Row[]> | readonly Row[],
): Promise<readonly Row[]> {
  const daemons = await startTwoDaemons();
  try {
    return await work(daemons);
  } finally {
    daemons.close();
  }
}

async function main(): Promise<number> {
  const named = [...positionals, ...(values.only?.split(',') ?? [])];
  const usual = Object.keys(benches).filter((name) => values.all === true || !long.has(name));
  const names = named.length > 0 ? named : usual;
  const unknown = names.filter((name) => benches[name] === undefined);
  if (unknown.length > 0 || !(idleMs > 0) || !(Number.isInteger(runs) && runs > 0)) {
    const known = Object.keys(benches).join(', ');
    process.stderr.write(`bench: expected --only of ${known}, --idle SECONDS and --runs CRASHES\n`);
    return 2;
  }
  if (!(minutes >= 2)) {
    process.stderr.write('bench: expected --minutes of 2 or more\n');
    return 2;
  }
  // The load average would count the slice that has just ended.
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
