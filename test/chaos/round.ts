/** One round: troubles that overlap, then all is mended, and the cluster has to get well. */

import {readFileSync} from 'node:fs';
import {setTimeout as delay} from 'node:timers/promises';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {serviceName} from '../cluster/kit/pair.ts';
import type {Hands} from './hands.ts';
import {drawMediumRound} from './medium/troubles.ts';
import {drawBlow, drawHiccup, drawTrouble, type Setting, type Timed} from './troubles.ts';

const troublesMax = 4;
const hiccupPercent = 50;
const mediumPercent = 80;
const blowPercent = 75;
/** Within which they begin, ms. */
const spreadMs = 4_000;
/** Longer than lease, grace and every time limit of the service together, ms. */
const settleMs = 90_000;

function drawStorm(setting: Setting): readonly Timed[] {
  const {chance} = setting;
  const blow = chance.percent(blowPercent) ? drawBlow(setting) : [];
  return [
    ...blow.map((trouble) => ({
      afterMs: trouble.disables === undefined ? 0 : chance.between(0, 1_500),
      trouble,
    })),
    ...Array.from({length: chance.between(blow.length > 0 ? 0 : 1, troublesMax)}, () => ({
      afterMs: chance.between(0, spreadMs),
      trouble: drawTrouble(setting),
    })),
  ];
}

function drawRound(setting: Setting): readonly Timed[] {
  const {hands, chance} = setting;
  if (hands.medium !== null && chance.percent(mediumPercent))
    return drawMediumRound(setting, hands.medium);
  return chance.percent(hiccupPercent) ? drawHiccup(setting) : drawStorm(setting);
}

export async function playRound(setting: Setting, say: (text: string) => void): Promise<void> {
  const {hands} = setting;
  const beganMs = performance.now();
  const note = (text: string): void => {
    const seconds = ((performance.now() - beganMs) / 1_000).toFixed(1);
    say(`${seconds.padStart(6)} s  ${text}`);
  };
  const troubles = drawRound(setting);
  const disabled = new Set<string>();
  const played = await Promise.allSettled(
    troubles.map(async ({afterMs, trouble}) => {
      const {name, disables, lastsMs} = trouble;
      await delay(afterMs);
      if (disables !== undefined && disabled.has(disables)) return;
      if (disables !== undefined) disabled.add(disables);
      note(name);
      await trouble.begin();
      await delay(lastsMs);
      await trouble.end?.();
      if (disables !== undefined) disabled.delete(disables);
      if (lastsMs > 0) note(`over: ${name}`);
    }),
  );
  for (const one of played) if (one.status === 'rejected') throw one.reason;
  await hands.pair.cluster.network.heal();
  note('all is mended');
}

/**
 * What a person has done is undone as soon as it is seen: nodes are switched on, and freezes and
 * drains lifted. All else the cluster has to find by itself. Returns the owner.
 */
export async function settle(hands: Hands): Promise<string> {
  const {names} = hands;
  await Promise.all(names.map((name) => hands.revive(name)));
  await hands.untilAnswered();
  await hands.medium?.untilTrusted(() => Promise.all(names.map((name) => hands.revive(name))));
  const owner = await waitFor(
    'the cluster is well',
    async () => {
      for (const name of names) await lookAfter(hands, name);
      return isWell(hands);
    },
    settleMs,
  );
  await hands.writes.untilServed();
  return owner;
}

export async function untilPointsAt({pair}: Hands, owner: string): Promise<void> {
  const pointer = (): string => readFileSync(`${pair.cluster.shared}/pointer`, 'utf8').trim();
  await waitFor(`the provider routes to ${owner}`, () => pointer() === owner, settleMs);
}

/** Longer than the interval of the checks of the service, ms. */
const checksMs = 15_000;

/**
 * If the active node says "takeover possible" for a full round of checks, its power is cut, and
 * another node must run the service without any help. Returns false if nothing was promised.
 */
export async function cutIfPromised(hands: Hands, owner: string): Promise<boolean> {
  const {pair, names} = hands;
  for (const endMs = performance.now() + checksMs; performance.now() < endMs;) {
    await delay(1_000);
    const {summary} = await pair.status(owner);
    if (!summary.includes('takeover possible')) return false;
  }
  await hands.powerOff(owner);
  const others = names.filter((name) => name !== owner);
  const isTaken = async (): Promise<boolean> =>
    (await Promise.all(others.map((name) => pair.runsOn(name)))).includes(true);
  await waitFor(`the takeover that ${owner} has promised`, isTaken, settleMs);
  return true;
}

async function lookAfter(hands: Hands, name: string): Promise<void> {
  // A shot may have been on its way when the links came back.
  await hands.revive(name);
  const status = await hands.pair.status(name);
  const state = status.stateOf(serviceName, name);
  if (status.nodes[name]?.drained === true) await hands.pair.ha(name, 'undrain');
  if (state.startsWith('FROZEN')) await hands.pair.ha(name, 'unfreeze', serviceName);
  // An older release does not repeat a failed stop by itself.
  const isLatched = name === hands.old?.name && state.endsWith('FAILED');
  if (isLatched) await hands.pair.ha(name, 'stop', serviceName, '--node', name);
}

/** Everybody sees everybody, and the service on the one node that has it. */
async function isWell({pair, names}: Hands): Promise<string> {
  const runs = await Promise.all(names.map((name) => pair.runsOn(name)));
  const holders = names.filter((_, index) => runs[index]);
  if (holders.length !== 1) throw new Error(`it runs on ${holders.join(' and ') || 'no node'}`);
  for (const name of names) {
    const status = await pair.status(name);
    for (const other of names) {
      const seen = status.nodes[other]?.state;
      if (seen !== 'alive') throw new Error(`${name} sees ${other} ${String(seen)}`);
      const state = status.stateOf(serviceName, other);
      const wanted = holders.includes(other) ? 'STARTED' : 'STOPPED';
      if (state !== wanted) throw new Error(`${other} has ${state} for ${name}, not ${wanted}`);
    }
  }
  return holders[0]!;
}
