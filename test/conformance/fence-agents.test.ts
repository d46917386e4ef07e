/**
 * What we rely on of Debian's package fence-agents: what each agent says of itself, and how one
 * answers. The table stands for what an "off" of each is worth; a new kind of agent is noticed.
 */

import {spawn, type ChildProcess} from 'node:child_process';
import {once} from 'node:events';
import {existsSync, readdirSync} from 'node:fs';
import {mkdtemp, readFile, rm, writeFile} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {mapBounded} from '../../src/base/host/bounded.ts';
import {fenceMetadata} from '../../src/base/host/fence-metadata.ts';
import {run} from '../../src/base/host/run.ts';
import {whyNoPower, whyUnfit, type FenceMetadata} from '../../src/base/common/fence-agent.ts';
import {offMsMax} from '../../src/base/common/fence-seconds.ts';
import type {Result} from '../../src/base/common/result.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {SeenOn} from '../../src/config/times/fence-seen.ts';
import {powerOf} from '../../src/drivers/fence/fence.ts';
import {eventually} from '../eventually.ts';
import {freePort} from '../free-port.ts';

/** Agents whose "off" is no proof, by what gives them away: their metadata, or their source. */
const unfit: Readonly<Record<string, 'metadata' | 'source'>> = {
  fence_brocade: 'metadata',
  fence_cisco_mds: 'metadata',
  fence_compute: 'metadata',
  // get_power_status(): "off" where a ping is not answered.
  fence_crosslink: 'source',
  // get_power_status_file(): "off" where a file is missing.
  fence_dummy: 'source',
  // set_power_status(): moves virtual machines, and ends.
  fence_evacuate: 'source',
  fence_heuristics_ping: 'metadata',
  fence_ifmib: 'metadata',
  fence_kdump: 'metadata',
  fence_mpath: 'metadata',
  fence_ovh: 'metadata',
  fence_rcd_serial: 'metadata',
  fence_sanbox2: 'metadata',
  fence_scsi: 'metadata',
};

const folder = '/usr/sbin';
/** Of other packages, which may be installed too. */
const foreign = new Set(['fence_legacy', 'fence_virt', 'fence_watchdog', 'fence_xvm']);
const agents = readdirSync(folder).filter(
  (name) => /^fence_(?!ack_manual$)\w+$/.test(name) && !foreign.has(name),
);
const said = new Map<string, Result<FenceMetadata, string>>();
/** Each of them is a program in Python that starts. */
const askedMax = 3;

describe.skipIf(agents.length === 0)('each agent', () => {
  beforeAll(async () => {
    await mapBounded(agents, askedMax, async (name) => {
      said.set(name, await fenceMetadata(name, {deadlineMs: 60_000}));
    });
  }, 180_000);

  /** Rows of what is not as expected: empty where all is. */
  const wrong = (judge: (name: string, metadata: FenceMetadata) => boolean): readonly string[] =>
    agents.filter((name) => {
      const metadata = said.get(name);
      return metadata?.ok === true && !judge(name, metadata.value);
    });

  test('says what it is, in XML on its standard output', () => {
    const silent = [...said].filter(([, metadata]) => !metadata.ok);
    expect(silent).toEqual([]);
    expect(said.size).toBeGreaterThan(70);
  });

  test('cuts the power, or is in the table of those that do not', () => {
    const none = new Map<string, string>();
    expect(agents.filter((name) => whyUnfit(name, none) !== null)).toEqual(
      Object.keys(unfit).filter((name) => agents.includes(name)),
    );
    expect(
      wrong((name, own) => (whyNoPower(name, own) !== null) === (unfit[name] === 'metadata')),
    ).toEqual([]);
  });

  test('that cuts off and does not switch off wants an "on" at the start of a node', () => {
    const unfencing = agents.filter((name) => {
      const metadata = said.get(name);
      return metadata?.ok === true && metadata.value.unfences;
    });
    const names = 'brocade cisco_mds compute ifmib mpath sanbox2 scsi';
    expect(unfencing).toEqual(names.split(' ').map((name) => `fence_${name}`));
  });

  test('has the time-outs that we count on', () => {
    const none = new Map<string, string>();
    const isSame = (name: string, {seconds}: FenceMetadata): boolean =>
      unfit[name] !== undefined || offMsMax(name, none) === offMsMax(name, none, seconds);
    expect(wrong(isSame)).toEqual([]);
    expect(offMsMax('fence_aws', none)).toBe(68_000);
    expect(offMsMax('fence_azure_arm', new Map([['power-timeout', '200']]))).toBe(208_000);
  });
});

const hasSimulator = ['/usr/bin/ipmi_sim', '/usr/bin/ipmitool'].every((path) => existsSync(path));

/** ipmi_sim of the package openipmi, on loopback; a file stands for the power. */
describe.skipIf(!hasSimulator || !agents.includes('fence_ipmilan'))('fence_ipmilan', () => {
  let directory = '';
  let simulator: ChildProcess | null = null;
  let port = 0;

  const call = async (action: string, more: readonly string[] = []) => {
    const options = [`ip=127.0.0.1`, `ipport=${port}`, 'lanplus=1', 'cipher=3', 'username=admin'];
    const lines = [...options, 'password=correct-horse', 'power_wait=0', ...more];
    const input = `${[...lines, `action=${action}`].join('\n')}\n`;
    return run({argv: ['fence_ipmilan'], input, deadlineMs: 50_000});
  };

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'fence-agents-'));
    port = await freePort();
    const power = join(directory, 'power');
    await writeFile(power, '1\n');
    const chassis = join(directory, 'chassis');
    const script = `#!/bin/sh
[ "$1 $2" = "get power" ] && echo "power:$(cat ${power})"
[ "$1 $2" = "set power" ] && echo "$3" >${power}
exit 0
`;
    await writeFile(chassis, script, {mode: 0o755});
    await writeFile(join(directory, 'bmc.emu'), emulation);
    await writeFile(join(directory, 'lan.conf'), settings(port, chassis));
    const files = ['-c', 'lan.conf', '-f', 'bmc.emu', '-s', directory, '-n'];
    simulator = spawn('ipmi_sim', files, {cwd: directory, stdio: 'ignore'});
    await eventually(async () => expect((await call('status')).code).toBe(0));
  });
  afterAll(async () => {
    if (simulator !== null && simulator.exitCode === null) {
      simulator.kill('SIGKILL');
      await once(simulator, 'exit');
    }
    await rm(directory, {recursive: true, force: true});
  });

  test('ends with 0 for on, 0 for an order that was carried out, and 2 for off', async () => {
    expect((await call('status')).code).toBe(0);
    expect((await call('off')).code).toBe(0);
    expect(await call('status')).toMatchObject({kind: 'exited', code: 2});
    expect((await call('off')).stdout).toContain('Already OFF');
    expect((await call('on')).code).toBe(0);
    expect((await call('status')).code).toBe(0);
  });

  test('reaches the controller through the daemon with no password among any arguments', async () => {
    const spy = join(directory, 'ipmitool');
    await writeFile(spy, `#!/bin/sh\necho "$@" >>${spy}.args\nexec ipmitool "$@"\n`, {mode: 0o755});
    const powerWith = async (password: string): Promise<string> => {
      const login = {lanplus: '1', cipher: '3', username: 'admin', password, ipmitool_path: spy};
      const parameters = new Map(Object.entries({ip: '127.0.0.1', ipport: `${port}`, ...login}));
      const method = {
        kind: 'agent',
        agent: 'fence_ipmilan',
        parameters,
        passwordFile: null,
      } as const;
      const times = {timeoutMs: 50_000, retries: 0, delayMs: null};
      const place = {file: 'cluster.conf', line: 1};
      const fence = {node: nodeName('node2'), level: 1, action: 'off', method, place} as const;
      const ports = {log: () => undefined, signal: AbortSignal.any([]), seenOn: new SeenOn()};
      return (await powerOf({...fence, ...times}, ports)).state;
    };
    expect([await powerWith('correct-horse'), await powerWith('wrong-horse')]).toEqual([
      'on',
      'unknown',
    ]);
    const args = await readFile(`${spy}.args`, 'utf8');
    expect(args).toContain('chassis power status');
    expect(args).not.toContain('horse');
  });

  test('ends with 1 where it does not know, and says why on standard error', async () => {
    const refused = await call('status', ['password=wrong', 'login_timeout=2']);
    expect(refused).toMatchObject({kind: 'exited', code: 1});
    expect(refused.stderr).not.toBe('');
  });
});

const emulation = `mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
mc_enable 0x20
`;

function settings(port: number, chassis: string): string {
  const levels = ['callback', 'user', 'operator', 'admin'];
  return [
    'name "bmc"',
    'set_working_mc 0x20',
    '  startlan 1',
    `    addr 127.0.0.1 ${port}`,
    '    priv_limit admin',
    ...levels.map((level) => `    allowed_auths_${level} none md2 md5 straight`),
    '    guid a123456789abcdefa123456789abcdef',
    '  endlan',
    `  chassis_control "${chassis}"`,
    '  user 1 true "" "unused" user 10 none md2 md5 straight',
    '  user 2 true "admin" "correct-horse" admin 10 none md2 md5 straight',
    '',
  ].join('\n');
}
