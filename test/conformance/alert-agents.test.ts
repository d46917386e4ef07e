/** The sample agents of Pacemaker, called as Debian ships them. */

import {existsSync, mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, describe, expect, test} from 'vitest';
import {deliver} from '../../src/operator/alerts/io/deliver.ts';
import {alertOf, causeOf, messageOf} from '../alerts/support.ts';

const agent = '/usr/share/pacemaker/alerts/alert_file.sh.sample';

describe.skipIf(!existsSync(agent))('alert_file.sh', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ha-agents-'));
  afterAll(() => rmSync(folder, {recursive: true, force: true}));

  test('writes each kind of alert as Pacemaker has it written', async () => {
    const recipient = join(folder, 'log');
    const alert = alertOf({way: {kind: 'command', argv: [agent], recipient}});
    const lost = causeOf({kind: 'NODE_LOST', service: null, node: 'node2'});
    const fence = causeOf({kind: 'FENCE_FAILED', service: null, sentence: 'no answer'});
    const link = causeOf({kind: 'LINK', service: null, sentence: 'hb#1 is down'});
    for (const message of [
      messageOf({cause: lost}),
      messageOf({cause: lost, what: 'clear'}),
      messageOf(),
      messageOf({cause: fence}),
      messageOf({cause: link}),
    ]) {
      expect(await deliver(alert, message, 1)).toEqual({ok: true, text: 'exit code 0'});
    }
    expect(
      readFileSync(recipient, 'utf8').replaceAll('2026-11-20T22:11:00.000Z: ', ''),
    ).toMatchSnapshot();
  });
});
