/** What `zfs allow` says, and what an account that takes copies lacks by it. */

import {expect, test} from 'vitest';
import {copyRights, readGrants, rightsFault} from '../../src/drivers/copy/zfs/rules/rights.ts';
import {naming} from '../naming.ts';

const all = copyRights.join(',');
const head = (dataset: string): string => `---- Permissions on ${dataset} `.padEnd(70, '-');
const listed = (...lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

test.each([
  ['all, on the copy itself', ['Local+Descendent permissions:', `\tuser ha-copy ${all}`], null],
  [
    'those of others alone',
    ['Local+Descendent permissions:', `\tuser me ${all}`, `\tgroup ha-copy ${all}`],
    `the account lacks these ZFS permissions: ${all}`,
  ],
  [
    'none on its snapshots',
    [
      'Permission sets:',
      `\t@all ${all}`,
      'Local permissions:',
      `\tuser ha-copy ${all}`,
      'Descendent permissions:',
      '\tuser ha-copy destroy,mount',
    ],
    'the account lacks these ZFS permissions: ' +
      'create,hold,readonly,receive,release,rollback,userprop',
  ],
])('an account with %s', (_title, lines, fault) => {
  const grants = readGrants(listed(head('dr/the web'), ...lines), 'ha-copy');
  expect(rightsFault(grants, {dataset: 'dr/the web', exists: true})).toBe(fault);
});

test('before the first copy it needs some on what the copy will lie in', () => {
  const below = [head('dr'), 'Descendent permissions:', `\tuser ha-copy ${all}`];
  const fault = (...more: readonly string[]): string | null =>
    rightsFault(readGrants(listed(...below, ...more), 'ha-copy'), {dataset: 'dr/a', exists: false});
  expect(fault()).toEqual(naming('create,mount,receive'));
  expect(fault('Local permissions:', '\tuser ha-copy create,mount,receive')).toBeNull();
});
