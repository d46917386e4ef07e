/** What befalls a cluster, one thing at a time: each begins, lasts, and ends. */

import {setTimeout as delay} from 'node:timers/promises';
import type {Chance} from '../../src/base/common/chance.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import type {Trouble as ScriptTrouble} from '../cluster/harness/witnessed-service.ts';
import {spoilBucket} from '../cluster/kit/bucket.ts';
import {serviceName, type Pair} from '../cluster/kit/pair.ts';
import type {Hands, Role} from './hands.ts';
import type {ChaosStage} from './stages.ts';

export interface Trouble {
  readonly name: string;
  readonly lastsMs: number;
  /**
   * The node whose daemon or guard it befalls. A node has one such trouble at a time: nothing ends
   * a service while both are gone.
   */
  readonly disables?: string;
  readonly begin: () => Promise<unknown>;
  /** Absent: it ends when the network is mended, or by itself. */
  readonly end?: () => Promise<unknown>;
}

/** By whom and to whom. */
interface Draw {
  readonly hands: Hands;
  readonly pair: Pair;
  readonly chance: Chance;
  readonly stage: ChaosStage;
  readonly node: string;
  readonly other: string;
  readonly lastsMs: number;
}

type Kind = (draw: Draw) => Trouble;

const network: readonly Kind[] = [
  ({pair, chance, node, lastsMs}) => {
    const {network: wires} = pair.cluster;
    const link = chance.pick([null, ...wires.links]) ?? undefined;
    return {
      name: `no cable at ${node}, ${link === undefined ? 'any link' : `link ${link}`}`,
      lastsMs,
      begin: () => wires.cut(node, link),
      end: () => wires.plugIn(node, link),
    };
  },
  ({pair, node, lastsMs}) => ({
    name: `no packet to or from ${node}`,
    lastsMs,
    begin: () => pair.cluster.network.isolate(node),
  }),
  ({pair, node, other, lastsMs}) => ({
    name: `${node} is not heard by ${other}`,
    lastsMs,
    begin: () => pair.cluster.network.impair({from: node, to: other}),
  }),
  ({pair, chance, lastsMs}) => {
    const lossPercent = chance.between(10, 70);
    return {
      name: `${lossPercent} % of all packets are lost`,
      lastsMs,
      begin: () => pair.cluster.network.impair({lossPercent}),
    };
  },
];

const machines: readonly Kind[] = [
  ({hands, node, lastsMs}) => ({
    name: `no power at ${node}`,
    lastsMs,
    begin: () => hands.powerOff(node),
    end: () => hands.revive(node),
  }),
  ({hands, node, lastsMs}) => ({
    name: `the daemon of ${node} is ended`,
    lastsMs,
    disables: node,
    begin: () => hands.end(node, 'SIGTERM'),
    end: () => hands.revive(node),
  }),
  ({hands, node, lastsMs}) => ({
    name: `the state directory of ${node} is full`,
    lastsMs,
    begin: async () => hands.fillState(node),
    end: async () => hands.freeState(node),
  }),
];

/** The guard stands still with its machine, so only fencing helps. */
const standstill: Kind = ({hands, pair, node, lastsMs}) => ({
  name: `${node} stands still`,
  lastsMs,
  begin: async () => hands.isOn(node) && pair.node(node).freeze(),
  end: async () => pair.node(node).thaw(),
});

/** A paused process does not run at all. A starved one runs for a moment now and then. */
const slowed =
  (role: Role, how: 'paused' | 'starved'): Kind =>
  ({hands, chance, node, lastsMs}) => {
    const pauseMs = how === 'paused' ? lastsMs : chance.between(300, 2_500);
    const runMs = chance.between(1, 20);
    const hinder = async (): Promise<void> => {
      await hands.untilGuarded(node);
      if (hands.daemonOf(node) === null) return;
      const endMs = performance.now() + lastsMs;
      while (performance.now() < endMs) {
        const send = hands.aim(node, role);
        send('SIGSTOP');
        await delay(Math.max(100, Math.min(pauseMs, endMs - performance.now())));
        send('SIGCONT');
        await delay(runMs);
      }
      await hands.untilGuarded(node);
    };
    const name = `the ${role} of ${node} is ${how} for ${lastsMs} ms`;
    return {name, lastsMs: 0, disables: node, begin: hinder};
  };

const daemonKilled: Kind = ({hands, node, lastsMs}) => ({
  name: `the daemon of ${node} is killed`,
  lastsMs,
  disables: node,
  begin: () => hands.untilGuarded(node).then(() => hands.end(node, 'SIGKILL')),
  end: () => hands.revive(node),
});

const daemons: readonly Kind[] = [
  daemonKilled,
  slowed('daemon', 'paused'),
  slowed('daemon', 'starved'),
];

const guardKilled: Kind = ({hands, pair, node}) => ({
  name: `the guard of ${node} is killed`,
  lastsMs: 0,
  disables: node,
  begin: async () => {
    const pids = hands.daemonOf(node) === null ? [] : pair.node(node).pidsOf('ha-guard');
    if (pids.length > 0) hands.signal(node, 'guard', 'SIGKILL');
    const lives = (pid: number): boolean => pair.node(node).pidsOf('ha-guard').includes(pid);
    await waitFor(`the guard of ${node} has ended`, () => !pids.some(lives));
    await hands.untilGuarded(node);
  },
});

const guards: readonly Kind[] = [
  guardKilled,
  slowed('guard', 'paused'),
  slowed('guard', 'starved'),
];

/** The node keeps its daemon, and loses every right. */
const cutOff: Kind = ({pair, chance, stage, node, lastsMs}) => {
  const fault = stage.options.disk === 'faulty' ? chance.pick(['hang', 'fail'] as const) : null;
  return {
    name: `${node} is cut off${fault === null ? '' : `, its disk: ${fault}`}`,
    lastsMs,
    begin: async () => {
      if (fault !== null) pair.cluster.disk[fault](node);
      await pair.cluster.network.isolate(node);
    },
    end: async () => fault !== null && pair.cluster.disk.heal(node),
  };
};

const disks: readonly Kind[] = (['hang', 'fail'] as const).map(
  (fault) =>
    ({pair, node, lastsMs}) => ({
      name: `the disk of ${node}: ${fault}`,
      lastsMs,
      begin: async () => pair.cluster.disk[fault](node),
      end: async () => pair.cluster.disk.heal(node),
    }),
);

const buckets: readonly Kind[] = (['hang', 'fail', 'throttle', 'late', 'late'] as const).map(
  (fault) =>
    ({hands, pair, chance, node, lastsMs}) => {
      const victims = chance.percent(40) ? hands.names : [node];
      const spoil = async (how: typeof fault | null): Promise<void> => {
        for (const one of victims) spoilBucket(pair.cluster, one, how);
      };
      const name = `the bucket for ${victims.join(' and ')}: ${fault}`;
      return {name, lastsMs, begin: () => spoil(fault), end: () => spoil(null)};
    },
);

const badMedium: Kind = ({hands, chance, node, lastsMs}) =>
  hands.medium!.drawTrouble(chance, chance.percent(40) ? hands.names : [node], lastsMs);

/** The nodes miss each other, and reach all else. */
const split: Kind = ({pair, node, other, lastsMs}) => ({
  name: `${node} and ${other} are split`,
  lastsMs,
  begin: async () => {
    await pair.cluster.network.impair({from: node, to: other});
    await pair.cluster.network.impair({from: other, to: node});
  },
});

const spoiled =
  (action: 'start' | 'stop', troubles: readonly ScriptTrouble[]): Kind =>
  ({pair, chance, node, lastsMs}) => {
    const trouble = chance.pick(troubles);
    return {
      name: `the ${action} on ${node}: ${trouble}`,
      lastsMs,
      begin: async () => pair.service.spoil(node, action, trouble),
      end: async () => pair.service.mend(node, action),
    };
  };

const badStop = spoiled('stop', ['refuse', 'hang', 'lie', 'slow']);
const scripts: readonly Kind[] = [spoiled('start', ['refuse', 'hang']), badStop];

/** A file of one node says something else for a while, and its daemon is told to read it. */
const misread =
  (file: string, what: string, wrong: (text: string) => string): Kind =>
  ({hands, pair, node, lastsMs}) => {
    const right = pair.files()[file] ?? '';
    const load = async (text: string): Promise<void> => {
      pair.node(node).configure({[file]: text});
      hands.signal(node, 'daemon', 'SIGHUP');
    };
    return {
      name: `${file} of ${node} ${what}`,
      lastsMs,
      begin: () => load(wrong(right)),
      end: () => load(right),
    };
  };

const files: readonly Kind[] = [
  misread(`${serviceName}.conf`, 'differs', (text) => text.replace('= 1s', '= 2s')),
  misread('cluster.conf', 'is broken', (text) => text.replace('beat =', 'beet =')),
];

const orders: readonly (readonly string[])[] = [
  ...['switch', 'restart', 'stop', 'start', 'freeze', 'unfreeze'].map((verb) => [
    verb,
    serviceName,
  ]),
  ['drain'],
  ['undrain'],
];

const people: readonly Kind[] = orders.map((words) => ({hands, node}) => ({
  name: `ha ${words.join(' ')} on ${node}`,
  lastsMs: 0,
  begin: async () => hands.order(node, words),
}));

/** The longest trouble, and the shortest one that outlasts a lease and the wait after it, ms. */
const lastsMsMax = 9_000;
const blowMsMin = 6_500;

export interface Setting {
  readonly hands: Hands;
  readonly chance: Chance;
  readonly stage: ChaosStage;
  /** Where the service runs when the round begins. */
  readonly owner: string;
}

function drawFor({hands, chance, stage}: Setting, node: string, lastsMs: number): Draw {
  const other = chance.pick(hands.names.filter((name) => name !== node));
  return {hands, pair: hands.pair, chance, stage, node, other, lastsMs};
}

/** How likely a kind of trouble is does not depend on how many there are of it. */
export function drawTrouble(setting: Setting): Trouble {
  const {hands, chance, stage} = setting;
  const kinds = [network, machines, daemons, scripts, files, people];
  kinds.push(stage.isFenced ? [standstill] : guards);
  if (stage.options.disk === 'faulty') kinds.push(disks);
  if (stage.name === 'bucket') kinds.push(buckets, buckets, [split]);
  if (hands.medium !== null) kinds.push([badMedium], [badMedium], [split]);
  const draw = drawFor(setting, chance.pick(hands.names), chance.between(200, lastsMsMax));
  return chance.pick(chance.pick(kinds))(draw);
}

/** Troubles that together cost the owner its lease. By chance alone they would rarely meet. */
export function drawBlow(setting: Setting): readonly Trouble[] {
  const {chance, stage, owner} = setting;
  const draw = drawFor(setting, owner, chance.between(blowMsMin, lastsMsMax));
  const kinds = chance.percent(60) ? [chance.pick(daemons)] : [cutOff];
  if (kinds[0] === cutOff && !stage.isFenced && chance.percent(60)) kinds.push(chance.pick(guards));
  if (chance.percent(70)) kinds.push(badStop);
  if (stage.name === 'bucket' && chance.percent(50))
    kinds.splice(0, 1, split, chance.pick(buckets));
  return kinds.map((kind) => kind(draw));
}

export interface Timed {
  /** When it begins, counted from the beginning of the round. */
  readonly afterMs: number;
  readonly trouble: Trouble;
}

/**
 * One short fault that ends near the end of a lease, on the owner or on all nodes. If no node takes
 * over, a suspended service resumes. Sometimes its daemon or its guard dies before that.
 */
export function drawHiccup(setting: Setting): readonly Timed[] {
  const {hands, chance, stage, owner} = setting;
  const {leaseMs} = stage;
  const isAll = chance.percent(60);
  // Most of the longer ones on the owner alone would be plain takeovers.
  const share = chance.between(50, chance.pick([150, 150, 300]));
  const lastsMs = Math.round((leaseMs * share) / 100);
  const kind = isAll && chance.percent(20) ? standstill : cutOff;
  const parts = (isAll ? hands.names : [owner]).map((node) =>
    kind(drawFor(setting, node, lastsMs)),
  );
  const hiccup: Trouble = {
    name: `for ${lastsMs} ms: ${parts.map(({name}) => name).join('; ')}`,
    lastsMs,
    begin: async () => {
      for (const {begin} of parts) await begin();
    },
    end: async () => {
      await Promise.all(parts.map(async ({end}) => end?.()));
      await hands.pair.cluster.network.heal();
    },
  };
  const timed = [{afterMs: 0, trouble: hiccup}];
  if (kind === standstill || lastsMs < leaseMs || chance.percent(50)) return timed;
  const victim = stage.isFenced ? daemonKilled : chance.pick([daemonKilled, guardKilled]);
  const trouble = victim(drawFor(setting, owner, chance.between(200, 2_000)));
  return [...timed, {afterMs: chance.between(leaseMs, lastsMs), trouble}];
}
