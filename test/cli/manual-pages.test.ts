/** The pages for man(1) that the packages install. */

import {execFileSync} from 'node:child_process';
import {readdirSync, readFileSync} from 'node:fs';
import {gunzipSync} from 'node:zlib';
import {expect, test} from 'vitest';
import {commands} from '../../src/cli/command-table/commands.ts';
import {inFolder} from '../limits/edge.ts';

const script = new URL('../../scripts/package/manual.mjs', import.meta.url).href;
const code = `
  const {writeManual} = await import(process.argv[1]);
  await writeManual(process.argv[2], {version: '1', documents: '/doc'});`;

test('there is a page for each command, the files and the concepts, with examples', async () => {
  const pages = await inFolder(async (folder) => {
    execFileSync(process.execPath, ['--input-type=module', '-e', code, script, folder]);
    const names = readdirSync(folder, {recursive: true, encoding: 'utf8'});
    return new Map(
      names
        .filter((name) => name.endsWith('.gz'))
        .map((name) => [name, gunzipSync(readFileSync(`${folder}/${name}`)).toString()]),
    );
  });
  const concepts = 'man7/ha-concepts.7.gz';
  const files = ['man5/ha.conf.5.gz', 'man5/ha-service.5.gz'];
  const withExamples = [
    'man1/ha.1.gz',
    ...commands.map(({name}) => `man1/ha-${name}.1.gz`),
    ...files,
  ];
  expect([...pages.keys()].toSorted()).toEqual([...withExamples, concepts].toSorted());
  for (const name of withExamples) {
    const sections = pages.get(name)!.match(/^\.SH .*/gm)!;
    expect(sections.slice(0, 2), name).toEqual(['.SH NAME', '.SH EXAMPLES']);
  }
  for (const [name, text] of pages) expect(text, name).not.toMatch(/\.svg|```|\]\(/);
  expect(pages.get(concepts)).toContain('.SH LEASE');
  // A link names its end, a type heads its section, and a command's own options come first.
  expect(pages.get(concepts)).toContain('(see safety.md)');
  expect(pages.get('man5/ha.conf.5.gz')).toContain('(see ha\\-service(5))');
  expect(pages.get('man5/ha-service.5.gz')).toMatch(/^\.SH app\.simple: /m);
  expect(pages.get('man1/ha-switch.1.gz')).toMatch(/^\.SH OPTIONS.*\\-to NODE.*\\-conf DIR/ms);
  expect(pages.get('man1/ha-apply.1.gz')).toContain('.SH DESCRIPTION');
});
