/** `ha array check NAME`: reaches an array, says what it is, pins its host key; and `ha proxy`. */

import {appendFileSync, chmodSync, mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, test} from 'vitest';
import type {ArrayConfig} from '../../src/drivers/array/config/array.ts';
import {fingerprintOf} from '../../src/base/host/ssh.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {Bench} from '../emulators/threepar/bench.ts';
import {makeCertificate, Proxy} from '../emulators/threepar/proxy.ts';
import {naming} from '../naming.ts';
import {Place, type Outcome} from './cli.ts';
import {hasSshd} from '../sshd.ts';

const top = '[cluster]\nname = blue\nnodes = node1 node2\n';
const links =
  '[hb#1]\ntype = unicast\naddress@node1 = 192.0.2.1\naddress@node2 = 192.0.2.2\n' +
  '[hb#2]\ntype = unicast\naddress@node1 = 198.51.100.1\naddress@node2 = 198.51.100.2\n';

function linesOf({access}: ArrayConfig, hostKey: string | null): readonly string[] {
  if (access.method === 'cli') {
    return ['method = cli', `cli = ${access.program}`, `pwf = ${access.passwordFile}`];
  }
  const way = [`manager = ${access.manager}`, `port = ${access.port}`];
  if (access.method === 'proxy') {
    return ['method = proxy', ...way, `uuid = ${access.uuid}`, `ca_file = ${access.caFile}`];
  }
  const own = [`username = ${access.username}`, `key = ${access.key}`];
  return [...way, ...own, ...(hostKey === null ? [] : [`hostkey = ${hostKey}`])];
}

function configured(array: ArrayConfig, hostKey: string | null = null): Place {
  const {name} = array;
  const place = new Place();
  const lines = linesOf(array, hostKey);
  mkdirSync(join(place.directory, 'conf'));
  const text = `${top}${links}[array#${name}]\ntype = hp3par\n${lines.join('\n')}\n# the end\n`;
  writeFileSync(join(place.directory, 'conf', 'cluster.conf'), text);
  writeFileSync(join(place.directory, 'conf', 'secret.key'), `1 ${'0f1e2d3c'.repeat(8)}\n`, {
    mode: 0o600,
  });
  return place;
}

describe('ha array check', {timeout: 120_000}, () => {
  test('says what the array is', async () => {
    const place = configured(new Bench().byProgram('array1'));
    const {exit, stdout, stderr} = await place.ha(['array', 'check', 'array1']);
    expect([exit, stderr]).toEqual([exitCodes.done, '']);
    expect(stdout).toMatchSnapshot();
  });

  test('says why it does not answer', async () => {
    const bench = new Bench();
    bench.change((state) => {
      state.garbage = {begins: 'showsys', text: 'no such thing\n'};
    });
    const {exit, stderr} = await configured(bench.byProgram('array1')).ha([
      'array',
      'check',
      'array1',
    ]);
    expect(exit).toBe(exitCodes.failed);
    expect(stderr).toMatchSnapshot();
  });

  test('knows the arrays of the configuration', async () => {
    const place = configured(new Bench().byProgram('array1'));
    const {exit, stderr} = await place.ha(['array', 'check', 'aray1']);
    expect(exit).toBe(exitCodes.noSuch);
    expect(stderr).toMatchSnapshot();
    expect((await place.ha(['array', 'list', 'array1'])).exit).toBe(exitCodes.usage);
  });

  test.skipIf(!hasSshd)('pins the host key after it was compared', async () => {
    const bench = new Bench();
    const door = await bench.open('array1');
    const place = configured(bench.bySsh('array1', door));
    const file = join(place.directory, 'conf', 'cluster.conf');
    const before = readFileSync(file, 'utf8');
    const asked = await place.ha(['array', 'check', 'array1']);
    expect(asked.exit).toBe(exitCodes.unsafe);
    expect(asked.stderr).toContain(`ssh-ed25519 ${fingerprintOf(door.hostKey)}`);
    expect(readFileSync(file, 'utf8')).toBe(before);
    const {exit, stdout, stderr} = await place.ha(['array', 'check', 'array1', '--yes']);
    expect(exit).toBe(exitCodes.done);
    expect(stderr).toMatchSnapshot();
    expect(stdout).toContain('array1 answers (ssh)');
    const key = `key = ${bench.keyFile}\n`;
    expect(readFileSync(file, 'utf8')).toBe(
      before.replace(key, `${key}hostkey = ${door.hostKey}\n`),
    );
    const json = await place.ha(['array', 'check', 'array1', '--json']);
    expect(JSON.parse(json.stdout)).toMatchObject({array: 'array1', serial: '1600001'});
  });

  test.skipIf(!hasSshd)('asks nothing of an array that shows another key', async () => {
    const bench = new Bench();
    const door = await bench.open('array1');
    const other = await bench.open('array2');
    const place = configured(bench.bySsh('array1', door), other.hostKey);
    const {exit, stderr} = await place.ha(['array', 'check', 'array1', '--yes']);
    expect(exit).toBe(exitCodes.failed);
    expect(stderr).toEqual(naming('array1', 'host key', /SHA256:/));
  });

  test('asks a proxy what each service would ask', async () => {
    const bench = new Bench();
    const uuid = '3b2c325d-4321';
    const commands = ['showrcopy groups MYRCG', 'showrcopy links'];
    const proxy = await Proxy.start(bench, {
      rules: [{service: 'web', uuid, array: 'array1', commands}],
    });
    const place = configured(proxy.way('array1', uuid));
    const ask = (): Promise<Outcome> => place.ha(['array', 'check', 'array1']);
    expect((await ask()).stderr).toMatchSnapshot();
    const other = '[array#array2]\ntype = hp3par\nmethod = cli\npwf = /etc/ha/pwf\n';
    appendFileSync(join(place.directory, 'conf', 'cluster.conf'), other);
    for (const [name, group] of [
      ['web', 'MYRCG'],
      ['db', 'OTHER'],
    ] as const) {
      const text =
        '[DEFAULT]\nnodes = node1 node2\n[sync#1]\ntype = hp3par\nmode = async\n' +
        `array = array1\narray@node2 = array2\nrcg = ${group}\n`;
      writeFileSync(join(place.directory, 'conf', `${name}.conf`), text);
    }
    const refusal = 'this command is not allowed for this node-service-array id';
    expect(await ask()).toMatchObject({
      exit: exitCodes.failed,
      stdout: `array1 (proxy)
db OTHER: showrcopy groups OTHER exited with 1: ${refusal}; \
showrcopy links exited with 1: ${refusal}
web MYRCG: Primary Started
`,
    });
  });
});

describe('ha proxy', () => {
  test('says what is wrong in its file, and what may stand behind it', async () => {
    const place = new Place();
    mkdirSync(join(place.directory, 'conf'));
    expect(await place.ha(['proxy', 'check'])).toMatchObject({
      exit: exitCodes.configuration,
      stderr: 'ha: /tmp/ha/conf/array-proxy.ini: missing\n',
    });
    writeFileSync(join(place.directory, 'conf', 'array-proxy.ini'), '[proxy]\nport = 0\n');
    chmodSync(join(place.directory, 'conf', 'array-proxy.ini'), 0o666);
    expect(await place.ha(['proxy', 'check'])).toMatchObject({
      exit: exitCodes.configuration,
      stderr: expect.stringContaining('chmod go-w /tmp/ha/conf/array-proxy.ini') as string,
    });
    chmodSync(join(place.directory, 'conf', 'array-proxy.ini'), 0o644);
    const {exit, stdout} = await place.ha(['proxy', 'check']);
    expect([exit, stdout]).toEqual([exitCodes.configuration, expect.stringContaining('5 errors')]);
    expect(await place.ha(['proxy'])).toMatchObject({
      exit: exitCodes.configuration,
      stderr: expect.stringContaining('array-proxy.ini:2: "port" must be') as string,
    });
    expect((await place.ha(['proxy', 'import'])).exit).toBe(exitCodes.usage);
  });

  test('says which certificate no client would accept', async () => {
    const place = new Place();
    const {directory} = place;
    mkdirSync(join(directory, 'conf'));
    const check = async (certificate: string, key = certificate): Promise<Outcome> => {
      const rest = 'access_log = /dev/null\nerror_log = /dev/null\nuser = nobody\n';
      const text = `[proxy]\ncertificate = ${certificate}.crt\nkey = ${key}.key\n${rest}`;
      writeFileSync(join(directory, 'conf', 'array-proxy.ini'), text);
      return place.ha(['proxy', 'check']);
    };
    const good = makeCertificate(directory);
    expect(await check(good)).toMatchObject({exit: exitCodes.done, stderr: ''});
    const over = makeCertificate(directory, 'over', 30);
    const {exit, stderr} = await check(over);
    expect([exit, stderr]).toEqual([exitCodes.configuration, naming('certificate', 'expired')]);
    expect((await check(good, over)).stderr).toMatchSnapshot();
  });

  test('makes its file of the one of OpenSVC', async () => {
    const place = new Place();
    const file = join(place.directory, 'config.py');
    writeFileSync(file, 'import os\n');
    expect(await place.ha(['proxy', 'import', file])).toEqual({
      exit: exitCodes.configuration,
      stdout: '',
      stderr: 'ha: /tmp/ha/config.py:1: expected NAME = value, found import\n',
    });
    const paths = ['ssl_key', 'ssl_crt', 'access_log', 'error_log', 'cli'];
    const text = `${paths.map((name) => `${name} = "/srv/${name}"\n`).join('')}pwf={}\ncreds={}\n`;
    writeFileSync(file, text);
    const {exit, stdout} = await place.ha(['proxy', 'import', file]);
    expect([exit, stdout.split('\n')[1]]).toEqual([exitCodes.done, 'certificate = /srv/ssl_crt']);
  });
});
