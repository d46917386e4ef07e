/**
 * Rounds in which the medium misbehaves while the nodes cannot reach each other. A lease matters
 * only then, and independent random faults would rarely meet in this way.
 */

import {setTimeout as delay} from 'node:timers/promises';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import type {Setting, Timed, Trouble} from '../troubles.ts';
import type {FaultyMedium} from './faulty-medium.ts';

interface Scene extends Setting {
  readonly medium: FaultyMedium;
  readonly other: string;
  /** Longer than a lease, the wait after it, and the start of the service. */
  readonly takeoverMs: number;
}

const at = (afterMs: number, trouble: Trouble): Timed => ({afterMs, trouble});

/** The nodes cannot reach each other until the round ends, but still reach the medium. */
const partition = ({hands, owner, other}: Scene): Trouble => ({
  name: `${owner} and ${other} are split`,
  lastsMs: 0,
  begin: async () => {
    await hands.pair.cluster.network.impair({from: owner, to: other});
    await hands.pair.cluster.network.impair({from: other, to: owner});
  },
});

/** The partition outlasts the fault, so that late writes arrive during it. */
function faultInPartition(scene: Scene): readonly Timed[] {
  const {hands, chance, medium, owner, other, takeoverMs} = scene;
  const victims = chance.pick([[owner], [owner], [owner], [other], [owner, other]]);
  const lastsMs = chance.between(takeoverMs / 2, takeoverMs + 3_000);
  const timed = [
    at(chance.between(0, 1_000), medium.drawTrouble(chance, victims, lastsMs)),
    at(chance.between(0, 1_000), {...partition(scene), lastsMs: lastsMs + 5_000}),
  ];
  if (chance.percent(75)) return timed;
  const powerCut = {name: `no power at ${owner}`, lastsMs: 0, begin: () => hands.powerOff(owner)};
  return [...timed, at(chance.between(1_000, 4_000), powerCut)];
}

/** The owner is cut off, and reaches the medium again only after it has lost its data. */
function emptyInPartition(scene: Scene): readonly Timed[] {
  const {hands, chance, medium, owner, takeoverMs} = scene;
  const emptyAfterMs = chance.pick([takeoverMs, takeoverMs, chance.between(0, takeoverMs)]);
  const reloads = chance.percent(50) ? hands.names : hands.names.toReversed();
  const begin = async (): Promise<void> => {
    medium.spoil(owner, 'unavailable');
    await delay(emptyAfterMs);
    await medium.restartEmpty();
    medium.spoil(owner, null);
    if (medium.kind !== 'etcd') return;
    // The manual prescribes this after a witness has been rebuilt.
    for (const node of reloads) await hands.reload(node);
  };
  const name = `${owner} loses the ${medium.kind}, which restarts empty after ${emptyAfterMs} ms`;
  return [at(0, partition(scene)), at(0, {name, lastsMs: takeoverMs, begin})];
}

/**
 * The owner is cut off, and its daemon and guard are killed and started again. Nothing can end a
 * service while both are dead, which is a documented limit. Therefore the other node's start
 * script waits until the new daemon has had a second. That second begins when the daemon has a
 * guard and has probed the service. On a loaded machine, the daemon needs about that long to find
 * out what the guard must end, and until then it enforces no deadline that has already passed.
 */
function restartInPartition(scene: Scene): readonly Timed[] {
  const {hands, medium, owner, other, takeoverMs} = scene;
  const begin = async (): Promise<void> => {
    hands.pair.service.spoil(other, 'start', 'wait');
    medium.spoil(owner, 'unavailable');
    await partition(scene).begin();
    const guards = hands.pair.node(owner).pidsOf('ha-guard');
    // The daemon is stopped first, so that it cannot replace its guard.
    hands.signal(owner, 'daemon', 'SIGSTOP');
    hands.signal(owner, 'guard', 'SIGKILL');
    await hands.end(owner, 'SIGKILL');
    const lives = (pid: number): boolean => hands.pair.node(owner).pidsOf('ha-guard').includes(pid);
    await waitFor(`the guard of ${owner} has ended`, () => !guards.some(lives));
    await hands.revive(owner);
    await hands.untilGuarded(owner);
    await hands.untilProbed(owner);
    await delay(1_000);
    hands.pair.service.mend(other, 'start');
  };
  const name = `${owner} is cut off, and its daemon and guard are killed and restarted`;
  return [at(0, {name, lastsMs: takeoverMs, begin, end: async () => medium.heal()})];
}

const kinds = [
  ...Array.from({length: 4}, () => faultInPartition),
  emptyInPartition,
  emptyInPartition,
  restartInPartition,
];

export function drawMediumRound(setting: Setting, medium: FaultyMedium): readonly Timed[] {
  const {hands, chance, stage, owner} = setting;
  const other = hands.names.find((name) => name !== owner)!;
  return chance.pick(kinds)({...setting, medium, other, takeoverMs: stage.leaseMs + 4_000});
}
