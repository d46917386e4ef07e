/** The guard's grip on units of a real systemd. The driver runs inside its machine. */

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
};

describe.skipIf(!hasNspawn)('the grip on a unit', {timeout: 120_000}, () => {
  let machine: Machine;
  beforeAll(async () => {
    const layout = 'cp /bin/sleep $root/opt/docker';
    machine = await startMachine(units, {binds: [root, process.execPath], layout});
  }, 60_000);
  afterAll(() => machine.remove());

  async function drive(names: readonly string[], ...verbs: readonly string[]) {
    const conf = names.map((name, at) => `[systemd#${at}]\nunit = ${name}.service\n`).join('');
    const steps = names.flatMap((_, at) => verbs.map((verb) => `${verb} systemd#${at}`));
    const order = btoa(JSON.stringify({node: 'node1', conf, steps, deadlineMs: 20_000}));
    const program = `${process.execPath} ${root}test/cluster/kit/drive-process.ts`;
    const printed = await machine.inside(`${program} "$(echo ${order} | base64 -d)"`);
    return JSON.parse(printed) as readonly Answer[];
  }

  async function expectEnded(name: string): Promise<void> {
    const state = () => machine.inside(`systemctl show --property=ActiveState --value ${name}`);
    await expect.poll(state, {timeout: 30_000}).toMatch(/^(?:failed|inactive)$/m);
    expect(await machine.inside('pgrep -c -f "^sleep [12]000" || true')).toBe('0\n');
  }

  test('kills all its processes, and systemd does not restart it', async () => {
    const [before, , seized] = await drive(['deaf'], 'grip', 'start', 'seize');
    expect(before?.grip?.isWhole).toBe(true);
    expect(seized).toMatchObject({
      kind: 'done',
      grip: {processes: [{group: expect.stringMatching(/\/deaf\.service$/)}], isWhole: true},
    });
    await expectEnded('deaf');
  });

  test('that was made before the start ends a start that is under way', async () => {
    const [before] = await drive(['starting'], 'grip');
    expect(before?.grip?.isWhole).toBe(true);
    await machine.inside('systemctl --no-block start starting');
    await machine.inside('until pgrep -f "^sleep 2000"; do sleep 0.1; done');
    const [[, , script = '', ...words] = []] = before?.grip?.commands ?? [];
    await machine.inside(`sh -c "$(echo ${btoa(script)} | base64 -d)" ${words.join(' ')}`);
    await expectEnded('starting');
  });

  test('is not whole without processes, with a socket, or for a client of a manager', async () => {
    await machine.inside('systemctl start asked.socket');
    const answers = await drive(['setup', 'gone', 'asked', 'client'], 'start', 'grip');
    const told = answers.map(({kind, grip}) => grip?.isWhole ?? kind);
    expect(told).toEqual(['done', false, 'done', false, 'done', false, 'done', false]);
  });
});
