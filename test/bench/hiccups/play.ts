/** Plays one transient fault on a site, and reports the harm that it has done. */

import {setTimeout as sleep} from 'node:timers/promises';
import {until} from '../products/product.ts';
import type {Hiccup} from './events.ts';
import type {Site} from '../sites/site.ts';
import {watched} from '../sites/watched.ts';
import type {Harm} from './verdict.ts';

/** The last node has lived alone for longer than a lease. */
const aloneMs = 10_000;
/** Harm may come late: longer than a lease, and than the time between two probes. */
const watchMs = 12_000;
/** What is not well so long after that needs an operator. */
export const patienceMs = 60_000;

async function leaveAlone(site: Site): Promise<void> {
  const passive = site.otherThan(site.first);
  await site.installed.stop(passive);
  await site.powerOff(passive);
  site.isAlone = true;
  await sleep(aloneMs);
}

export async function play(site: Site, {strike, onBoth, isAlone}: Hiccup): Promise<Harm> {
  await site.moveTo(site.first);
  if (isAlone === true && !site.isAlone) await leaveAlone(site);
  return watched(site, async (look, client) => {
    const {resets, starts} = site;
    const struck = onBoth === true && !site.isAlone ? site.cluster.nodes : [site.first];
    site.note('the fault begins');
    const strikes = await Promise.allSettled(struck.map((node) => strike(site, node)));
    site.note('the fault is gone');
    await sleep(watchMs);
    // A reset ends the commands on that node too. It is then the result.
    const broken = strikes.find((one) => one.status === 'rejected');
    if (broken !== undefined && site.resets === resets) throw broken.reason;
    const isOver = async (): Promise<unknown> => {
      const {isServed, waits} = await look();
      return isServed && !waits && site.active();
    };
    await until('all is well', isOver, patienceMs).catch((error: Error) =>
      site.note(error.message),
    );
    const {silentMs, isServed, lost} = await look();
    const active = await site.active().catch(() => null);
    const faults = active === null ? [] : await client.faults(active);
    for (const fault of faults) site.note(fault);
    return {
      // A moment without an answer is no end of the service.
      silentMs: isServed || silentMs < patienceMs ? silentMs : Infinity,
      lost,
      restarts: site.starts - starts,
      resets: site.resets - resets,
      takeover: active !== null && active !== site.first,
      operator: active === null || (!isServed && silentMs >= patienceMs),
      unsafe: faults.length > 0,
    };
  });
}
