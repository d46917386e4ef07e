/** Owners go to another directory by name, as `ha join` carries them. */

import {execSync} from 'node:child_process';
import {existsSync, mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {stageFiles} from '../../../src/cli/first-steps/guest-files.ts';
import {readBundle} from '../../../src/config/io/service-bundle.ts';
import {ownersOf} from '../../../src/daemon/files/owners.ts';

let base: string;
const sh = (line: string): string => execSync(line, {cwd: base, encoding: 'utf8'}).trim();
const shown = (): string => sh("cd to; stat -c '%U:%G %a' web.d web.d/key").replace('\n', ', ');

beforeEach(() => {
  base = mkdtempSync(join(tmpdir(), 'ha-owners-'));
  sh('umask 22; mkdir -p to from/web.d; cd from; touch web.conf web.d/key; chmod 640 web.d/key');
});
afterEach(() => rmSync(base, {recursive: true}));

async function copy(rename = (owner: string) => owner): Promise<void> {
  const read = await readBundle(join(base, 'from'), 'web');
  const entries = read.ok ? read.value!.entries : [];
  const paths = entries.map(({path}) => path);
  const owners = await ownersOf(paths, (path) => join(base, 'from', path));
  const sent = entries.map(({path, kind, mode, content}) => ({
    name: path,
    mode,
    base64: content,
    ...(kind !== 'file' && {type: kind}),
    ...(owners.has(path) && {owner: rename(owners.get(path)!)}),
  }));
  await (await stageFiles(join(base, 'to'), [], sent)).place();
}

describe.runIf(process.geteuid?.() === 0)('the owner of a file', () => {
  test('arrives by its name', async () => {
    sh('chgrp daemon from/web.d; chown daemon:daemon from/web.d/key; chmod 750 from/web.d/key');
    await copy();
    expect(shown()).toBe('root:daemon 755, daemon:daemon 750');
  });

  test('must be known here, unless everybody may read the file', async () => {
    sh('chgrp daemon from/web.d/key');
    await expect(copy(() => 'root:no-such-group')).rejects.toThrow(/web.d\/key.*no-such-group/);
    expect(existsSync(join(base, 'to/web.conf'))).toBe(false);
    sh('chmod 644 from/web.d/key');
    await copy(() => 'root:no-such-group');
    expect(shown()).toBe('root:root 755, root:root 644');
  });

  test('gets no folder that has folders in it', async () => {
    sh('mkdir from/web.d/more; chown daemon from/web.d');
    await expect(copy()).rejects.toThrow(/chown root .*web\.d/);
  });
});
