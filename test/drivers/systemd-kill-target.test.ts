/** The kill target of units of a real systemd. The driver runs inside its machine. */

import {fileURLToPath} from 'node:url';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import type {Answer} from '../cluster/kit/drive.ts';
import {hasNspawn, startMachine, type Machine} from './systemd-machine.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const deaf = `ExecStart=/bin/sh -c "trap '' TERM; setsid sleep 2000 & exec sleep 1000"`;
const stubborn = `[Service]\n${deaf}\nRestart=always\nRestartSec=0\nTimeoutStopSec=900\n`;
const units = {
  'deaf.service': stubborn,
  'starting.service': `${stubborn}Type=notify\nTimeoutStartSec=900\nKillMode=process\n`,
  'setup.service': '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n',
  'gone.service': '[Service]\nType=forking\nRemainAfterExit=yes\nExecStart=/bin/true\n',
  'asked.service': '[Service]\nExecStart=/bin/sleep 3000\n',
  'asked.socket': '[Socket]\nListenStream=/run/asked\n',
  'client.service': '[Service]\nType=exec\nExecStart=/opt/docker 3000\n',
  'timed.service': '[Service]\nExecStart=/bin/sleep 3000\nWatchdogSec=900\n',
  'short.service': '[Service]\nExecStart=/bin/sleep 3000\nRuntimeMaxSec=900\n',
  'writer.service': `[Service]\nExecStart=/opt/writer\nRestart=always\nRestartSec=0\n`,
};
/** It writes without a pause, also after SIGTERM. The init script hands it to systemd. */
const programs = `cp /bin/sleep $root/opt/docker
cat >$root/opt/writer <<'END'
#!/bin/sh
trap 'echo TERM >>/run/written' TERM
while :; do echo >>/run/written; done
END
cat >$root/etc/init.d/legacy <<'END'
#!/bin/sh
. /lib/lsb/init-functions
case $1 in start) setsid /opt/writer & ;; esac
END
chmod 755 $root/opt/writer $root/etc/init.d/legacy`;

describe.skipIf(!hasNspawn)('the kill target of a unit', {timeout: 120_000}, () => {
  let machine: Machine;
  beforeAll(async () => {
    machine = await startMachine(units, {binds: [root, process.execPath], layout: programs});
  }, 60_000);
  afterAll(() => machine.remove());

  async function drive(names: readonly string[], ...verbs: readonly string[]) {
    const conf = names.map((name, at) => `[systemd#${at}]\nunit = ${name}.service\n`).join('');
    const steps = names.flatMap((_, at) => verbs.map((verb) => `${verb} systemd#${at}`));
    return carryOut(conf, steps);
  }

  async function carryOut(conf: string, steps: readonly string[]) {
    const host = {environment: {HA_RUN: '/run/ha', HA_STATE: '/run'}};
    const order = btoa(JSON.stringify({node: 'node1', conf, steps, host, deadlineMs: 20_000}));
    const node = `nsenter -t 1 --cgroup ${process.execPath}`;
    const program = `${node} ${root}test/cluster/kit/drive-process.ts`;
    const printed = await machine.inside(`${program} "$(echo ${order} | base64 -d)"`);
    return JSON.parse(printed) as readonly Answer[];
  }

  async function expectEnded(name: string): Promise<void> {
    const state = () => machine.inside(`systemctl show --property=ActiveState --value ${name}`);
    await expect.poll(state, {timeout: 30_000}).toMatch(/^(?:failed|inactive)$/m);
    expect(await machine.inside('pgrep -c -f "^sleep [12]000" || true')).toBe('0\n');
  }

  test('kills all its processes, and systemd does not restart it', async () => {
    const [before, , seized] = await drive(['deaf'], 'killTarget', 'start', 'seize');
    expect(before?.killTarget?.isWhole).toBe(true);
    expect(seized).toMatchObject({
      kind: 'done',
      killTarget: {processes: [{group: expect.stringMatching(/\/deaf\.service$/)}], isWhole: true},
    });
    await expectEnded('deaf');
  });

  test('that was made before the start ends a start that is under way', async () => {
    const [before] = await drive(['starting'], 'killTarget');
    expect(before?.killTarget?.isWhole).toBe(true);
    await machine.inside('systemctl --no-block start starting');
    await machine.inside('until pgrep -f "^sleep 2000"; do sleep 0.1; done');
    const [[, , script = '', ...words] = []] = before?.killTarget?.commands ?? [];
    await machine.inside(`sh -c "$(echo ${btoa(script)} | base64 -d)" ${words.join(' ')}`);
    await expectEnded('starting');
  });

  test('is not whole without processes, with a socket, or for a client of a manager', async () => {
    await machine.inside('systemctl start asked.socket');
    const answers = await drive(['setup', 'gone', 'asked', 'client'], 'start', 'killTarget');
    const told = answers.map(({kind, killTarget}) => killTarget?.isWhole ?? kind);
    expect(told).toEqual(['done', false, 'done', false, 'done', false, 'done', false]);
  });

  test('does not suspend a unit that systemd would kill for standing still', async () => {
    const answers = await drive(['timed', 'short'], 'start', 'killTarget');
    const killTargets = answers.flatMap(({killTarget}) => killTarget ?? []);
    expect(killTargets.map(({isWhole, suspend}) => [isWhole, suspend])).toEqual([
      [true, undefined],
      [true, undefined],
    ]);
  });

  const script = '[app#0]\nscript = /etc/init.d/legacy\nstart = yes\nstop = yes\ncheck = yes\n';
  test.each([
    ['writer', 'seize', 'systemd#0', '[systemd#0]\nunit = writer\n'],
    ['writer', 'stop', 'systemd#0', '[systemd#0]\nunit = writer\n'],
    ['legacy', 'stop', 'app#0', script],
  ])('freezes %s, which does not run again at a %s', async (...[name, verb, rid, conf]) => {
    const steps = (...verbs: readonly string[]) => verbs.map((one) => `${one} ${rid}`);
    const [, suspended, seen] = await carryOut(conf, steps('start', 'suspend', 'probe'));
    expect([suspended?.kind, seen?.state]).toEqual(['done', 'unknown']);
    const written = await machine.inside('wc -c /run/written');
    expect(await carryOut(conf, steps(verb))).toMatchObject([{kind: 'done'}]);
    await expectEnded(name);
    expect(await machine.inside('wc -c /run/written')).toBe(written);
    expect(await machine.inside('pgrep -c -x writer || true')).toBe('0\n');
  });
});
