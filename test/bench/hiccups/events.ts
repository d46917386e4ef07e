/** Ordinary events. Each strikes the active node and the lone machine at the same moment. */

import {setTimeout as sleep} from 'node:timers/promises';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {bootMs, lone, script, type Machine} from './machine.ts';

export interface Hiccup {
  /** For `--events`. */
  readonly name: string;
  readonly title: string;
  /** Resolves when the fault is gone. */
  readonly strike: (machines: readonly Machine[], cluster: Cluster) => Promise<unknown>;
  /** It strikes the passive node too. */
  readonly onBoth?: boolean;
  /** The passive node was shut down before. */
  readonly isAlone?: boolean;
  /** By how much the gap may be longer than that of the lone machine. Default 1 s. */
  readonly moreMsMax?: number;
  /** The state directory can be filled. */
  readonly smallState?: boolean;
}

/** Shorter than the dead time, and longer than the lease. */
const [shortMs, longMs] = [4_000, 12_000];
const networkDownMs = 2_000;
/** `RestartSec` of the unit. */
const restartMs = 100;

const lasting = (what: string, ms: number): string => `${what}, ${ms / 1_000} s`;

const onEach =
  (strike: (machine: Machine, cluster: Cluster) => Promise<unknown>): Hiccup['strike'] =>
  (machines, cluster) =>
    Promise.all(machines.map((machine) => strike(machine, cluster)));

function pause(name: string, ms: number, onBoth: boolean): Hiccup {
  const title = lasting(onBoth ? 'pause of both machines' : 'pause of the machine', ms);
  const strike: Hiccup['strike'] = async (machines, {network}) => {
    await Promise.all(machines.map(({node}) => node.freeze()));
    // The kernel of a paused machine answers nothing either.
    for (const {node} of machines) await network.impair({from: node.name});
    await sleep(ms);
    await network.heal();
    for (const {node} of machines) node.thaw();
  };
  return {name, title, onBoth, strike};
}

async function losePath({node}: Machine, {disk}: Cluster): Promise<void> {
  disk.hang(node.name);
  await sleep(longMs);
  disk.heal(node.name);
}

async function loseCarrier({node}: Machine, {network}: Cluster): Promise<void> {
  await network.cut(node.name);
  await sleep(longMs);
  await network.plugIn(node.name);
}

/** As `ifdown -a; ifup -a`: only the machine's own addresses come back. */
async function restartNetwork({node}: Machine, {network}: Cluster): Promise<void> {
  const each = (lines: (link: number) => string): Promise<string> =>
    node.must(['ip', '-batch', '-'], {input: network.links.map(lines).join('')});
  await each((link) => `addr flush dev eth${link}\nlink set eth${link} down\n`);
  await sleep(networkDownMs);
  const own = (link: number): string => `10.50.${link}.${node.number}/24 dev eth${link}`;
  await each((link) => `addr add ${own(link)}\nlink set eth${link} up\n`);
}

const restartDaemon = (how: 'stop' | 'kill') => async (machine: Machine) => {
  const {node} = machine;
  if (node.name === lone.name) return;
  await machine.endDaemon((daemon) =>
    how === 'kill'
      ? daemon.signal('SIGKILL')
      : node.must(['ha', 'daemon', 'stop', '--keep', '--yes']),
  );
  await sleep(restartMs);
  await machine.start();
};

async function fillVar({node}: Machine): Promise<void> {
  await node.exec(['dd', 'if=/dev/zero', 'of=/var/lib/ha/rest', 'bs=4k']);
  await sleep(longMs);
  await node.must(['rm', '/var/lib/ha/rest']);
}

const ofPair: readonly Hiccup[] = [
  pause('short-pause', shortMs, false),
  pause('long-pause', longMs, false),
  pause('short-pause-both', shortMs, true),
  pause('long-pause-both', longMs, true),
  {name: 'path', title: lasting('lost path to the disk', longMs), strike: onEach(losePath)},
  {
    name: 'switch',
    title: lasting('reboot of the switch', longMs),
    onBoth: true,
    strike: onEach(loseCarrier),
  },
  {
    name: 'switch-and-disk',
    title: lasting('reboot of the switch, with the disk behind it', longMs),
    onBoth: true,
    moreMsMax: 2_000,
    strike: onEach((...on) => Promise.all([loseCarrier(...on), losePath(...on)])),
  },
  {name: 'daemon', title: 'restart of the daemon', strike: onEach(restartDaemon('stop'))},
  {name: 'daemon-crash', title: 'crash of the daemon', strike: onEach(restartDaemon('kill'))},
  {
    name: 'network',
    title: lasting('restart of the network', networkDownMs),
    strike: onEach(restartNetwork),
  },
  {
    name: 'application',
    title: 'restart of the application',
    strike: onEach(({node}) => node.must([script, 'restart'])),
  },
  {name: 'var', title: lasting('full /var', longMs), smallState: true, strike: onEach(fillVar)},
  {
    name: 'power',
    title: lasting('power cut', bootMs),
    strike: onEach((machine) => machine.powerOff().then(() => machine.boot())),
  },
];

export const hiccups: readonly Hiccup[] = [
  ...ofPair,
  ...ofPair
    .filter(({name}) => !name.endsWith('-both'))
    .map((one) => ({
      ...one,
      name: `last-${one.name}`,
      title: `last node: ${one.title}`,
      isAlone: true,
    })),
];
