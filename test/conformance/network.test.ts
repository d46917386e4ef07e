/**
 * What we rely on of the network of a Linux host: `ip`, its files, ARP, and what names come to. The
 * machine is a namespace of its own; its neighbour is another one.
 */

import {spawn, spawnSync, type ChildProcess} from 'node:child_process';
import {once} from 'node:events';
import {setTimeout as sleep} from 'node:timers/promises';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {naming} from '../naming.ts';
import {noForwarding} from '../no-forwarding.ts';

const missing = ['ip', 'dnsmasq', 'unshare'].filter(
  (name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0,
);
const isRoot = process.getuid?.() === 0;
const [here, there] = [`ha-conf-${process.pid}-a`, `ha-conf-${process.pid}-b`];
const children: ChildProcess[] = [];

function sh(namespace: string, line: string): {readonly code: number | null; readonly out: string} {
  const {status, stdout, stderr} = spawnSync('ip', ['netns', 'exec', namespace, 'sh', '-c', line], {
    encoding: 'utf8',
    timeout: 30_000,
  });
  return {code: status, out: `${stdout}${stderr}`.trim()};
}

/** The codes of `node:dns` for both questions, asked from within the machine. */
function ask(name: string, server = '10.99.0.2', timeoutMs = 10_000): readonly string[] {
  const script = `
    const {Resolver} = require('node:dns/promises');
    const one = new Resolver({timeout: ${timeoutMs}, tries: 1});
    one.setServers(['${server}']);
    const said = (ask) => ask.then((all) => all.join(' '), ({code}) => code);
    Promise.all([said(one.resolve4('${name}')), said(one.resolve6('${name}'))])
      .then((both) => console.log(JSON.stringify(both)));`;
  const quoted = `'${script.replaceAll("'", String.raw`'\''`)}'`;
  return JSON.parse(sh(here, `${process.execPath} -e ${quoted}`).out) as readonly string[];
}

beforeAll(async () => {
  if (!isRoot || missing.length > 0) return;
  for (const one of [here, there]) spawnSync('ip', ['netns', 'add', one]);
  for (const one of [here, there]) sh(one, noForwarding);
  sh(here, `ip link add eth0 type veth peer name eth0 netns ${there}`);
  sh(here, 'ip addr add 10.99.0.1/24 dev eth0; ip link set eth0 up; ip link set lo up');
  sh(there, 'ip addr add 10.99.0.2/24 dev eth0; ip link set eth0 up; ip link set lo up');
  const records = ['four.test,10.0.0.4', 'six.test,2001:db8::6', 'both.test,10.0.0.4,2001:db8::6'];
  const words = ['--keep-in-foreground', '--no-resolv', '--no-hosts', '--conf-file=/dev/null'];
  const own = ['--pid-file=', '--user=root', '--listen-address=10.99.0.2', '--bind-interfaces'];
  const hosts = records.map((record) => `--host-record=${record}`);
  const argv = ['netns', 'exec', there, 'dnsmasq', ...words, ...own, '--local=/test/', ...hosts];
  children.push(spawn('ip', argv, {stdio: 'ignore'}));
  for (let tries = 0; tries < 100 && ask('four.test')[0] !== '10.0.0.4'; tries += 1)
    await sleep(50);
}, 60_000);

afterAll(async () => {
  for (const child of children) {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
  for (const one of [here, there]) spawnSync('ip', ['netns', 'del', one]);
});

describe.runIf(isRoot && missing.length === 0)('the network of a host', () => {
  test.each([
    [
      'has an IPv4 address alone: the other question has no data',
      'four.test',
      ['10.0.0.4', 'ENODATA'],
    ],
    ['has an IPv6 address alone', 'six.test', ['ENODATA', '2001:db8::6']],
    ['has both', 'both.test', ['10.0.0.4', '2001:db8::6']],
    ['is no name', 'none.test', ['ENOTFOUND', 'ENOTFOUND']],
    ['is nothing that this server may answer', 'example.org', ['EREFUSED', 'EREFUSED']],
  ])('a name %s', (_, name, expected) => {
    expect(ask(name)).toEqual(expected);
  });

  test('a name server that is not there, and one that nobody answers for', () => {
    expect(ask('four.test', '10.99.0.2:5353')).toEqual(['ECONNREFUSED', 'ECONNREFUSED']);
    expect(ask('four.test', '10.99.0.77', 300)).toEqual(['ETIMEOUT', 'ETIMEOUT']);
  });

  test('getaddrinfo(3) tells no such name from no answer', () => {
    const script = "require('node:dns').lookup('a.invalid', ({code}) => console.log(code))";
    const inside = `echo "$0" >/run/r; mount --bind /run/r /etc/resolv.conf; exec "$@"`;
    const within = (line: string): string =>
      sh(here, `unshare -m sh -c '${inside}' '${line}' ${process.execPath} -e "${script}"`).out;
    expect(within('nameserver 10.99.0.2')).toMatch(/^(?:ENOTFOUND|EAI_AGAIN)$/);
    expect(within('nameserver 127.0.0.9')).toBe('EAI_AGAIN');
  });

  test('ip -json has one object per interface, with operstate, flags and addresses', async () => {
    const eth0 = (): unknown =>
      (JSON.parse(sh(here, 'ip -json addr show dev eth0').out) as readonly unknown[])[0];
    // The kernel enters what became of a cable a moment later.
    await expect.poll(eth0).toMatchObject({
      ifname: 'eth0',
      operstate: 'UP',
      flags: expect.arrayContaining(['UP', 'LOWER_UP']) as unknown,
      addr_info: expect.arrayContaining([
        expect.objectContaining({family: 'inet', local: '10.99.0.1', prefixlen: 24}),
      ]) as unknown,
    });
    sh(there, 'ip link set eth0 down');
    await expect
      .poll(eth0)
      .toMatchObject({flags: expect.arrayContaining(['NO-CARRIER']) as unknown});
    sh(there, 'ip link set eth0 up');
  });

  const carrier = (device: string): string =>
    sh(here, `cat /sys/class/net/${device}/carrier`).out.replace(/^.*: /, '');

  test('a carrier can be read while the interface is up, and tells of the cable', () => {
    expect([carrier('eth0'), carrier('lo')]).toEqual(['1', '1']);
    sh(there, 'ip link set eth0 down');
    expect(carrier('eth0')).toBe('0');
    sh(there, 'ip link set eth0 up');
    sh(here, 'ip link add v0 type veth peer name v1');
    expect(carrier('v0')).toBe('Invalid argument');
    sh(here, 'ip link del v0');
    expect(carrier('v0')).toEqual(naming(/^No such file/));
  });

  test('a bridge has carrier while any port of it has, and names them as lower ones', async () => {
    sh(here, 'ip link add br0 type bridge; ip link set br0 up');
    for (const port of ['v', 'w']) {
      sh(here, `ip link add ${port}0 type veth peer name ${port}1; ip link set ${port}1 up`);
      sh(here, `ip link set ${port}0 master br0 up`);
    }
    expect(sh(here, 'cd /sys/class/net/br0; echo lower_*').out).toBe('lower_v0 lower_w0');
    await expect.poll(() => carrier('br0')).toBe('1');
    sh(here, 'ip link set v1 down');
    expect([carrier('v0'), carrier('br0')]).toEqual(['0', '1']);
    sh(here, 'ip link set w1 down');
    await expect.poll(() => carrier('br0')).toBe('0');
    sh(here, 'ip link del br0; ip link del v0; ip link del w0');
  });

  test('ip says by its exit code that an address is there, or gone', () => {
    const add = 'ip addr add 10.99.0.50/24 dev eth0';
    const remove = 'ip addr del 10.99.0.50/24 dev eth0';
    expect(sh(here, add).code).toBe(0);
    expect(sh(here, add)).toMatchObject({
      code: 2,
      out: expect.stringMatching(/exists|assigned/) as unknown,
    });
    expect(sh(here, remove).code).toBe(0);
    expect(sh(here, remove).code).toBe(2);
  });

  test('the first address of a network takes the others along, unless they are promoted', () => {
    const left = (promote: 0 | 1): string => {
      sh(here, `echo ${promote} >/proc/sys/net/ipv4/conf/eth0/promote_secondaries`);
      sh(here, 'ip addr add 10.98.0.1/24 dev eth0; ip addr add 10.98.0.2/24 dev eth0');
      sh(here, 'ip addr del 10.98.0.1/24 dev eth0');
      const {out} = sh(here, 'ip -o -4 addr show dev eth0 to 10.98.0.0/24');
      sh(here, 'ip addr del 10.98.0.2/24 dev eth0');
      return out;
    };
    expect(left(0)).toBe('');
    expect(left(1)).toContain('10.98.0.2/24');
  });

  test('a neighbour is known by its ARP though it answers no ping', async () => {
    sh(there, 'echo 1 >/proc/sys/net/ipv4/icmp_echo_ignore_all');
    const speakTo = (address: string): void => {
      const send = `one.send('x', 9, '${address}', () => one.close())`;
      sh(
        here,
        `${process.execPath} -e "const one = require('dgram').createSocket('udp4'); ${send}"`,
      );
    };
    const neighbour = (address: string): string => sh(here, `ip neigh show ${address}`).out;
    sh(here, 'ip neigh flush all');
    speakTo('10.99.0.2');
    speakTo('10.99.0.77');
    await expect.poll(() => neighbour('10.99.0.2')).toMatch(/lladdr [\da-f:]{17}/);
    await expect.poll(() => neighbour('10.99.0.77')).toContain('FAILED');
  });
});
