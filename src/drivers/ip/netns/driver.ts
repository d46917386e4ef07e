/**
 * Manages an IP address in a container's network namespace. A start creates an interface for the
 * address, and a stop removes that interface. If the container exits, the kernel removes the
 * interface.
 */

import type {ContainerAddress, Plug} from './type.ts';
import type {IpResource} from '../address/type.ts';
import type {IpAddress} from '../../../base/common/ip-address.ts';
import {noKillTarget, type KillTarget} from '../../../base/common/kill-target.ts';
import {digestText} from '../../../base/common/hash.ts';
import {answer, call, commandLine, defineDriver, done, failed, notReady} from '../../kit.ts';
import {outcomeOf, ready, refused, runStep, unmeasured, withTools} from '../../kit.ts';
import type {Act, ActContext, DefinedDriver, DriverHost, ProbeOutcome} from '../../kit.ts';
import type {Readiness, Untimed} from '../../kit.ts';
import {processOf} from '../../container/first-process.ts';
import {actInside, hasAddress} from '../inside.ts';
import {guessPrefix, noPrefix} from '../../kit/network/interfaces.ts';
import {readInterfaces} from '../../kit/network/read-interfaces.ts';
import {Names} from '../resolve.ts';
import {interfaceReady} from '../ready.ts';
import {enterNetwork} from '../../../base/os/linux/network-files.ts';

interface PlugAct extends Act<ContainerAddress> {
  readonly names: Names;
}

export function createContainerAddressDriver(host: DriverHost): DefinedDriver<ContainerAddress> {
  const names = new Names();

  return defineDriver(host, {
    type: 'ip.netns',
    label: ({container, joined, plug}) => `${plug?.name ?? joined?.network}@${container}`,
    describe,
    probe: (act) => probe({...act, names}),
    ready: (act) => plugReady({...act, names}),
    killTarget: async ({resource, context}) => killTarget(resource, context),
    start: (act) => start({...act, names}),
    stop: (act) => stop({...act, names}),
  });
}

/** The address ends with its container, unless the network is that of something that stays. */
function killTarget({container}: ContainerAddress, {service}: ActContext): KillTarget {
  const seen = new Set<string>();
  for (let rid: string | undefined = container; rid !== undefined && !seen.has(rid);) {
    seen.add(rid);
    const wanted: string = rid;
    const owner = service.resources.find((one) => one.rid === wanted);
    if (owner === undefined || owner.standby || owner.disabled) return noKillTarget;
    if (owner.tags.includes('noaction')) return noKillTarget;
    rid = owner.type === 'container.image' ? owner.shared.get('--network') : undefined;
  }
  // It goes when the container is killed, but the kernel answers for one that is frozen.
  return {isWhole: true};
}

function describe({plug, container}: ContainerAddress, action: 'start' | 'stop') {
  if (plug === null) return [];
  const name = plug.inside ?? 'eth0';
  const inside = `# in the network of ${container}:`;
  if (action === 'stop') return [inside, `ip link del ${name}`];
  const {gateway} = plug;
  return [
    inside,
    `ip addr add ${plug.name}/${plug.prefix ?? 'PREFIX'} dev ${name}`,
    ...(gateway === null ? [] : [commandLine(routeCommand(gateway, name))]),
  ];
}

async function probe(act: PlugAct): Promise<ProbeOutcome> {
  const {container, joined, plug} = act.resource;
  const pid = await processOf(act, container);
  if (typeof pid === 'string') return answer('unknown', pid);
  if (pid === 0) return answer('down', `${container} does not run`);
  if (plug === null) return answer('up', `${container} is in the network ${joined?.network}`);
  const address = await addressOf(act, plug);
  if (typeof address === 'string') return answer('unknown', address);
  const found = await hasAddress(pid, address);
  if (typeof found === 'string') return answer('unknown', found);
  const where = found ? `is in ${container}` : `is not configured on any interface of ${container}`;
  return answer(found ? 'up' : 'down', `${address.text} ${where}`);
}

/** podman makes its bridges when their first container starts. */
const madeOnDemand = /^(?:cni-)?podman\d+$/;

/** Carrier is not needed: a bridge has none until its first port is plugged in. */
async function plugReady(act: PlugAct): Promise<Readiness> {
  const {plug, container} = act.resource;
  if (plug === null || madeOnDemand.test(plug.device)) {
    return unmeasured(`its network comes with ${container}`);
  }
  const {device} = plug;
  return withTools(act, ['nsenter'], () =>
    interfaceReady(act, (interfaces) =>
      interfaces.some(({name}) => name === device)
        ? ready(`${device} is there`)
        : notReady(`interface ${device} not found`),
    ),
  );
}

async function addressOf({names, context}: PlugAct, {name, address}: Plug) {
  return address ?? names.resolve(name, context);
}

async function start(act: PlugAct): Promise<Untimed> {
  const {container, joined, plug} = act.resource;
  const pid = await processOf(act, container);
  if (typeof pid === 'string') return refused(pid);
  if (pid === 0) return refused(`${container} does not run`, 'absent');
  if (plug === null) return done(`${container} is in the network ${joined?.network}`);
  const address = await addressOf(act, plug);
  if (typeof address === 'string') return refused(address);
  if ((await hasAddress(pid, address)) === true) {
    return done(`${address.text} is already in ${container}`);
  }
  const prefix = plug.prefix ?? (await prefixFor(address, plug));
  if (typeof prefix === 'string') return refused(prefix, 'absent');
  const name = await freeName(act, {plug, pid});
  if (typeof name !== 'string') return name;
  const made = await makeLink(act, {plug, pid, name});
  if (made.kind !== 'done') return made;
  const added = await actInside(
    {...act, resource: asOwn(act, {plug, address, prefix, name})},
    'start',
    pid,
  );
  const routed =
    added.kind === 'done' && plug.gateway !== null
      ? await change(act, [...enter(pid), ...routeCommand(plug.gateway, name)])
      : added;
  if (routed.kind === 'done') return added;
  // Adding the address or its route has failed, so roll back by removing the interface. If the
  // address stayed without its route, the next start could take the resource for already started,
  // and would never add the route.
  await change(act, [...enter(pid), 'ip', 'link', 'del', name]);
  return {...routed, untouched: false};
}

/**
 * Guesses the address's prefix length from the host interface's address in the same network.
 * Returns an error message if the interface has no such address.
 */
async function prefixFor(address: IpAddress, {device}: Plug): Promise<number | string> {
  const interfaces = await readInterfaces();
  if (typeof interfaces === 'string') return interfaces;
  const on = interfaces.find(({name}) => name === device);
  return (on === undefined ? null : guessPrefix(on, address)) ?? noPrefix;
}

/**
 * Converts the resource to a plain `ip` resource, for the helper process that adds the address.
 * That process already runs in the container's network namespace.
 */
function asOwn(
  {resource}: PlugAct,
  found: {
    readonly plug: Plug;
    readonly address: IpAddress;
    readonly prefix: number;
    readonly name: string;
  },
): IpResource {
  const {plug, address, prefix, name} = found;
  const own = {name: plug.name, address, device: name, label: null, prefix};
  const {rid, startMs, stopMs, probeMs, settleMs, place} = resource;
  const times = {rid, startMs, stopMs, probeMs, settleMs, place};
  return {...resource, ...times, ...own, type: 'ip', checkCarrier: false};
}

function routeCommand(gateway: IpAddress, name: string): readonly string[] {
  const family = gateway.family === 6 ? ['-6'] : [];
  return ['ip', ...family, 'route', 'replace', 'default', 'via', gateway.text, 'dev', name];
}

function enter(pid: number): readonly string[] {
  return enterNetwork(pid);
}

interface Link {
  readonly name: string;
  /** The alias of the interface (`ifalias`). A start sets it to the text from `markOf`. */
  readonly alias?: string;
}

/** The interfaces in the container. */
async function linksOf(act: PlugAct, pid: number): Promise<readonly Link[] | Untimed> {
  const argv = [...enter(pid), 'ip', '-j', 'link', 'show'];
  const result = await call({...act, action: 'status', argv});
  const outcome = outcomeOf('ip link', result);
  if (outcome.kind !== 'done') return refused(outcome.detail);
  try {
    const links = JSON.parse(result.stdout) as readonly {ifname?: string; ifalias?: string}[];
    return links.map(({ifname = '', ifalias}) => ({
      name: ifname,
      ...(ifalias === undefined ? {} : {alias: ifalias}),
    }));
  } catch {
    return refused('the output of "ip -j link show" is not valid JSON', 'unreadable');
  }
}

async function freeName(
  act: PlugAct,
  {plug, pid}: {readonly plug: Plug; readonly pid: number},
): Promise<string | Untimed> {
  const links = await linksOf(act, pid);
  if ('kind' in links) return links;
  const has = (name: string): boolean => links.some((link) => link.name === name);
  const left = links.find(({alias}) => alias === markOf(act));
  if (left !== undefined) {
    const removed = await change(act, [...enter(pid), 'ip', 'link', 'del', left.name]);
    if (removed.kind !== 'done') return removed;
  }
  const {inside} = plug;
  if (inside !== null) {
    return has(inside) && left?.name !== inside
      ? refused(`${act.resource.container} already has an interface named ${inside}`, 'busy')
      : inside;
  }
  let number = 0;
  while (has(`eth${number}`) && left?.name !== `eth${number}`) number += 1;
  return `eth${number}`;
}

/**
 * Returns the mark that identifies this resource's network interface. Starting the resource puts
 * the mark on the interface, so that stopping it removes only that interface.
 */
function markOf({resource, context}: PlugAct): string {
  return `ha:${context.service.name}/${resource.rid}`;
}

async function makeLink(
  act: PlugAct,
  {plug, pid, name}: {readonly plug: Plug; readonly pid: number; readonly name: string},
): Promise<Untimed> {
  const mark = markOf(act);
  // The interface name must be unique per resource, and at most 15 characters long.
  const made = `ha${digestText(mark).slice(0, 10)}`;
  const isBridge =
    plug.mode === 'bridge' || (plug.mode === 'auto' && (await isBridgeHere(act, plug)));
  const kinds = {'ipvlan-l2': ['ipvlan', 'mode', 'l2'], 'macvlan': ['macvlan', 'mode', 'bridge']};
  const kind = plug.mode === 'ipvlan-l2' ? kinds['ipvlan-l2'] : kinds.macvlan;
  const add = ['ip', 'link', 'add', made];
  const steps = isBridge
    ? [
        [...add, 'type', 'veth', 'peer', 'name', `${made}h`],
        ['ip', 'link', 'set', `${made}h`, 'master', plug.device, 'up'],
      ]
    : [['ip', 'link', 'add', 'link', plug.device, 'name', made, 'type', ...kind]];
  const inside = [...enter(pid), 'ip', 'link', 'set', 'dev', name];
  const all = [
    ...steps,
    ['ip', 'link', 'set', 'dev', made, 'netns', String(pid), 'name', name],
    [...inside, 'alias', mark],
    [...inside, 'up'],
  ];
  // Removes interfaces that an interrupted start has left on the host. If there are none, the
  // commands fail, which is ignored.
  for (const left of isBridge ? [made, `${made}h`] : [made]) {
    await call({...act, action: 'status', argv: ['ip', 'link', 'del', left]});
  }
  for (const [index, argv] of all.entries()) {
    const outcome = await change(act, argv);
    if (outcome.kind === 'done') continue;
    if (index > 0) await change(act, ['ip', 'link', 'del', made]);
    return outcome;
  }
  return done(name);
}

/**
 * Asks the program `ip` whether the interface is a bridge, because /sys may show the interfaces of
 * another network namespace.
 */
async function isBridgeHere(act: PlugAct, {device}: Plug): Promise<boolean> {
  const argv = ['ip', '-d', 'link', 'show', 'dev', device];
  const {stdout} = await call({...act, action: 'status', argv});
  return /^\s+bridge\b/m.test(stdout);
}

async function change(
  act: PlugAct,
  argv: readonly string[],
  action: 'start' | 'stop' = 'start',
): Promise<Untimed> {
  return runStep(act, action, argv, argv.slice(0, 3).join(' '));
}

async function stop(act: PlugAct): Promise<Untimed> {
  const {container, plug} = act.resource;
  const pid = await processOf(act, container);
  if (typeof pid === 'string') return failed(pid);
  if (pid === 0 || plug === null)
    return done(`nothing to do: the address exists only while ${container} runs`);
  const links = await linksOf(act, pid);
  if ('kind' in links) return links;
  const own = links.find(({alias}) => alias === markOf(act));
  if (own === undefined) return done(`${plug.name} is not in ${container}`);
  return change(act, [...enter(pid), 'ip', 'link', 'del', own.name], 'stop');
}
