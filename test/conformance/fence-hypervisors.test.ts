/**
 * What the answers of fence_pve and fence_virsh are worth: Debian's agents, called as the daemon
 * calls them. Proxmox is emulated; libvirt is the real one with its test driver.
 */

import {execFileSync} from 'node:child_process';
import {existsSync, readFileSync, writeFileSync} from 'node:fs';
import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, beforeEach, describe, expect, test} from 'vitest';
import {run} from '../../src/base/host/run.ts';
import {hasLibvirt, startLibvirt} from '../emulators/hypervisors/libvirt.ts';
import {Proxmox, type Datacenter} from '../emulators/hypervisors/proxmox.ts';
import {freePort} from '../free-port.ts';

type Options = Readonly<Record<string, string | number>>;

/** What fence_virsh adds by itself where nothing else is given. */
const shell = String.raw`-t '/bin/bash -c "PS1=\\[EXPECT\\]# /bin/bash --noprofile --norc"'`;
const address = '127.0.0.1';
const deadlineMs = 50_000;

let directory = '';
/** 1 while the guest runs. */
let power = '';
/** Its power switch. */
let program = '';
const isOn = (): boolean => readFileSync(power, 'utf8') === '1\n';

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'hypervisors-'));
  power = join(directory, 'power');
  program = join(directory, 'switch');
  const script = `#!/bin/sh
[ "$1" = set ] && echo "$3" >${power}
[ "$1" = get ] && echo "power:$(cat ${power})"
`;
  writeFileSync(program, script, {mode: 0o755});
});
beforeEach(() => writeFileSync(power, '1\n'));
afterAll(() => rm(directory, {recursive: true, force: true, maxRetries: 20}));

/** Its exit code and the last line of its error. */
async function call(agent: string, action: string, options: Options): Promise<string> {
  const lines = Object.entries({...options, action}).map(([key, value]) => `${key}=${value}\n`);
  const answer = await run({argv: [agent], input: lines.join(''), deadlineMs});
  const code = answer.kind === 'exited' ? answer.code : answer.kind;
  const error = answer.stderr.trim().split('\n').at(-1)!;
  return `${code} ${error.replace(/^.*ERROR: /, '')}`.trim();
}

describe.skipIf(!existsSync('/usr/sbin/fence_pve'))('fence_pve', () => {
  let proxmox: Proxmox;
  let datacenter: Datacenter;
  const ask = (action: string, more: Options = {}): Promise<string> =>
    call('fence_pve', action, {
      ip: address,
      ipport: datacenter.port,
      ssl_insecure: 1,
      username: 'ha@pve',
      password: 'correct-horse',
      pve_node_auto: 1,
      plug: 101,
      power_timeout: 3,
      ...more,
    });

  beforeAll(async () => {
    datacenter = {
      port: await freePort(),
      user: 'ha@pve',
      password: 'correct-horse',
      privileges: ['VM.Audit', 'VM.PowerMgmt'],
      hosts: {pve1: 'online', pve2: 'online'},
      guests: {101: {name: 'node1', host: 'pve2', power: program}},
    };
    proxmox = await Proxmox.start({address, directory}, datacenter);
  });
  beforeEach(() => proxmox.change(datacenter));
  afterAll(() => proxmox.end());

  test('ends with 0 for on, 0 for an order that was carried out, and 2 for off', async () => {
    expect(await ask('status')).toBe('0');
    expect(await ask('off')).toBe('0');
    expect(isOn()).toBe(false);
    expect(await ask('status')).toBe('2');
  });

  const guest = {name: 'node1', host: 'pve2'};
  test.each([
    ['the password is wrong', {}, {password: 'wrong'}],
    ['the guest is named instead of numbered', {}, {plug: 'node1'}],
    ['there is no such guest', {}, {plug: 999}],
    ['its user may not look', {privileges: ['VM.PowerMgmt']}, {}],
    ['its user may not stop', {privileges: ['VM.Audit']}, {}],
    ['the host of the guest does not answer', {hosts: {pve1: 'online', pve2: 'offline'}}, {}],
    ['a backup locks the guest', {guests: {101: {...guest, lock: 'backup'}}}, {}],
  ] as const)('fails where %s', async (_title, change, options) => {
    const guests = {101: {power: program, ...('guests' in change ? change.guests[101] : guest)}};
    proxmox.change({...change, guests});
    expect(await ask('off', options)).toMatch(/^[13-9]/);
    expect(isOn()).toBe(true);
  });
});

describe.skipIf(!existsSync('/usr/sbin/fence_virsh') || !hasLibvirt)('fence_virsh', () => {
  let port = 0;
  let end: () => void = () => undefined;
  const ask = (action: string, more: Options = {}): Promise<string> =>
    call('fence_virsh', action, {
      ip: address,
      ipport: port,
      username: 'root',
      identity_file: join(directory, 'key'),
      ssh_options: `-o UserKnownHostsFile=${directory}/known ${shell}`,
      plug: 'node1',
      login_timeout: 30,
      shell_timeout: 20,
      power_timeout: 3,
      ...more,
    });

  beforeAll(async () => {
    port = await freePort();
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(directory, 'key')]);
    end = await startLibvirt({address, directory}, port, {node1: program});
  });
  afterAll(() => end());

  test('ends with 0 for on, 0 for an order that was carried out, and 2 for off', async () => {
    expect(await ask('status')).toBe('0');
    expect(await ask('off')).toBe('0');
    expect(isOn()).toBe(false);
    expect(await ask('status')).toBe('2');
  });

  test('does not know a guest of another name', async () => {
    expect(await ask('off', {plug: 'node7'})).toBe("1 Please use '-h' for usage");
    expect(isOn()).toBe(true);
  });
});
