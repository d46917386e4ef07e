/** The commands of the manual paste on Debian 12 and 13 alike. */

import {expect, test} from 'vitest';
import {blocksOf, pages} from './pages.ts';

const lines = pages
  .filter(({path}) => path.startsWith('docs/'))
  .flatMap(({path, text}) =>
    blocksOf(text).flatMap((block) => block.split('\n').map((line) => `${path}: ${line}`)),
  );

/** The upgrade needs a newer version than either release has. */
const isNewVersion = (line: string, version: string): boolean =>
  line.startsWith('docs/postgresql.md') && version === '18';

function namesVersion(line: string): boolean {
  const found = line.matchAll(/(?:postgresql|pgsql)[/@-](\d+)|\b(\d+)[ /]main\b/g);
  return [...found].some(([, one, other]) => !isNewVersion(line, one ?? other ?? ''));
}

/** On Debian 13 that package brings every agent, with more than 600 other packages. */
const installsAllAgents = (line: string): boolean =>
  /apt install [^|]*\bfence-agents(?![\w-])/.test(line.split('||')[0]!);

test('no command names the version of PostgreSQL that only one release has', () => {
  const bound = ['rm -r /var/lib/postgresql/15', 'pg_ctlcluster 17 main start', 'rm 15/main/x'];
  expect([...lines, ...bound].filter(namesVersion)).toEqual(bound);
});

test('the package with all fence agents is only the second choice', () => {
  const first = 'apt install fence-agents ipmitool';
  expect([...lines, first].filter(installsAllAgents)).toEqual([first]);
});
