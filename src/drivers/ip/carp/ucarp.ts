/**
 * CARP on Linux with the program ucarp(8). ucarp only runs on the node that runs the service. It
 * adds the address when it becomes the master, and removes the address when it ends. A probe checks
 * both the process and the address.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {fileURLToPath} from 'node:url';
import {asDaemon} from '../../../base/common/run-as.ts';
import type {SimpleAppResource} from '../../app/simple/type.ts';
import type {CarpResource} from './type.ts';
import type {IpResource} from '../address/type.ts';
import {joinKillTargets, noKillTarget, type KillTarget} from '../../../base/common/kill-target.ts';
import {sameNetwork, type IpAddress} from '../../../base/common/ip-address.ts';
import {createSimpleAppDriver} from '../../app/simple/driver.ts';
import {allOf, answer, done, failed, formatDuration, notReady, ready, refused} from '../../kit.ts';
import {restOf, statMs, stepOf, unknown, unlessProvided, unsure, withTools} from '../../kit.ts';
import type {Act, ActContext, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {readSecret} from '../../../base/host/secret-file.ts';
import {interfaceFault, type Interface} from '../../kit/network/interfaces.ts';
import {createIpDriver} from '../address/driver.ts';
import {glimpse, readInterfaces} from '../../kit/network/read-interfaces.ts';
import type {CarpWays} from './ways.ts';
import {inTime} from '../../../base/host/in-time.ts';
import {interfaceReady} from '../ready.ts';
import {CarpListener} from '../../../base/host/carp/listener.ts';

/** The polling interval while waiting for ucarp to become the master, ms. */
const pauseMs = 100;
/**
 * ucarp takes over the address after the master has been silent for this many advertisement
 * intervals. A value of 1 would cause takeovers even while the master sends on time.
 */
const deadRatio = 2;
/**
 * The timeout for stopping ucarp, ms. SIGKILL is sent after three quarters of this time. SIGKILL is
 * needed because ucarp ignores all other signals while the interface has no carrier.
 */
const endMs = 2_000;
const scripts = fileURLToPath(new URL('../../../../conf/ucarp/', import.meta.url));

export function createUcarp(host: DriverHost): CarpWays {
  const ucarp = new Ucarp(host);
  return {
    describe: (resource, action) =>
      action === 'start'
        ? [argvFor(resource, 'ADDRESS').join(' ')]
        : ['send SIGTERM to ucarp, which then removes the address'],
    probe: ({resource, context}) => ucarp.probe(resource, context),
    ready: ucarpReady,
    killTarget: ({resource, context}) => ucarp.killTarget(resource, context),
    start: ({resource, context}) => ucarp.start(resource, context),
    stop: ({resource, context}) => ucarp.stop(resource, context),
  };
}

/** The command line of ucarp. `source` is the local address from which ucarp sends. */
function argvFor(resource: CarpResource, source: string): readonly string[] {
  const {address, device, vhid, advbase, advskew, prefix, passwordFile} = resource;
  return [
    'ucarp',
    `--interface=${device}`,
    `--srcip=${source}`,
    `--vhid=${vhid}`,
    `--passfile=${passwordFile ?? ''}`,
    `--addr=${address.text}`,
    `--advbase=${advbase}`,
    `--advskew=${advskew}`,
    `--deadratio=${deadRatio}`,
    `--upscript=${scripts}up`,
    `--downscript=${scripts}down`,
    `--xparam=${vhid}/${prefix}`,
    '--preempt',
    '--neutral',
    '--shutdown',
  ];
}

class Ucarp {
  readonly #program: ReturnType<typeof createSimpleAppDriver>;
  readonly #addresses: ReturnType<typeof createIpDriver>;
  readonly #ears = new HeardHosts();

  constructor(host: DriverHost) {
    this.#program = createSimpleAppDriver(host);
    this.#addresses = createIpDriver(host);
  }

  async probe(resource: CarpResource, context: ActContext): Promise<ProbeOutcome> {
    const {program, held} = await this.#look(resource, context);
    const unclear = [program, held].find(({state}) => state === 'unknown');
    if (unclear !== undefined) return unclear;
    if (program.state === 'down' && held.state === 'down') return held;
    if (program.state === 'down') {
      return broken(
        `${held.detail}, but ucarp is not running: it was killed, ` +
          'or somebody added the address by hand',
      );
    }
    if (held.state === 'down') {
      const source = await sourceFor(resource);
      const rival = `another host answers for ${resource.address.text}`;
      return broken(`ucarp is not the master: ${typeof source === 'string' ? source : rival}`);
    }
    const rivals = await this.#ears.rivals(resource);
    const detail = `${held.detail}, ucarp is ${program.detail}`;
    if (rivals === null) return answer('up', detail);
    return {...answer('up', `${rivals} (${detail})`), impaired: true};
  }

  async killTarget(resource: CarpResource, context: ActContext): Promise<KillTarget> {
    const both = joinKillTargets([
      (await this.#addresses.killTarget?.(addressOf(resource), restOf(context))) ?? noKillTarget,
      (await this.#program.killTarget?.(programOf(resource, ''), restOf(context))) ?? noKillTarget,
    ]);
    // A ucarp that was thawed would still take itself for the master, and not add the address.
    return both.isWhole ? {...both, suspend: 'end'} : both;
  }

  async start(resource: CarpResource, context: ActContext): Promise<Untimed> {
    const before = await this.#look(resource, context);
    if (before.program.state === 'up' && before.held.state === 'up') {
      return done(before.held.detail);
    }
    if (before.held.state !== 'down')
      return refused(
        'ucarp was not started, because the address might already be configured on this host: ' +
          before.held.detail,
      );
    const source = await sourceFor(resource);
    if (typeof source === 'string') return refused(source);
    if (resource.passwordFile === null) return refused('the section has no key "password_file"');
    const secret = await readSecret(resource.passwordFile);
    if (!secret.ok) return refused(secret.fault);
    await this.#ears.learn(resource);
    const started = await this.#program.start(programOf(resource, source.text), restOf(context));
    if (started.kind !== 'done') return started;
    for (;;) {
      const seen = glimpse(resource.address);
      const named = `${resource.address.text} on ${seen?.device ?? ''}`;
      if (seen !== null) return done(named);
      const program = await this.#program.probe(programOf(resource, ''), restOf(context));
      if (program.state === 'down') return failed('ucarp exited; see syslog', 'exited');
      if (context.signal.aborted)
        return unsure('cancelled before ucarp became the master', 'cancelled');
      if (context.deadline.leftMs <= pauseMs) {
        const within = formatDuration(context.deadline.limitMs);
        const why =
          `either another host answers for ${resource.address.text}, ` +
          'or the interface has no carrier';
        return failed(`ucarp did not become the master within ${within}: ${why}`, 'timed-out');
      }
      await sleep(pauseMs);
    }
  }

  async stop(resource: CarpResource, context: ActContext): Promise<Untimed> {
    const soon = restOf(stepOf({context}, endMs).context);
    const ended = await this.#program.stop(programOf(resource, ''), soon);
    if (ended.kind !== 'done') return ended;
    // If ucarp was killed, the address is still on the interface. It must be removed.
    const left = await this.#addresses.stop(addressOf(resource), restOf(context));
    return left.kind === 'done' ? done(ended.detail) : left;
  }

  async #look(
    resource: CarpResource,
    context: ActContext,
  ): Promise<{readonly program: ProbeOutcome; readonly held: ProbeOutcome}> {
    const [program, held] = await Promise.all([
      this.#program.probe(programOf(resource, ''), restOf(context)),
      this.#addresses.probe(addressOf(resource), restOf(context)),
    ]);
    return {program, held};
  }
}

function broken(detail: string): ProbeOutcome {
  return {...answer('unknown', detail), broken: true};
}

function programOf(resource: CarpResource, source: string): SimpleAppResource {
  const start = argvFor(resource, source);
  const own = {start, stop: null, check: null, retcodes: null, kill: 'parent'} as const;
  return {...resource, ...own, type: 'app.simple', runAs: asDaemon};
}

function addressOf({address, ...resource}: CarpResource): IpResource {
  return {...resource, type: 'ip', name: address.text, address, label: null, checkCarrier: true};
}

/**
 * Returns the address from which ucarp sends. This is an address of the interface in the same
 * network as the service's address. If there is none, it is the first address of the interface.
 */
async function sourceFor(resource: CarpResource): Promise<IpAddress | string> {
  const interfaces = await readInterfaces();
  return typeof interfaces === 'string' ? interfaces : sourceIn(interfaces, resource);
}

function sourceIn(
  interfaces: readonly Interface[],
  {address, device}: CarpResource,
): IpAddress | string {
  const on = interfaces.find(({name}) => name === device);
  const fault = interfaceFault({device, checkCarrier: true}, on);
  if (on === undefined || fault !== null) return fault ?? '';
  const own = on.addresses.filter((one) => one.address.family === 4);
  const near = own.find((one) => sameNetwork(one.address, address, one.prefix)) ?? own[0];
  const lacks = `${device} has no IPv4 address that ucarp could use as its source address`;
  return near?.address ?? lacks;
}

function ucarpReady(act: Act<CarpResource>): Promise<Readiness> {
  const {resource} = act;
  const judge = (interfaces: readonly Interface[]): Readiness => {
    const source = sourceIn(interfaces, resource);
    return typeof source === 'string'
      ? notReady(source)
      : ready(`${resource.device} is up with ${source.text}`);
  };
  return withTools(act, ['ucarp'], () => allOf(interfaceReady(act, judge), passwordReady(act)));
}

async function passwordReady(act: Act<CarpResource>): Promise<Readiness> {
  const path = act.resource.passwordFile;
  if (path === null) return notReady('the section has no key "password_file"');
  const what = {name: `password ${path}`, deadlineMs: statMs, late: null};
  const secret = await inTime(what, () => readSecret(path));
  if (secret === null) return unknown(`${path}: its file system does not answer`);
  return secret.ok
    ? ready(`${path} can be read`)
    : unlessProvided(act, notReady(secret.fault), {path});
}

// Detects two CARP masters for the same address, by listening to the CARP advertisements on the
// interfaces of this node. Each probe reads the packets that have arrived since the previous probe.

class HeardHosts {
  /** One listener for each interface. */
  readonly #listeners = new Map<string, Promise<CarpListener | null>>();
  /** The groups whose passwords were read, as `DEVICE/VHID`. */
  readonly #learned = new Set<string>();
  /** For each interface, the CARP groups (vhids) with new packets that no probe has checked yet. */
  readonly #unread = new Map<string, Set<number>>();

  /**
   * Tells the listener the address and the password of a CARP group. The password is read again
   * each time, because its file may have changed.
   */
  async learn({device, vhid, address, passwordFile}: CarpResource): Promise<void> {
    this.#learned.add(`${device}/${vhid}`);
    const listener = await this.#on(device);
    const secret = passwordFile === null ? null : await readSecret(passwordFile);
    if (listener === null || secret === null || !secret.ok) return;
    listener.know(vhid, {password: secret.text, addresses: [address.bytes]});
  }

  /**
   * Returns a warning if two hosts answer for the address at the same time. Otherwise returns null,
   * also if this host can not receive the packets.
   */
  async rivals(resource: CarpResource): Promise<string | null> {
    const {device, vhid} = resource;
    if (!this.#learned.has(`${device}/${vhid}`)) await this.learn(resource);
    const listener = await this.#on(device);
    if (listener === null) return null;
    const unread = new Set([...(this.#unread.get(device) ?? []), ...listener.take()]);
    this.#unread.set(device, unread);
    if (!unread.delete(vhid)) return null;
    const masters = listener.advertisers.mastersOf(vhid);
    if (masters.length === 0) return null;
    const names = masters.map(({from}) => from).join(' and ');
    const isStrange = masters.some(({isSigned}) => isSigned === false);
    const why = isStrange
      ? 'their passwords or addresses differ'
      : "the two hosts do not receive each other's packets";
    return `two masters: ${names} both answer for vhid ${vhid}, because ${why}`;
  }

  #on(device: string): Promise<CarpListener | null> {
    const known = this.#listeners.get(device);
    if (known !== undefined) return known;
    const opened = CarpListener.open(device).then((one) => (typeof one === 'string' ? null : one));
    this.#listeners.set(device, opened);
    return opened;
  }
}
