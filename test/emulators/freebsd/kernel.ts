/**
 * The network of an emulated FreeBSD: interfaces, CARP and the events of devd. One such process
 * runs on each machine. `ifconfig` and `sysctl` send it their words.
 */

import {spawn} from 'node:child_process';
import {createSocket} from 'node:dgram';
import {existsSync} from 'node:fs';
import {createServer} from 'node:net';
import {createInterface} from 'node:readline';
import type {State} from '../carp/segment.ts';
import {Devd} from './devd.ts';
import {carpPort, Group, type Advertisement} from './group.ts';
import {hasLink, ip, ipProgram, networkOf, readLinks, type Link} from './links.ts';

const tickMs = 100;
/** sys/netinet/ip_carp.c: the default of net.inet.carp.ifdown_demotion_factor. */
const downDemotion = 240;

const devd = new Devd();
const groups: Group[] = [];
const socket = createSocket('udp4');
let links = readLinks();
/** sys/netinet/ip_carp.c: V_carp_preempt is 0 by default. */
let preempt = 0;

/** carp_set_state(). Before FreeBSD 10 the link of the group's own interface goes up or down. */
function changed({isOld, device, vhid, member: {state}}: Group): void {
  const link = state === 'MASTER' ? 'LINK_UP' : 'LINK_DOWN';
  if (isOld) devd.tell({system: 'IFNET', subsystem: device, type: link});
  else devd.tell({system: 'CARP', subsystem: `${vhid}@${device}`, type: state});
}

/** sys/netinet/ip_carp.c: carp_sc_state() demotes the host for each group without link. */
const demotion = (): number =>
  downDemotion * groups.filter(({member}) => member.state === 'INIT').length;

/** Linux has no carrier on an interface that is down. FreeBSD's drivers may keep it. */
const hasCarrier = (link: Link): boolean => !link.flags.includes('NO-CARRIER');

function look(): void {
  const before = links;
  links = readLinks();
  for (const link of links) {
    const old = before.find(({ifname}) => ifname === link.ifname);
    if (old === undefined || hasCarrier(old) === hasCarrier(link)) continue;
    // sys/net/if.c: do_link_state_change()
    const type = hasCarrier(link) ? 'LINK_UP' : 'LINK_DOWN';
    devd.tell({system: 'IFNET', subsystem: link.ifname, type});
  }
  for (const group of groups) {
    group.setLink(links.some((link) => link.ifname === group.parent && hasLink(link)));
  }
  for (const {member} of groups)
    Object.assign(member, {preempt: preempt > 0, demotion: demotion()});
}

/** sbin/ifconfig/af_inet.c: in_status() */
function inet(address: string, prefix: number): string {
  const mask = (2 ** 32 - 2 ** (32 - prefix)).toString(16).padStart(8, '0');
  return `\tinet ${address} netmask 0x${mask}`;
}

/** sbin/ifconfig/carp.c: carp_status(). The second line is there since FreeBSD 14. */
function carp({isOld, vhid, member: {state, advbase, advskew}}: Group): string {
  const peers = isOld ? '' : '\n\t      peer 224.0.0.18 peer6 ff02::12';
  return `\tcarp: ${state} vhid ${vhid} advbase ${advbase} advskew ${advskew}${peers}`;
}

/** sbin/ifconfig/ifconfig.c: status(), and ifmedia.c for the last line. */
function show(device: string): string {
  const own = groups.filter((group) => group.device === device);
  const link = links.find(({ifname}) => ifname === device);
  if (link === undefined) {
    const [group] = own;
    if (group === undefined) throw new Error(`interface ${device} does not exist`);
    const flags = group.member.state === 'INIT' ? '8<LOOPBACK>' : '49<UP,LOOPBACK,RUNNING>';
    const head = `${device}: flags=${flags} metric 0 mtu 1500`;
    return `${head}\n${inet(group.address, group.prefix)}\n${carp(group)}\n`;
  }
  const flags = link.flags.includes('UP') ? '8843<UP,BROADCAST,RUNNING' : '8802<BROADCAST';
  const lines = [
    `${device}: flags=${flags},SIMPLEX,MULTICAST> metric 0 mtu 1500`,
    `\tether ${link.address}`,
    ...link.addr_info
      .filter(({local}) => groups.every(({address}) => address !== local))
      .map(({local, prefixlen}) => inet(local, prefixlen)),
    ...own.map(({address, prefix, vhid}) => `${inet(address, prefix)} vhid ${vhid}`),
    ...own.map(carp),
    `\tstatus: ${hasCarrier(link) ? 'active' : 'no carrier'}`,
  ];
  return `${lines.join('\n')}\n`;
}

const withValue = ['vhid', 'advskew', 'advbase', 'pass', 'state', 'netmask'];
const alone = ['inet', 'alias', '-alias', 'up', 'down'];

/** sbin/ifconfig/ifconfig.c: ifconfig() takes a word that it does not know for an address. */
function ordersIn(words: string[]): ReadonlyMap<string, string> {
  const orders = new Map<string, string>();
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (withValue.includes(word)) orders.set(word, words.shift() ?? '');
    else if (alone.includes(word)) orders.set(word, '');
    else if (/^\d+\.[\d./]+$/.test(word)) orders.set('address', word);
    else throw new Error(`${word}: bad value`);
  }
  return orders;
}

/** sbin/ifconfig/af_inet.c: in_getaddr(). sys/netinet/in.c: without a mask it is /24. */
function addressIn(orders: ReadonlyMap<string, string>): readonly [string, number] {
  const [address = '', prefix] = (orders.get('address') ?? '').split('/');
  const bits = (orders.get('netmask') ?? '255.255.255.0').split('.').map(Number);
  const ones = bits.map((byte) => byte.toString(2).replaceAll('0', '')).join('').length;
  return [address, Number(prefix ?? ones)];
}

/** sbin/ifconfig/carp.c: setcarp_callback(). Before FreeBSD 10 it has no `state`. */
function setGroup(device: string, orders: ReadonlyMap<string, string>): void {
  const vhid = Number(orders.get('vhid'));
  const known = groups.find((one) => one.device === device && (one.isOld || one.vhid === vhid));
  const group = known ?? new Group(device, {socket, changed});
  const state = orders.get('state')?.toUpperCase() as State | undefined;
  if (group.isOld && state !== undefined) throw new Error('state: bad value');
  // sys/netinet/in.c: in_aifaddr_ioctl()
  if (!group.isOld && !existsSync('/run/kernel/carp.ko')) {
    throw new Error('ioctl (SIOCAIFADDR): Protocol not supported');
  }
  if (known === undefined) groups.push(group);
  if (orders.has('vhid')) group.vhid = vhid;
  group.pass = orders.get('pass') ?? group.pass;
  for (const key of ['advskew', 'advbase'] as const) {
    group.member[key] = Number(orders.get(key) ?? group.member[key]);
  }
  if (orders.has('address')) {
    [group.address, group.prefix] = addressIn(orders);
    const isNear = ({addr_info}: Link): boolean =>
      addr_info.some(({local}) => networkOf(local) === networkOf(group.address));
    group.parent = group.isOld ? (links.find(isNear)?.ifname ?? '') : device;
  }
  if (state !== undefined) group.request(state);
}

/** sbin/ifconfig/ifconfig.c: an address without `alias` replaces the first one. */
function setAddress(device: string, orders: ReadonlyMap<string, string>): void {
  const [address, prefix] = addressIn(orders);
  const had = links.find(({ifname}) => ifname === device)?.addr_info ?? [];
  const isRemoval = orders.has('-alias');
  const old = isRemoval ? had.find(({local}) => local === address) : had[0];
  if (isRemoval && old === undefined) {
    throw new Error("ioctl (SIOCDIFADDR): Can't assign requested address");
  }
  if (old !== undefined && !orders.has('alias')) {
    ip('addr', 'del', `${old.local}/${old.prefixlen}`, 'dev', device);
  }
  if (!isRemoval) ip('addr', 'replace', `${address}/${prefix}`, 'brd', '+', 'dev', device);
}

/** sbin/ifconfig/ifconfig.c: main(), and ifclone.c for `create`. */
function ifconfig([device = '-a', ...words]: readonly string[]): string {
  const all = [
    ...new Set([...links.map(({ifname}) => ifname), ...groups.map((one) => one.device)]),
  ];
  if (device === '-l') return `${all.join(' ')}\n`;
  if (device === '-a') return all.map(show).join('');
  if (words[0] === 'create') {
    groups.push(new Group(device, {socket, changed}));
    return '';
  }
  const shown = show(device);
  if (words.length === 0) return shown;
  const orders = ordersIn([...words]);
  if (orders.has('vhid') || device.startsWith('carp')) setGroup(device, orders);
  else if (orders.has('address')) setAddress(device, orders);
  for (const word of ['up', 'down']) if (orders.has(word)) ip('link', 'set', device, word);
  look();
  return '';
}

/** sbin/sysctl/sysctl.c: `NAME=VALUE`, or `-n NAME`. */
function sysctl(words: readonly string[]): string {
  const [name, value] = (words.at(-1) ?? '').split('=');
  if (name === 'net.inet.carp.demotion') return `${demotion()}\n`;
  if (name !== 'net.inet.carp.preempt') throw new Error(`unknown oid '${name}'`);
  if (value === undefined) return `${preempt}\n`;
  const said = `${name}: ${preempt} -> ${value}\n`;
  preempt = Number(value);
  look();
  return said;
}

function answer(line: string): string {
  const [program, ...words] = line.trim().split(/\s+/);
  try {
    if (program === 'sysctl') return `0\n${sysctl(words)}`;
    if (program === 'ifconfig') return `0\n${ifconfig(words)}`;
    devd.readRules();
    return '0\n';
  } catch (error) {
    return `1\n${program}: ${(error as Error).message}\n`;
  }
}

socket.on('message', (text) => {
  for (const group of groups) group.hear(JSON.parse(text.toString()) as Advertisement);
});
socket.bind(carpPort, () => socket.setBroadcast(true));
// Advertisements that have arrived during a stall are read before the time is judged.
setInterval(() => setImmediate(() => groups.forEach((group) => group.tick())), tickMs);
spawn(ipProgram, ['-o', 'monitor', 'link', 'address']).stdout.on('data', look);
createServer((client) => {
  client.on('error', () => client.destroy());
  createInterface({input: client})
    .on('error', () => undefined)
    .once('line', (line) => client.end(answer(line)));
}).listen(carpPort, '127.0.0.1');
