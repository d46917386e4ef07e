/**
 * A real guard that hangs in a call. It runs in a process namespace, which is all that it resets.
 */

import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {mkdtempSync, readdirSync, rmSync} from 'node:fs';
import {connect} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {describe, expect, it, onTestFinished} from 'vitest';
import {lineOf, machineMs} from '../../src/guard/io/wire.ts';
import {serviceName} from '../../src/base/common/ids.ts';

const main = fileURLToPath(new URL('../../src/guard/io/main.ts', import.meta.url));
const service = serviceName('web');

/** Its kill target is a group whose files are pipes, so that the first access never returns. */
async function stuckGuard(mayReset: boolean) {
  const run = mkdtempSync(join(tmpdir(), 'ha-stuck-'));
  const setup = {run, state: run, version: '1', stopper: {url: 'file:///none', argument: ''}};
  const script = 'mkfifo "$0/cgroup.kill" "$0/cgroup.procs" "$0/cgroup.threads"; "$@"; exit';
  const apart = ['--pid', '--fork', '--kill-child', '--mount-proc', 'sh', '-c', script, run];
  const node = spawn('unshare', [...apart, process.execPath, main, JSON.stringify(setup)]);
  onTestFinished(() => {
    node.kill('SIGKILL');
    rmSync(run, {recursive: true, force: true});
  });
  await once(node.stdout, 'data');
  const socket = connect(
    join(
      run,
      readdirSync(run).find((name) => name.startsWith('guard.'))!,
    ),
  );
  socket.on('error', () => undefined);
  const atMs = machineMs();
  const term = {services: [service], scope: 'service', stopMs: atMs, endMs: atMs} as const;
  const order = {
    atMs,
    quietMs: 60_000,
    mayReset,
    released: [],
    terms: [{...term, isStopping: true}],
  };
  socket.write(lineOf({service, grips: {app: {processes: [{group: run}], isWhole: true}}}));
  socket.write(lineOf({order}));
  return node;
}

describe.runIf(process.getuid?.() === 0)('a guard that hangs in its last steps', () => {
  it('resets its node, unless that is forbidden', async () => {
    const forbidden = await stuckGuard(false);
    const allowed = await stuckGuard(true);
    // The kernel reports the reboot of a namespace as this signal.
    expect(await once(allowed, 'exit')).toEqual([null, 'SIGHUP']);
    expect([forbidden.exitCode, forbidden.signalCode]).toEqual([null, null]);
  });
});
