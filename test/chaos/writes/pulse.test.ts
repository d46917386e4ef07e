import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, it, onTestFinished} from 'vitest';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {pulseScript} from '../../cluster/harness/witnessed-service.ts';
import {readOverlaps, type Overlap} from '../overlaps.ts';

it('blames what runs after another node has started, and nothing that stands still', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ha-pulse-'));
  const [turn, log] = [join(folder, 'turn'), join(folder, 'log')];
  writeFileSync(turn, 'own\n');
  writeFileSync(log, '');
  const [running, resumed] = [0, 1].map(() => spawn('bash', [pulseScript, 'own', turn, log]));
  onTestFinished(async () => {
    for (const one of [running!, resumed!]) if (one.kill('SIGKILL')) await once(one, 'exit');
    rmSync(folder, {recursive: true});
  });
  const conflicts = (): number => readFileSync(log, 'utf8').split('own conflict').length - 1;
  resumed!.kill('SIGSTOP');
  await waitFor('it stands still', () =>
    /^State:\tT/m.test(readFileSync(`/proc/${resumed!.pid}/status`, 'utf8')),
  );
  expect(conflicts()).toBe(0);
  writeFileSync(turn, 'other\n');
  await waitFor('the running one is blamed', () => conflicts() > 0);
  expect(conflicts()).toBe(1);
  resumed!.kill('SIGCONT');
  await waitFor('the resumed one is blamed', () => conflicts() === 2);
  const lasts = ({fromMs, untilMs}: Overlap): boolean => untilMs - fromMs >= 100;
  await waitFor('the overlap grows', () => readOverlaps(`${turn}.overlaps`).some(lasts));
  expect(conflicts()).toBe(2);
});
