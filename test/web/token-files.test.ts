/** Merging the tokens and revocations of other nodes into this node's files. */

import {mkdtemp, readFile, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {expect, onTestFinished, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {mergeTokens} from '../../src/operator/web/io/token-files.ts';

test('a token that arrives after its revocation is not stored, but a newer one is', async () => {
  const conf = await mkdtemp(`${tmpdir()}/ha-tokens-`);
  onTestFinished(() => rm(conf, {recursive: true}));
  const atMs = Date.UTC(2026, 0);
  await mergeTokens(conf, {revoked: [{name: 'ops', atMs, by: nodeName('node1')}]});
  const late = {name: 'ops', role: 'admin', sum: 'a'.repeat(64), createdMs: atMs - 1_000} as const;
  const newer = {...late, sum: 'b'.repeat(64), createdMs: atMs + 1_000};
  await mergeTokens(conf, {grants: [late, newer]});
  const stored = await readFile(`${conf}/web-tokens`, 'utf8');
  expect(stored).toContain(newer.sum);
  expect(stored).not.toContain(late.sum);
});
