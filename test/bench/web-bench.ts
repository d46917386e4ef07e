/**
 * What a load balancer notices: `GET /service/NAME` at 200 requests a second, each with a new
 * connection, and what the daemon behind the port notices of them.
 */

import {readFileSync} from 'node:fs';
import {get} from 'node:http';
import {setTimeout as delay} from 'node:timers/promises';
import {childrenOf, usageOf} from './daemon-bench.ts';
import {freePorts} from '../../src/tools/demo/demo.ts';
import {row, spreadOf, type Row} from './measure.ts';
import {startTwoDaemons} from './two-daemons.ts';

const perSecond = 200;
const windowMs = 20_000;
const readyMs = 60_000;
/** What got no answer counts as this late, ms. */
const lostMs = 10_000;

export async function webBench(): Promise<readonly Row[]> {
  const [one, two] = await freePorts(2);
  const sections = `[web]\nlisten@node1 = ${one}\nlisten@node2 = ${two}`;
  const daemons = await startTwoDaemons({timing: sections});
  const base = `http://127.0.0.1:${one}`;
  try {
    await untilAnswered(`${base}/service/web`);
    await delay(windowMs);
    const quietMs = await lagMs(base);
    const daemon = daemons.pids[0]!;
    const others = childrenOf(daemon).filter(
      (pid) => readFileSync(`/proc/${pid}/comm`, 'utf8') === 'ha-web\n',
    );
    const cpuMs = (): readonly number[] => [[daemon], others].map((pids) => usageOf(pids).cpuMs);
    const before = cpuMs();
    const {p50, p99} = spreadOf(await visits(`${base}/service/web`));
    const [own, web] = cpuMs().map((ms, index) => (100 * (ms - before[index]!)) / windowMs);
    const busyMs = await lagMs(base);
    const what = `GET /service/NAME, ${perSecond} a second`;
    return [
      row({what, at: 'median', value: p50, unit: 'ms'}),
      row({what, at: '99th percentile', value: p99, runs: 1, unit: 'ms', atMost: 5}),
      row({
        what: 'processor time',
        at: 'the HTTP process',
        value: web!,
        runs: 1,
        unit: '% of a core',
      }),
      row({what: 'processor time', at: 'the daemon', value: own!, unit: '% of a core'}),
      row({
        what: 'delay of the loop, 99th percentile',
        at: 'meanwhile',
        value: busyMs,
        unit: 'ms',
        beside: `${quietMs} ms before`,
        atMost: quietMs + 1,
      }),
    ];
  } finally {
    daemons.close();
  }
}

/** Begins on time, however long the answers before take. */
async function visits(url: string): Promise<readonly number[]> {
  const times: Promise<number>[] = [];
  const beganMs = performance.now();
  for (let count = 0; count < (windowMs / 1_000) * perSecond; count += 1) {
    const dueMs = beganMs + (count * 1_000) / perSecond;
    const waitMs = dueMs - performance.now();
    if (waitMs > 0) await delay(waitMs);
    times.push(timeOf(url));
  }
  return Promise.all(times);
}

function timeOf(url: string): Promise<number> {
  const beganMs = performance.now();
  return new Promise((resolve) => {
    get(url, {agent: false}, (response) => {
      response.resume().on('end', () => resolve(performance.now() - beganMs));
    }).on('error', () => resolve(lostMs));
  });
}

async function lagMs(base: string): Promise<number> {
  const text = await (await fetch(`${base}/metrics`)).text();
  return 1_000 * Number(/^ha_loop_lag_seconds\{quantile="0.99"\} (\S+)$/m.exec(text)![1]);
}

async function untilAnswered(url: string): Promise<void> {
  const endMs = performance.now() + readyMs;
  for (;;) {
    const response = await fetch(url).catch(() => null);
    if (response?.status === 200) return;
    if (performance.now() > endMs) throw new Error(`${url}: ${response?.status ?? 'no answer'}`);
    await delay(100);
  }
}
