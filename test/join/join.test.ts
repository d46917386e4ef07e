/** Two machines with a directory each, on the loopback interface: `ha invite` and `ha join`. */

import {spawnSync} from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import {fileURLToPath} from 'node:url';
import {describe, expect, it, onTestFinished, vi} from 'vitest';
import {codeOf, codeRandomChars} from '../../src/operator/join/code.ts';
import {accept} from '../../src/operator/join/io/sessions.ts';
import {dial} from '../../src/operator/join/io/tls.ts';
import {joinProtocol} from '../../src/operator/join/messages.ts';
import {Place, serve, type Circumstances, type Outcome} from '../cli/cli.ts';
import {hasSshd, prepareSshd} from '../sshd.ts';
import {naming} from '../naming.ts';
import {healthy} from '../status/views.ts';

const here = '127.0.0.1';

interface Meeting {
  readonly host: Outcome;
  readonly guests: readonly Outcome[];
}

async function configured(nodes: string, more = ''): Promise<Place> {
  const place = new Place();
  expect(await place.ha(['init', '--nodes', nodes])).toMatchObject({exit: 0});
  writeFileSync(confOf(place, 'cluster.conf'), conf(nodes) + more);
  return place;
}

const links = '[hb#1]\ntype = multicast\n\n[hb#2]\ntype = multicast\niface = lo\n';
const conf = (nodes: string): string => `[cluster]\nnodes = ${nodes}\n\n${links}`;
const confOf = (place: Place, name = ''): string => `${place.env['HA_CONF']!}/${name}`;

/** Invites, and calls `act` with the code and the port when both are shown. */
async function meet(
  host: Place,
  act: (code: string, port: string) => Promise<readonly Outcome[]>,
  circumstances: Circumstances = {},
): Promise<Meeting> {
  let guests: Promise<readonly Outcome[]> = Promise.resolve([]);
  const line = circumstances.terminal === true ? [] : ['--yes'];
  const invited = await host.ha(['invite', '--port', '0', ...line], {
    ...circumstances,
    onStdout: (text) => {
      const [, port = '', code = ''] = /--port (\d+)\nCode: (\S+)/.exec(text) ?? [];
      if (port !== '') guests = act(code, port);
    },
  });
  return {host: invited, guests: await guests};
}

const join = (place: Place, code: string, port: string, name = 'node2'): Promise<Outcome> =>
  place.ha(['join', here, code, '--port', port, '--nodename', name]);

/** Joins as node3, which can not place the files. */
async function failToJoin(code: string, port: string): Promise<void> {
  const line = await dial({host: here, port: Number(port), code});
  if (typeof line === 'string') throw new Error(line);
  const joined = await accept(line.channel, {
    self: () => ({protocol: joinProtocol, node: 'node3', version: '0.6.0', wallMs: 0}),
    patienceMs: 60_000,
    stage: () =>
      Promise.resolve({
        place: () => Promise.reject(new Error('no space left')),
        drop: () => Promise.resolve(),
      }),
  });
  line.end();
  expect(joined).toEqual({why: 'no space left'});
}

/** A valid code that is not this one. */
function wrongCode(code: string): string {
  const zeros = codeOf(Array.from({length: codeRandomChars}, () => 0));
  return code === zeros ? codeOf(Array.from({length: codeRandomChars}, () => 1)) : zeros;
}

/** The program ssh, with a server that sends every login to that place. It needs no port. */
function sshTo(place: Place): string {
  const path = (name: string): string => `${place.directory}/${name}`;
  prepareSshd();
  for (const name of ['key', 'host']) {
    spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', path(name)]);
  }
  const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
  writeFileSync(path('ha'), `#!/bin/sh\nexec '${process.execPath}' '${main}' "$@"\n`, {
    mode: 0o755,
  });
  const variables = Object.entries(place.env).map(([name, value]) => `${name}=${value}`);
  const server = [
    `HostKey ${path('host')}`,
    `AuthorizedKeysFile ${path('key')}.pub`,
    'StrictModes no',
    'UsePAM no',
    'PermitRootLogin yes',
    // Else a bash that an sshd has started reads the .bashrc of whoever runs the tests.
    `SetEnv ${variables.join(' ')} SHLVL=2`,
    // As the files of a login shell may do.
    `ForceCommand PATH=${place.directory}:$PATH; echo Welcome; exec $SSH_ORIGINAL_COMMAND`,
  ];
  writeFileSync(path('sshd_config'), `${server.join('\n')}\n`);
  writeFileSync(path('known'), `node1 ${readFileSync(path('host.pub'), 'utf8')}`);
  const client = [
    'Host node1',
    `ProxyCommand /usr/sbin/sshd -i -f ${path('sshd_config')}`,
    `IdentityFile ${path('key')}`,
    `UserKnownHostsFile ${path('known')}`,
  ];
  writeFileSync(path('ssh_config'), `${client.join('\n')}\n`);
  return `#!/bin/sh\nexec /usr/bin/ssh -F ${path('ssh_config')} "$@"\n`;
}

describe('ha join', () => {
  it('fetches key and configuration with the code, and the node learns the new one', async () => {
    const [first, second] = [await configured('node1'), new Place()];
    const password = confOf(first, 'bmc.password');
    writeFileSync(password, 'secret', {mode: 0o600});
    const cluster = confOf(first, 'cluster.conf');
    writeFileSync(cluster, `${conf('node1')}# password_file = ${password}\n`);
    const {host, guests} = await meet(first, async (code, port) => [
      await join(second, code, port),
    ]);
    expect(guests).toMatchObject([{exit: 0, stderr: expect.stringContaining('Connected')}]);
    expect(host.exit).toBe(0);
    expect(host.stderr).toMatchSnapshot();
    expect(readFileSync(cluster, 'utf8')).toContain('\nnodes = node1 node2\n');
    for (const name of ['cluster.conf', 'secret.key']) {
      expect(readFileSync(confOf(second, name))).toEqual(readFileSync(confOf(first, name)));
    }
    expect(statSync(confOf(second, 'secret.key')).mode & 0o777).toBe(0o600);
    expect(readdirSync(confOf(second)).toSorted()).toEqual(['cluster.conf', 'secret.key']);
    const check = await second.ha(['check', '--nodename', 'node2']);
    expect(check.exit).toBe(0);
  });

  it('brings services, scripts, links and passwords, but replaces nothing', async () => {
    const [first, second] = [await configured('node1 node2'), new Place()];
    const start = `start = /bin/cat ${confOf(first, 'pw')}`;
    const service = `[DEFAULT]\nnodes = node1 node2\n[app#1]\n${start}\n`;
    for (const name of ['web.d/lib', 'witness']) mkdirSync(confOf(first, name), {recursive: true});
    mkdirSync(confOf(second));
    for (const name of ['web.conf', 'db.conf']) writeFileSync(confOf(first, name), service);
    writeFileSync(confOf(first, 'web.d/lib/run'), '#!/bin/sh\n', {mode: 0o750});
    symlinkSync('lib/run', confOf(first, 'web.d/run'));
    for (const name of ['pw', 'witness/witness.json']) {
      writeFileSync(confOf(first, name), 'secret', {mode: 0o600});
    }
    writeFileSync(confOf(second, 'db.conf'), 'mine');
    const {guests} = await meet(first, async (code, port) => [await join(second, code, port)]);
    expect(guests).toMatchObject([{exit: 0, stdout: naming(/db\.conf: not/)}]);
    const names = ['cluster.conf', 'db.conf', 'pw', 'secret.key', 'web.conf', 'web.d'];
    expect(readdirSync(confOf(second)).toSorted()).toEqual(names);
    expect(readFileSync(confOf(second, 'db.conf'), 'utf8')).toBe('mine');
    expect(readlinkSync(confOf(second, 'web.d/run'))).toBe('lib/run');
    const modes = ['pw', 'web.d/run'].map((name) => statSync(confOf(second, name)).mode & 0o777);
    expect(modes).toEqual([0o600, 0o750]);
  });

  it('asks the operator about a node that is not in the nodes', async () => {
    const [first, second] = [await configured('node1'), new Place()];
    const before = readFileSync(confOf(first, 'cluster.conf'), 'utf8');
    const questions: string[] = [];
    let tries = 0;
    const {host, guests} = await meet(
      first,
      async (code, port) => [
        await join(second, code, port),
        await join(second, code, port),
        await join(second, code, port),
      ],
      {
        terminal: true,
        answer: (question) => {
          questions.push(question);
          tries += 1;
          return tries < 3 ? 'no' : 'yes';
        },
      },
    );
    expect(questions[0]).toBe('Add node2 (127.0.0.1) to the cluster? Type yes: ');
    expect(guests.map(({exit}) => exit)).toEqual([1, 1, 0]);
    expect(guests[0]!.stderr).toMatchSnapshot();
    expect(host.exit).toBe(0);
    expect(readFileSync(confOf(first, 'cluster.conf'), 'utf8')).not.toBe(before);
  });

  it('gives no key unasked to a machine with the name of a node', async () => {
    const [first, stranger, second] = [await configured('node1 node2'), new Place(), new Place()];
    const questions: string[] = [];
    const {guests} = await meet(
      first,
      async (code, port) => [await join(stranger, code, port), await join(second, code, port)],
      {terminal: true, answer: (question) => (questions.push(question) === 1 ? 'no' : 'yes')},
    );
    expect(questions).toEqual([naming('node2', here), naming('node2', here)]);
    expect(guests.map(({exit}) => exit)).toEqual([1, 0]);
    const keys = [stranger, second].map((place) => existsSync(confOf(place, 'secret.key')));
    expect(keys).toEqual([false, true]);
  });

  it('ends after three wrong codes, and nothing was written', async () => {
    const [first, second] = [await configured('node1 node2'), new Place()];
    const {host, guests} = await meet(first, async (code, port) => {
      const wrong = wrongCode(code);
      const outcomes = [];
      for (let tries = 0; tries < 3; tries += 1) outcomes.push(await join(second, wrong, port));
      return [...outcomes, await join(second, code, port)];
    });
    expect(guests.map(({exit}) => exit)).toEqual([1, 1, 1, 1]);
    expect(guests[0]!.stderr).toMatchSnapshot();
    expect(guests[3]!.stderr).toContain(
      'ha invite is not running on 127.0.0.1. Run "ha invite" on 127.0.0.1 first.',
    );
    expect(host.exit).toBe(1);
    expect(host.stderr).toMatchSnapshot();
    expect(existsSync(confOf(second))).toBe(false);
  });

  it('says how the other nodes learn of it if no daemon runs', async () => {
    const [first, third] = [await configured('node1 node2'), new Place()];
    chmodSync(confOf(first, 'cluster.conf'), 0o600);
    const {host} = await meet(first, async (code, port) => [
      await join(third, code, port, 'node3'),
    ]);
    expect(host.stderr).toEqual(naming('node2', 'ha apply'));
    expect(readFileSync(confOf(first, 'cluster.conf'), 'utf8')).toContain('node3');
    expect(statSync(confOf(first, 'cluster.conf')).mode & 0o777).toBe(0o600);
  });

  it('prints each line of the answer to its reload on a line of its own', async () => {
    const [first, second] = [await configured('node1 node2'), new Place()];
    const text = 'configuration reloaded\ncluster.conf:3: warning';
    await serve(first, healthy(), (_request, exchange) => {
      exchange.reply({kind: 'end', exit: 0, text, data: null});
    });
    const {host} = await meet(first, async (code, port) => [
      await join(second, code, port, 'node2'),
    ]);
    expect(host.stderr).toContain(text);
  });

  it('says so too after a failed join, but reloads the daemon only after a good one', async () => {
    const [first, third] = [await configured('node1 node2'), new Place()];
    const {host, guests} = await meet(first, async (code, port) => {
      await failToJoin(code, port);
      return [await join(third, code, port, 'node3')];
    });
    expect([host.exit, guests[0]!.exit]).toEqual([0, 0]);
    const [failed = '', repeated] = host.stderr.split('node3 (127.0.0.1) has joined');
    expect(failed).toEqual(naming('no space left', 'node3', '"ha join"'));
    expect(failed).toEqual(naming('node2', 'ha apply'));
    expect(repeated).not.toContain('ha apply');
    // No daemon runs here, so the attempt to reload it ends with this advice.
    const advice = 'Start the daemon on both machines';
    expect([failed.includes(advice), repeated?.includes(advice)]).toEqual([false, true]);
  });

  it('refuses a machine with the name of this one, and one that the files do not fit', async () => {
    const slots = '\n[hb#3]\ntype = disk\ndevice = /dev/null\nslot@node1 = 0\n';
    const [first, second] = [await configured('node1', slots), new Place()];
    const {guests} = await meet(first, async (code, port) => [
      await join(second, code, port, 'node1'),
      await join(second, code, port),
      await join(second, code, port),
    ]);
    expect(guests[0]!.stderr).toEqual(naming('node1', 'hostnamectl hostname NAME'));
    expect(guests[1]!.stderr).toEqual(naming('node2', 'cluster.conf', '[hb#3]', '"slot@node2"'));
    expect(readFileSync(confOf(first, 'cluster.conf'), 'utf8')).toBe(conf('node1') + slots);
    expect(existsSync(confOf(second))).toBe(false);
  });

  it.runIf(hasSshd)('works over ssh without a code', async () => {
    const [first, second] = [await configured('node1'), new Place()];
    writeFileSync(`${second.directory}/ssh`, sshTo(first), {mode: 0o755});
    vi.stubEnv('PATH', `${second.directory}:${process.env['PATH'] ?? ''}`);
    onTestFinished(() => void vi.unstubAllEnvs());
    const line = ['join', 'root@node1', '--ssh', '--nodename', 'node2'];
    expect(await second.ha(line)).toMatchObject({exit: 0});
    expect(readFileSync(confOf(first, 'cluster.conf'), 'utf8')).toContain('nodes = node1 node2');
    expect(readFileSync(confOf(second, 'secret.key'))).toEqual(
      readFileSync(confOf(first, 'secret.key')),
    );
  });

  it('can use a code for as long as ha invite says, and no longer', async () => {
    const place = await configured('node1');
    vi.useFakeTimers({toFake: ['setTimeout', 'clearTimeout']});
    onTestFinished(() => void vi.useRealTimers());
    const shown = Promise.withResolvers<string>();
    const invited = place.ha(['invite', '--port', '0', '--yes'], {onStdout: shown.resolve});
    const text = await shown.promise;
    const [, port = '', code = '', minutes = ''] =
      /--port (\d+)\nCode: (\S+)\nThe code is valid for (\d+) minutes,/.exec(text) ?? [];
    await vi.advanceTimersByTimeAsync(Number(minutes) * 60_000 - 1);
    const door = {host: here, port: Number(port)};
    expect(await dial({...door, code: wrongCode(code)})).toMatchSnapshot();
    await vi.advanceTimersByTimeAsync(1);
    expect(await dial({...door, code})).toMatchSnapshot();
    expect(await invited).toMatchObject({exit: 1, stderr: naming('expired', 'ha invite')});
  });

  it('never touches a configuration that exists', async () => {
    const place = await configured('node7');
    const {exit, stderr} = await place.ha(['join', here, 'x']);
    expect([exit, stderr]).toEqual([
      1,
      expect.stringContaining('configuration: cluster.conf, secret.key'),
    ]);
  });

  it('says what a wrong line lacks', async () => {
    const place = new Place();
    expect(await place.ha(['join', here])).toMatchObject({exit: 2});
    expect(await place.ha(['join', '-oProxyCommand=x'])).toMatchObject({exit: 2});
    expect(await place.ha(['join', here, 'x', '--port', '0'])).toMatchObject({exit: 2});
    const {exit, stderr} = await place.ha(['invite', '--yes']);
    expect([exit, stderr]).toEqual([78, naming('ha init')]);
  });

  it('asks for the code again after a typing error, and then for the reason', async () => {
    const place = new Place();
    mkdirSync(confOf(place));
    const {stderr} = await place.ha(['join', here], {terminal: true, answer: 'O0O0'});
    expect(stderr.match(/This is not a valid code/g)).toHaveLength(3);
  });
});
