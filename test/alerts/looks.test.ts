/** The daemon's timer for the alerts, and its list of them, outlive an error. */

import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {expect, onTestFinished, test} from 'vitest';
import {ok} from '../../src/base/common/result.ts';
import {Alerts} from '../../src/daemon/beside/alerts.ts';
import type {Caller} from '../../src/operator/control/io/caller.ts';
import {eventually} from '../eventually.ts';
import {healthy} from '../status/views.ts';

const fail = (): never => {
  throw new Error('planted');
};

/** The requests that the daemon has answered. It throws at the first one of that type. */
function answeredAfter(throwsAt: string, say: () => void): readonly string[] {
  const folder = mkdtempSync(`${tmpdir()}/ha-looks-`);
  const answered: string[] = [];
  let hasThrown = false;
  const call: Caller = async ({request: {op, node}}) => {
    if (op === throwsAt && !hasThrown) {
      hasThrown = true;
      fail();
    }
    if (hasThrown && node === null) answered.push(op);
    return ok({exit: 0, text: '', data: op === 'view' ? {...healthy(), joining: true} : null});
  };
  const alerts = new Alerts({node: 'node1', options: {run: folder, state: folder}, call, say});
  onTestFinished(() => {
    alerts.close();
    rmSync(folder, {recursive: true, maxRetries: 5});
  });
  return answered;
}

test('the cluster is checked again after an error that could not be logged', async () => {
  const answered = answeredAfter('view', fail);
  await eventually(() => expect(answered).toContain('view'));
});

test('the daemon is told again what was sent, after one such report has failed', async () => {
  const answered = answeredAfter('alert-notes', () => undefined);
  await eventually(() => expect(answered).toContain('alert-notes'));
});
