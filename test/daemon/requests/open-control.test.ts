import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {openControl} from '../../../src/daemon/requests/open-control.ts';
import type {Requests} from '../../../src/daemon/requests/requests.ts';
import {call} from '../../../src/operator/control/io/client.ts';
import {controlSocketPath} from '../../../src/operator/control/paths.ts';
import {protocolVersion} from '../../../src/operator/control/types.ts';

const started: Pick<Requests, 'fromClient'> = {
  fromClient: (_request, exchange) => exchange.reply({kind: 'end', exit: 0, text: '', data: null}),
};

test.each([
  ['is answered once the daemon has started', 5, 0],
  ['is refused if the start takes too long', Infinity, 3],
])('a request to a starting daemon %s', async (_title, looksUntilStarted, exit) => {
  const run = mkdtempSync(join(tmpdir(), 'ha-control-'));
  let looks = 0;
  const server = await openControl(run, () => ((looks += 1) > looksUntilStarted ? started : null));
  onTestFinished(async () => {
    if (server.ok) await server.value.close();
    rmSync(run, {recursive: true});
  });
  const request = {v: protocolVersion, id: 1, actor: 'reader', op: 'view', node: null} as const;
  const answer = await call({socketPath: controlSocketPath(run), request, silenceMs: null});
  expect(answer).toMatchObject({ok: true, value: {exit}});
});
