/**
 * The type that docs/internals/development.md shows is put into a copy of the source, and used
 * there.
 */

import {execFileSync} from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import {tmpdir} from 'node:os';
import {dirname, join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {projectRoot} from '../tidy/files.ts';

const page = readFileSync(join(projectRoot, 'docs/internals/development.md'), 'utf8');
const example = /## Add a resource type.*?```ts\n(.*?)```/s.exec(page)![1]!;

const use = `
const {readlink} = await import('node:fs/promises');
const {accept, parse, twoLinks} = await import('./test/config/support.ts');
const {loadDrivers} = await import('./src/drivers/load.ts');
const {createRegistry} = await import('./src/drivers/registry.ts');
const texts = (...lines) => ({
  'cluster.conf': twoLinks,
  'web.conf': ['[DEFAULT]', 'nodes = node1 node2', '[fs#1]', 'type = link', ...lines].join('\\n'),
});
const read = (...lines) => accept(texts('target = /dev/null', ...lines)).services[0];
const service = read('name = now', 'folder = ' + process.cwd());
const [link] = service.resources;
await loadDrivers([link]);
const driver = createRegistry({node: 'node1'}).driverFor(link);
const {signal} = new AbortController();
const context = {service, epoch: 1, deadlineMs: 60000, signal, log() {}};
const steps = [];
for (const action of ['ready', 'probe', 'start', 'probe', 'start', 'stop', 'probe']) {
  const {word, state, kind} = await driver[action](link, context);
  steps.push([action, word ?? state ?? kind, await readlink('now').catch(() => null)]);
}
console.log(JSON.stringify({
  steps,
  blind: (await driver.probe({...link, folder: link.folder + '/none'}, context)).state,
  folder: read('name = now').resources[0].folder,
  agrees: ['now', 'other'].map((name) => read('name = ' + name).digest === service.digest),
  errors: parse(texts()).findings.filter((one) => one.severity === 'error').map((one) => one.code),
}));
`;

function sourceWithExample(): string {
  const root = mkdtempSync(join(tmpdir(), 'ha-new-type-'));
  onTestFinished(() => rmSync(root, {recursive: true}));
  for (const part of ['src', 'package.json', 'test/config/support.ts']) {
    cpSync(join(projectRoot, part), join(root, part), {recursive: true});
  }
  symlinkSync(join(projectRoot, 'node_modules'), join(root, 'node_modules'));
  for (const part of example.split(/^\/\/ (?=src\/)/m).slice(1)) {
    const [name = '', ...lines] = part.trim().split('\n');
    const path = join(root, name);
    if (existsSync(path)) {
      const list = readFileSync(path, 'utf8');
      const [row, ...imports] = lines.toReversed();
      const opening = /^(?:export )?const (?:resourceTypes =|files =|rows:) .*/m;
      writeFileSync(path, list.replace(opening, [...imports, '$&', row].join('\n')));
    } else {
      mkdirSync(dirname(path), {recursive: true});
      writeFileSync(path, lines.join('\n'), {flag: 'wx'});
    }
  }
  return root;
}

test('a new folder and a row in each list make a type that is read, started and stopped', () => {
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', use], {
    cwd: sourceWithExample(),
    encoding: 'utf8',
    timeout: 100_000,
  });
  expect(JSON.parse(printed)).toEqual({
    steps: [
      ['ready', 'ready', null],
      ['probe', 'down', null],
      ['start', 'done', '/dev/null'],
      ['probe', 'up', '/dev/null'],
      ['start', 'failed', '/dev/null'],
      ['stop', 'done', null],
      ['probe', 'down', null],
    ],
    blind: 'unknown',
    folder: '/srv',
    agrees: [true, false],
    errors: ['HA_CONF_MISSING_KEY', 'HA_CONF_MISSING_KEY'],
  });
}, 120_000);

test('the example fits on one screen', () => {
  expect(example.split('\n').length).toBeLessThanOrEqual(50);
});
