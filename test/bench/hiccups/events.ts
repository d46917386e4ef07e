/** Ordinary events. Each strikes the active node. */

import {setTimeout as sleep} from 'node:timers/promises';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {script} from '../products/web.ts';
import {bootMs, type Site} from '../sites/site.ts';

export interface Hiccup {
  /** For `--events`. */
  readonly name: string;
  readonly title: string;
  /** For so long the fault itself keeps a machine from answering. */
  readonly faultMs: number;
  /** Resolves when the fault is gone. */
  readonly strike: (site: Site, node: ClusterNode) => Promise<unknown>;
  /** It strikes the passive node too. */
  readonly onBoth?: boolean;
  /** The passive node was shut down before. */
  readonly isAlone?: boolean;
  /** By how much the gap may be longer than that of the lone machine. Default 1 s. */
  readonly moreMsMax?: number;
  /** The shared disk, or the server that echoes. */
  readonly needs?: 'disk' | 'server';
}

/** Shorter than the dead time, and longer than the lease. */
const [shortMs, longMs] = [4_000, 12_000];
const networkDownMs = 2_000;
/** Half of what a product has to spare. */
const overrunMsMax = 500;

const lasting = (what: string, ms: number): string => `${what}, ${ms / 1_000} s`;
const outage = (what: string, faultMs: number): Pick<Hiccup, 'title' | 'faultMs'> => ({
  title: lasting(what, faultMs),
  faultMs,
});

function pause(name: string, ms: number, onBoth: boolean): Hiccup {
  const strike: Hiccup['strike'] = async ({cluster: {network}}, node) => {
    // On a busy machine each command takes long, and must not make the pause longer.
    const [beganMs, over] = [performance.now(), sleep(ms)];
    await node.freeze();
    // The kernel of a paused machine answers nothing either.
    await network.impair({from: node.name});
    await over;
    await network.unimpair();
    node.thaw();
    // The last one can be late all the same, which would count against the product.
    const tookMs = Math.round(performance.now() - beganMs);
    if (tookMs > ms + overrunMsMax) throw new Error(`the pause has lasted ${tookMs} ms`);
  };
  const what = onBoth ? 'pause of both machines' : 'pause of the machine';
  return {name, ...outage(what, ms), onBoth, strike};
}

async function losePath({cluster: {disk}}: Site, node: ClusterNode): Promise<void> {
  disk.hang(node.name);
  await sleep(longMs);
  disk.heal(node.name);
}

async function loseCarrier({cluster: {network}}: Site, node: ClusterNode): Promise<void> {
  await network.cut(node.name);
  await sleep(longMs);
  await network.plugIn(node.name);
}

/** As `ifdown -a; ifup -a`: only the machine's own addresses come back. */
async function restartNetwork({cluster: {network}}: Site, node: ClusterNode): Promise<void> {
  const each = (lines: (link: number) => string): Promise<string> =>
    node.must(['ip', '-batch', '-'], {input: network.links.map(lines).join('')});
  await each((link) => `addr flush dev eth${link}\nlink set eth${link} down\n`);
  await sleep(networkDownMs);
  const own = (link: number): string => `10.50.${link}.${node.number}/24 dev eth${link}`;
  await each((link) => `addr add ${own(link)}\nlink set eth${link} up\n`);
}

async function fillVar(_site: Site, node: ClusterNode): Promise<void> {
  await node.exec(['dd', 'if=/dev/zero', 'of=/var/lib/ha/rest', 'bs=4k']);
  await sleep(longMs);
  await node.must(['rm', '/var/lib/ha/rest']);
}

async function cutPower(site: Site, node: ClusterNode): Promise<void> {
  await site.powerOff(node);
  await sleep(bootMs);
  await site.boot(node);
}

const ofPair: readonly Hiccup[] = [
  pause('short-pause', shortMs, false),
  pause('long-pause', longMs, false),
  pause('short-pause-both', shortMs, true),
  pause('long-pause-both', longMs, true),
  {
    name: 'path',
    title: lasting('lost path to the disk', longMs),
    faultMs: 0,
    needs: 'disk',
    strike: losePath,
  },
  {name: 'switch', ...outage('reboot of the switch', longMs), onBoth: true, strike: loseCarrier},
  {
    name: 'switch-and-disk',
    ...outage('reboot of the switch, with the disk behind it', longMs),
    onBoth: true,
    moreMsMax: 2_000,
    needs: 'disk',
    strike: (...on) => Promise.all([loseCarrier(...on), losePath(...on)]),
  },
  {
    name: 'daemon',
    title: 'restart of the daemon',
    faultMs: 0,
    strike: ({installed}, node) => installed.restart(node),
  },
  {
    name: 'daemon-crash',
    title: 'crash of the daemon',
    faultMs: 0,
    strike: ({installed}, node) => installed.crash(node),
  },
  {name: 'network', ...outage('restart of the network', networkDownMs), strike: restartNetwork},
  {name: 'power', ...outage('power cut', bootMs), strike: cutPower},
  // After the takeovers: until its next probe a server that was restarted by hand slows them.
  {
    name: 'application',
    title: 'restart of the application',
    faultMs: 0,
    needs: 'server',
    strike: (_site, node) => node.must([script, 'restart']),
  },
  {name: 'var', title: lasting('full /var', longMs), faultMs: 0, needs: 'server', strike: fillVar},
];

/**
 * A node that boots alone must watch the disk for the duration of a lease before it starts a
 * service. That safety rule takes precedence over the usual tolerance.
 */
const bootWaitMs = 8_000;

/** Those of the last node come last: a site that is alone stays so. */
export const hiccups: readonly Hiccup[] = [
  ...ofPair,
  ...ofPair
    .filter(({name}) => !name.endsWith('-both'))
    .map((one) => ({
      ...one,
      name: `last-${one.name}`,
      title: `last node: ${one.title}`,
      isAlone: true,
      ...(one.name === 'power' && {moreMsMax: bootWaitMs}),
    })),
];
