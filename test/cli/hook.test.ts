/** `ha hook`: what the system calls on its events. */

import {spawnSync} from 'node:child_process';
import {existsSync, mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {dirname, join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {describe, expect, test} from 'vitest';
import {mayBlockWrites} from '../../src/cli/hook/fence-peer.ts';
import {healthy} from '../status/views.ts';
import {naming} from '../naming.ts';
import {Place, serve, type Outcome} from './cli.ts';

describe('ha hook', () => {
  test('hands the words on and returns', async () => {
    const place = new Place();
    const text = 'checking web';
    const daemon = await serve(place, healthy(), (_request, exchange) =>
      exchange.reply({kind: 'end', exit: 0, text, data: null}),
    );
    const outcome = await place.ha(['hook', 'hast', 'role', 'disk1', 'secondary', 'primary']);
    expect(outcome).toEqual({exit: 0, stdout: `${text}\n`, stderr: ''});
    const words = ['role', 'disk1', 'secondary', 'primary'];
    expect(daemon.requests).toMatchObject([{op: 'hint', hint: {source: 'hast', words}}]);
  });

  test('knows who may call, and who was meant', async () => {
    const {exit, stderr} = await new Place().ha(['hook', 'hastd', 'role']);
    expect(exit).toBe(2);
    expect(stderr).toMatchSnapshot();
    const {stderr: lacks} = await new Place().ha(['hook', 'hast']);
    expect(lacks).toMatchSnapshot();
  });

  test('says what became of a copy of DRBD by the code that its kernel knows', async () => {
    const env = {DRBD_RESOURCE: 'r0', DRBD_PEER_NODE_ID: '1', DRBD_NODE_ID_1: 'node2'};
    const place = new Place();
    const fates = ['outdated', 'off', 'primary', 'inconsistent', null, 'dead'];
    const daemon = await serve(place, healthy(), (_request, exchange) =>
      exchange.reply({kind: 'end', exit: 0, text: 'said', data: {fate: fates.shift()}}),
    );
    const codes: number[] = [];
    for (let left = fates.length; left > 0; left -= 1) {
      codes.push((await place.ha(['hook', 'drbd', 'fence-peer'], {env})).exit);
    }
    expect(codes).toEqual([4, 7, 6, 3, 1, 1]);
    expect(daemon.requests[0]).toMatchObject({op: 'fence-copy', disk: 'r0', peers: ['node2']});
    await place.ha(['hook', 'drbd', 'fence-peer', 'r1'], {env: {DRBD_PEERS: 'a b'}});
    expect(daemon.requests.at(-1)).toMatchObject({disk: 'r1', peers: ['a', 'b']});
    await place.ha(['hook', 'drbd', 'split-brain'], {env});
    expect(daemon.requests.at(-1)).toMatchObject({hint: {words: ['split-brain', 'r0']}});
  });

  test('lets nothing be written where nobody knows what became of the other copy', async () => {
    const outcome = await new Place().ha(['hook', 'drbd', 'fence-peer', 'r0']);
    expect(outcome.exit).toBe(1);
    expect(outcome.stderr).toEqual(naming('/tmp/ha/ha.sock', 'drbdadm resume-io r0'));
  });

  test('ends at once where no daemon runs', async () => {
    expect((await new Place().ha(['hook', 'carp', '1@em0', 'MASTER'])).exit).toBe(3);
  });
});

const sandbox = fileURLToPath(new URL('../emulators/udev-sandbox.pl', import.meta.url));

/** What the rule runs, in words. */
function commandIn(rules: string): readonly string[] {
  const [, command = ''] = /RUN\+="([^"]+)"/.exec(readFileSync(rules, 'utf8')) ?? [];
  return command.split(' ');
}

describe('ha hook install', () => {
  const on = (place: Place, platform: string): ((line: string) => Promise<Outcome>) => {
    const env = {DESTDIR: place.directory};
    return (line) => place.ha(['hook', ...line.split(' ')], {platform, env});
  };

  test('puts the files in place, says what follows, and takes them away', async () => {
    const place = new Place();
    const ha = on(place, 'linux');
    const rules = join(place.directory, 'etc/udev/rules.d/90-ha.rules');
    expect((await ha('install --dry-run')).stdout).toMatchSnapshot();
    expect(existsSync(rules)).toBe(false);
    const {exit, stdout} = await ha('install');
    expect([exit, stdout]).toEqual([
      0,
      '/tmp/ha/etc/udev/rules.d/90-ha.rules: written\nthen: udevadm control --reload\n',
    ]);
    expect(existsSync(commandIn(rules).find((word) => word.endsWith('bin/ha')) ?? '')).toBe(true);
    expect((await ha('install')).stdout).toContain('not changed');
    writeFileSync(rules, `${readFileSync(rules, 'utf8')}# of an older version\n`);
    expect((await ha('install')).stdout).toContain('replaced');
    expect((await ha('uninstall')).stdout).toContain('removed');
    expect(existsSync(rules)).toBe(false);
  });

  test.skipIf(process.platform !== 'linux' || process.arch !== 'x64')(
    'writes a rule that udev can run: without an environment, and without compiled code',
    async () => {
      const place = new Place();
      await on(place, 'linux')('install');
      const command = commandIn(join(place.directory, 'etc/udev/rules.d/90-ha.rules'));
      const words = [sandbox, ...command, '--run', place.directory];
      const {status, stderr} = spawnSync('perl', words, {encoding: 'utf8'});
      expect(stderr).toContain('no daemon listens');
      expect(status).toBe(3);
    },
  );

  test('does not advise to become root if that would not help', async () => {
    const place = new Place();
    writeFileSync(join(place.directory, 'etc'), '');
    const {exit, stderr} = await on(place, 'linux')('install');
    // Nothing follows the path with which the message of the system ends.
    expect([exit, stderr]).toEqual([1, expect.stringMatching(/ENOTDIR.*'\n$/)]);
  });

  test("touches nothing where a file is another's", async () => {
    const place = new Place();
    const ha = on(place, 'freebsd');
    const old = join(place.directory, 'usr/local/bin/failover');
    mkdirSync(dirname(old), {recursive: true});
    writeFileSync(old, '#!/bin/sh\nhastctl role primary disk1\n');
    const {exit, stdout, stderr} = await ha('install');
    expect([exit, stdout]).toEqual([1, '']);
    expect(stderr).toMatchSnapshot();
    await ha('uninstall');
    expect(readFileSync(old, 'utf8')).toContain('role primary');
    expect(existsSync(join(place.directory, 'usr/local/etc'))).toBe(false);
  });

  test('names the step in hast.conf for each way', async () => {
    const ha = on(new Place(), 'freebsd');
    expect((await ha('install')).stdout).toContain('then: write "exec /usr/local');
    expect((await ha('uninstall')).stdout).toContain('then: remove the "exec" line from hast.conf');
  });

  test('knows no hook for other systems', async () => {
    expect((await on(new Place(), 'sunos')('install')).exit).toBe(1);
  });
});

test.each([
  ['exited', 'r0 role:Primary suspended:fencing', true],
  ['timed-out', '', true],
  ['exited', 'r0 role:Secondary', false],
  ['spawn-failed', '', false],
] as const)(
  'the handler of DRBD goes on after a drbdsetup that has %s with "%s": %s',
  (kind, stdout, goesOn) => {
    expect(mayBlockWrites({kind, stdout})).toBe(goesOn);
  },
);
