/** The HTTP status of orders that a command has refused. */

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, expect, test} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {Answerer} from '../../src/operator/web/io/answerer.ts';
import {sumOf} from '../../src/operator/web/io/token-list.ts';
import {tokensText} from '../../src/operator/web/tokens.ts';

const folder = mkdtempSync(join(tmpdir(), 'ha-answerer-'));
const tokens = join(folder, 'web-tokens');
const holder = {name: 'joe', role: 'admin', sum: sumOf('one')} as const;
writeFileSync(tokens, tokensText([holder]), {mode: 0o600});
afterAll(() => rmSync(folder, {recursive: true}));

test.each([
  ['takeover', {}, 428],
  ['takeover', {confirm: true}, 409],
  ['switch', {}, 409],
])('%s with %j that is not safe gets %i', async (verb, body, status) => {
  const run = async () => ({exit: exitCodes.unsafe, stdout: '{}', stderr: ''});
  const answerer = new Answerer({run, conf: folder});
  const order = {scope: 'services', name: 'web', verb, body} as const;
  const answer = await answerer.answer({kind: 'order', token: 'one', from: '127.0.0.1', order});
  expect(answer.status).toBe(status);
});

test.each([
  ['node2 is silent for 3 s', 409],
  ['the stop has failed', 500],
])('exit code 1 with "%s" gets %i', async (said, status) => {
  const run = async (line: readonly string[]) => {
    const text = line.includes('--dry-run') ? 'refused: node2 is silent for 4 s' : said;
    return {exit: 1, stdout: JSON.stringify({steps: [{exit: 1, text}]}), stderr: ''};
  };
  const answerer = new Answerer({run, conf: folder});
  const order = {scope: 'services', name: 'web', verb: 'switch', body: {}} as const;
  const answer = await answerer.answer({kind: 'order', token: 'one', from: '127.0.0.1', order});
  expect(answer.status).toBe(status);
});
