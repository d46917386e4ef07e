/**
 * Controls CARP in the FreeBSD kernel. The CARP groups, with their addresses and passwords, are
 * defined in rc.conf on every node. A start sets the configured advskew. A stop sets the highest
 * advskew, so that CARP prefers every other node.
 *
 * The sysctl `net.inet.carp.demotion` is another way to make CARP prefer other nodes. The daemon
 * shows its value, but never changes it, for two reasons:
 * - The kernel adds the value to the advskew of all groups of this host, and caps each sum at 240.
 *   The group of a stopped service is already at this cap, so a change would only affect running
 *   services.
 * - Other programs change the value, too. After a crash, the daemon could not know whether the
 *   value still includes its own change.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {CarpResource} from './type.ts';
import {answer, done, failed, formatDuration, notReady, ready, refused} from '../../kit.ts';
import {runQuery, runStep, unknown, unlessProvided, unsure} from '../../kit.ts';
import type {Act, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {isWhole, parseCarpLines} from '../../../base/host/carp/ifconfig-text.ts';
import type {CarpWays} from './ways.ts';
import {judgeCarp, passiveSkew, type CarpVerdict} from './judge.ts';

/** The polling interval while waiting for the group's state to change, ms. */
const pauseMs = 100;

export function createKernelCarp(host: DriverHost): CarpWays {
  return {
    describe: (resource, action) => [argvFor(resource, action).join(' ')],
    probe,
    ready: async (act) => unlessProvided(act, await groupReady(act)),
    async killTarget({resource}) {
      const [program = '', ...words] = argvFor(resource, 'stop');
      return {
        commands: [[host.programs?.[program] ?? program, ...words]],
        isWhole: true,
        suspend: 'end',
      };
    },
    start: (act) => turn(act, 'start'),
    stop: (act) => turn(act, 'stop'),
  };
}

/**
 * True before FreeBSD 10. In these versions, a group is an interface such as `carp0`, and no
 * command sets its state.
 */
function isOld({device}: CarpResource): boolean {
  return /^carp\d+$/.test(device);
}

/**
 * Returns the arguments that keep the group's unicast peers. Some versions of ifconfig reset a peer
 * to the multicast address whenever they change a group without being told the peer.
 */
function peersIn(text: string, vhid: number): readonly string[] {
  const group = new RegExp(String.raw`carp: \w+ vhid ${vhid} .*\n\s+peer (\S+) peer6 (\S+)`);
  const [, peer = '224.0.0.18', peer6 = 'ff02::12'] = group.exec(text) ?? [];
  return [
    ...(peer === '224.0.0.18' ? [] : ['peer', peer]),
    ...(peer6.startsWith('ff02:') ? [] : ['peer6', peer6]),
  ];
}

function argvFor(resource: CarpResource, action: 'start' | 'stop'): readonly string[] {
  const {device, vhid, advskew} = resource;
  const skew = ['advskew', String(action === 'start' ? advskew : passiveSkew)];
  if (isOld(resource)) return ['ifconfig', device, ...skew];
  const state = ['state', action === 'start' ? 'master' : 'backup'];
  return ['ifconfig', device, 'vhid', String(vhid), ...skew, ...state];
}

const linkless = 'its interface is down or has no carrier';

/** `isLinkless`: the group is INIT, in which the kernel ignores each requested state. */
async function look(
  act: Act<CarpResource>,
): Promise<CarpVerdict & {readonly isLinkless?: boolean; readonly peers?: readonly string[]}> {
  const {resource} = act;
  const seen = await runQuery(act, ['ifconfig', resource.device]);
  if (typeof seen === 'string') return {state: 'unknown', detail: seen, adrift: false};
  const line = parseCarpLines(seen.stdout).find(({vhid}) => vhid === resource.vhid) ?? null;
  const group = {isLinkless: line?.state === 'INIT', peers: peersIn(seen.stdout, resource.vhid)};
  return {...judgeCarp(resource, {line, text: seen.stdout}), ...group};
}

/** A start only changes the advskew of a group that rc.conf has made. */
async function groupReady(act: Act<CarpResource>): Promise<Readiness> {
  const {resource} = act;
  const seen = await runQuery(act, ['ifconfig', resource.device]);
  if (typeof seen === 'string') return (/does not exist/.test(seen) ? notReady : unknown)(seen);
  const line = parseCarpLines(seen.stdout).find(({vhid}) => vhid === resource.vhid) ?? null;
  const {state, detail} = judgeCarp(resource, {line, text: seen.stdout});
  if (line === null && isWhole(seen.stdout, resource.device)) return notReady(detail);
  if (state === 'unknown') return unknown(detail);
  const hasAddress = seen.stdout.split(/\s+/).includes(resource.address.text);
  // The state INIT means that the interface is down or has no carrier.
  return line?.state === 'INIT' || !hasAddress ? notReady(detail) : ready(detail);
}

const noPreemption =
  'after a short loss of the link a passive node would keep the address. On all nodes run: ' +
  'sysctl net.inet.carp.preempt=1; echo net.inet.carp.preempt=1 >>/etc/sysctl.conf';

async function probe(act: Act<CarpResource>): Promise<ProbeOutcome> {
  const {state, detail, adrift, elected, isLinkless} = await look(act);
  const told = {...answer(state, detail), ...(adrift && {adrift}), ...(elected && {elected})};
  if (state !== 'up') return told;
  if (isLinkless === true) return {...told, impaired: true, detail: `${detail}: ${linkless}`};
  const demotion = await demotionOf(act);
  if (demotion <= 0) {
    const preempt = await runQuery(act, ['sysctl', '-n', 'net.inet.carp.preempt']);
    if (typeof preempt === 'string' || preempt.stdout.trim() !== '0') return told;
    return {...told, impaired: true, detail: `${detail}; ${noPreemption}`};
  }
  const why = `the CARP priority of this host is lowered by ${demotion} (net.inet.carp.demotion)`;
  const risk = 'a CARP host outside this cluster might take over the address';
  return {...told, impaired: true, detail: `${detail}; ${why}: ${risk}`};
}

/**
 * Returns 0 if `net.inet.carp.demotion` can not be read. Before FreeBSD 10, this value does not
 * exist.
 */
async function demotionOf(act: Act<CarpResource>): Promise<number> {
  if (isOld(act.resource)) return 0;
  const seen = await runQuery(act, ['sysctl', '-n', 'net.inet.carp.demotion']);
  return typeof seen === 'string' ? 0 : Number(seen.stdout.trim()) || 0;
}

async function turn(act: Act<CarpResource>, action: 'start' | 'stop'): Promise<Untimed> {
  const {resource, context} = act;
  const wanted = action === 'start' ? 'up' : 'down';
  const before = await look(act);
  if (before.state === 'unknown') {
    return action === 'start' ? refused(before.detail) : failed(before.detail);
  }
  const isStart = action === 'start';
  if (isStart && before.isLinkless === true) return refused(`${before.detail}: ${linkless}`);
  if (before.state === wanted && !before.adrift) return done(before.detail);
  const argv = [...argvFor(resource, action), ...(before.peers ?? [])];
  const told = await runStep(act, action, argv);
  if (told.kind !== 'done') return told;
  for (;;) {
    const now = await look(act);
    if (isStart && now.isLinkless === true) {
      return failed(`${now.detail}: ${linkless}`);
    }
    if (now.state === wanted && !now.adrift) return done(now.detail);
    if (context.signal.aborted) return unsure(`cancelled: ${now.detail}`, 'cancelled');
    if (context.deadline.leftMs <= pauseMs) {
      return failed(lateText(act, now), 'timed-out');
    }
    await sleep(pauseMs);
  }
}

function lateText({resource, context}: Act<CarpResource>, {detail}: CarpVerdict): string {
  const within =
    'the CARP group did not reach the requested state within ' +
    `${formatDuration(context.deadline.limitMs)}: ${detail}`;
  return isOld(resource)
    ? `${within}; check the sysctl net.inet.carp.preempt: it must be 1 on all nodes`
    : `${within}; either CARP prefers another host, or the interface has no carrier`;
}
