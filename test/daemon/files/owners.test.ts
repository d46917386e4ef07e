/** Owners go to another directory by name, as `ha sync` and `ha join` carry them. */

import {execSync} from 'node:child_process';
import {existsSync, mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {stageFiles} from '../../../src/cli/first-steps/guest-files.ts';
import {parseBundle} from '../../../src/config/edit/bundle.ts';
import {readBundle} from '../../../src/config/io/service-bundle.ts';
import {installBundle} from '../../../src/daemon/files/install.ts';
import {withOwners} from '../../../src/daemon/files/owners.ts';

let base: string;
const sh = (line: string): string => execSync(line, {cwd: base, encoding: 'utf8'}).trim();
const shown = (): string => sh("cd to; stat -c '%U:%G %a' web.d web.d/key").replace('\n', ', ');

beforeEach(() => {
  base = mkdtempSync(join(tmpdir(), 'ha-owners-'));
  sh('umask 22; mkdir -p to from/web.d; cd from; touch web.conf web.d/key; chmod 640 web.d/key');
});
afterEach(() => rmSync(base, {recursive: true}));

async function copy(rename = (owner: string) => owner): ReturnType<typeof installBundle> {
  const read = await readBundle(join(base, 'from'), 'web');
  const named = await withOwners(join(base, 'from'), read.ok ? read.value!.entries : []);
  const entries = named.map((one) => ({...one, ...(one.owner && {owner: rename(one.owner)})}));
  const sent = parseBundle({service: 'web', entries}, 'web');
  if (!sent.ok) throw new Error(sent.error.message);
  return installBundle(join(base, 'to'), sent.value);
}

describe.runIf(process.geteuid?.() === 0)('the owner of a file', () => {
  test('arrives without the setuid bit, and can be taken back', async () => {
    await (await copy()).keep();
    sh('chgrp daemon from/web.d; chown daemon:daemon from/web.d/key; chmod 4750 from/web.d/key');
    const installed = await copy();
    expect(shown()).toBe('root:daemon 755, daemon:daemon 750');
    await installed.undo();
    expect(shown()).toBe('root:root 755, root:root 640');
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

  test('reaches a machine that joins', async () => {
    const folder = {name: 'web.d', mode: 0o750, base64: '', type: 'folder'} as const;
    const more = [folder, {name: 'web.d/key', mode: 0o640, base64: ''}];
    const owned = more.map((one) => ({...one, owner: 'root:daemon'}));
    await (await stageFiles(join(base, 'to'), [], owned)).place();
    expect(shown()).toBe('root:daemon 750, root:daemon 640');
  });
});
