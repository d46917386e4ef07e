/**
 * `ifconfig` and `sysctl` of one host of a segment, as far as they are about CARP: vhid 1 with the
 * address 10.0.0.10, on em0, or on carp0 as before FreeBSD 10.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {advance, enter, type Segment, type State} from './segment.ts';

const [file = '', name = '', program = '', ...words] = process.argv.slice(2);
const segment = JSON.parse(readFileSync(file, 'utf8')) as Segment;
advance(segment, Date.now());
const own = segment.members[name]!;

function end(code: number, text: string): never {
  writeFileSync(file, JSON.stringify(segment));
  (code === 0 ? process.stdout : process.stderr).write(text);
  process.exit(code);
}

/** sbin/ifconfig/carp.c: carp_status() */
function shown(device: string): string {
  const {state, advbase, advskew} = own;
  const mine = device === 'em0' ? '0xffffffff broadcast 10.0.0.10 vhid 1' : '0xffffff00';
  return `${device}: flags=8943<UP,BROADCAST,RUNNING,SIMPLEX,MULTICAST> metric 0 mtu 1500
\tinet 10.0.0.10 netmask ${mine}
\tcarp: ${state} vhid 1 advbase ${advbase} advskew ${advskew}
${own.peer === undefined ? '' : `\t      peer ${own.peer} peer6 ff02::12\n`}`;
}

/** sbin/ifconfig/carp.c: setcarp_callback(). Before FreeBSD 10 it is ifcarp.c, without `state`. */
function ifconfig([device = '', ...orders]: readonly string[]): never {
  if (device !== 'em0' && device !== 'carp0') {
    end(1, `ifconfig: interface ${device} does not exist\n`);
  }
  const asked = new Map<string, string>();
  for (let index = 0; index < orders.length; index += 2) {
    asked.set(orders[index]!, orders[index + 1] ?? '');
  }
  if (asked.size === 0) end(0, shown(device));
  const isNew = device === 'em0';
  if (isNew !== asked.has('vhid') || (!isNew && asked.has('state'))) {
    end(1, `ifconfig: ${orders[0]}: bad value\n`);
  }
  if (isNew && asked.get('vhid') !== '1') end(1, 'ifconfig: SIOCGVH: No such file or directory\n');
  // carp_ctor() makes multicast the default of every command that changes a group.
  own.peer = asked.get('peer');
  own.advskew = Number(asked.get('advskew') ?? own.advskew);
  const state = asked.get('state')?.toUpperCase() as State | undefined;
  // carp_ioctl() of sys/netinet/ip_carp.c takes no order for a group without carrier.
  if (state !== undefined && own.state !== 'INIT') enter(segment, name, state);
  end(0, '');
}

/** The variables of sys/netinet/ip_carp.c. */
function sysctl(oid: string): never {
  if (oid === 'net.inet.carp.preempt') end(0, `${Number(own.preempt)}\n`);
  if (oid !== 'net.inet.carp.demotion') end(1, `sysctl: unknown oid '${oid}'\n`);
  end(0, `${own.demotion}\n`);
}

if (program === 'ifconfig') ifconfig(words);
else sysctl(words.at(-1) ?? '');
