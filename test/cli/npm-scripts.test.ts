/** What the scripts of npm do on machines that are not like ours. */

import {spawnSync} from 'node:child_process';
import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {expect, test} from 'vitest';
import {naming} from '../naming.ts';

const pathOf = (script: string): string =>
  fileURLToPath(new URL(`../../scripts/${script}`, import.meta.url));

test('a machine without the tools for one kind of package still makes the others', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ha-npm-scripts-'));
  const options = {env: {PATH: folder}, encoding: 'utf8'} as const;
  const made = (...kinds: readonly string[]): string => {
    const line = [pathOf('package/main.mjs'), '--target', folder, ...kinds];
    return spawnSync(process.execPath, line, options).stderr;
  };
  try {
    const missing = made();
    expect(missing).toEqual(naming(/amd64 .* dpkg-deb\n/));
    expect(missing).toEqual(naming(/rpm .* rpmbuild\n/));
    expect(missing).toContain('no package can be made here');
    expect(made('rpm')).toMatchSnapshot();
  } finally {
    rmSync(folder, {recursive: true});
  }
});

test('with an older Node, the one that npm has installed for this processor is used', () => {
  const code = `
    Object.defineProperty(process, 'versions', {value: {node: '20.1.0'}});
    Object.defineProperty(process, 'arch', {value: process.argv[1]});
    const {newNode} = await import(process.argv[2]);
    console.log(newNode());`;
  const nodeFor = (processor: string): string => {
    const line = ['--input-type=module', '-e', code, processor, pathOf('lib/process.mjs')];
    return spawnSync(process.execPath, line, {encoding: 'utf8'}).stdout.trim();
  };
  for (const processor of ['x64', 'arm64']) {
    // npm installs only the one for this machine.
    expect(nodeFor(processor)).toMatch(new RegExp(`^null$|/node-linux-${processor}/bin/node$`));
  }
});

test('a SIGTERM ends the chore, also if the child takes it with exit code 0', () => {
  const child = `
    process.on('SIGTERM', () => process.exit(0));
    process.kill(process.ppid, 'SIGTERM');
    setTimeout(() => process.exit(1), 60_000);`;
  const code = `
    const {interrupted, run} = await import(process.argv[1]);
    const first = await run(['node', '-e', process.argv[2]]);
    console.log(first, interrupted(), await run(['node', '-p', '"goes on"']));`;
  const line = ['--input-type=module', '-e', code, pathOf('lib/process.mjs'), child];
  expect(spawnSync(process.execPath, line, {encoding: 'utf8'}).stdout).toBe('0 143 143\n');
});
