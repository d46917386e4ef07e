/** Rows of `zfs list` and `zfs get`: both say the same, and a line that is none of them ends it. */

import {describe, expect, test} from 'vitest';
import {
  treeCommand,
  treeReader,
  type TreeQuestion,
} from '../../src/drivers/copy/zfs/rules/read-tree.ts';

const question = {dataset: 'tank/a', recursive: true};
const names = ['type', 'guid', 'createtxg', 'creation', 'userrefs', 'readonly', 'ha:copy'];

/** Name, then the values of `names`, token, encryption and clones. */
const pool: readonly (readonly string[])[] = [
  ['tank/a/b c', 'volume', '3', '4', '5', '-', 'on', 'web/sync#1', '-', '-', '-'],
  ['tank/a', 'filesystem', '1', '2', '5', '-', 'off', '-', '-', '-', '-'],
  ['tank/a@late', 'snapshot', '18446744073709551615', '20', '6', '0', '-', '-', '-', '-', ''],
  ['tank/a@early one', 'snapshot', '7', '9', '5', '2', '-', '-', '-', '-', 'tank/x'],
  ['tank/ab', 'filesystem', '8', '3', '5', '-', 'off', '-', '-', '-', '-'],
];

const asList = pool.map((row) => `${row.join('\t')}\n`).join('');
const asGet = pool
  .flatMap(([name, ...values]) => names.map((key, at) => `${name}\t${key}\t${values[at]}\n`))
  .join('');

function read(text: string, about: TreeQuestion, pieceChars = 1_000) {
  const reader = treeReader(about);
  for (let from = 0; from < text.length; from += pieceChars) {
    reader.take(text.slice(from, from + pieceChars));
  }
  return reader.end();
}

describe('what zfs says of a dataset', () => {
  test.each([
    ['list', asList, true],
    ['get', asGet, false],
  ])('by zfs %s is read with what lies below, in the order of making', (verb, text, modern) => {
    expect(treeCommand({...question, modern}).slice(0, 2)).toEqual(['zfs', verb]);
    const tree = read(text, {...question, modern}, 7);
    expect(tree).toMatchObject({
      ok: true,
      value: {
        modern,
        datasets: [
          {
            path: '',
            points: [
              {name: 'early one', kind: 'snapshot', createdMs: 5_000, holdCount: 2},
              {name: 'late', guid: '18446744073709551615', holdCount: 0},
            ],
          },
          {
            path: '/b c',
            copyOf: 'web/sync#1',
            isVolume: true,
            readonly: true,
            encrypted: false,
            token: null,
          },
        ],
      },
    });
  });

  test('has bookmarks, broken transfers and encryption where ZFS knows of them', () => {
    const rows = [
      ['tank/a', 'filesystem', '1', '2', '5', '-', 'off', '-', '1-ab', 'aes-256-gcm', '-'],
      ['tank/a#mark', 'bookmark', '7', '9', '5', '-', '-', '-', '-', '-', '-'],
    ];
    const text = rows.map((row) => `${row.join('\t')}\n`).join('');
    expect(read(text, {...question, modern: true})).toMatchObject({
      value: {datasets: [{token: '1-ab', encrypted: true, points: [{kind: 'bookmark'}]}]},
    });
  });

  test.each([
    ['tank/a\ttype\n', 'for tank/a has a line that cannot be parsed: "tank/a'],
    ['[... 12 bytes cut ...]\n', 'for tank/a has a line that cannot be parsed'],
    ['tank/a\ttype\tfilesystem', 'for tank/a has a line that cannot be parsed'],
    ['tank/b\ttype\tfilesystem\n', 'zfs printed nothing about tank/a'],
    [
      'tank/a\ttype\tfilesystem\ntank/a@x\tguid\t-\n',
      'tank/a@x has no valid guid or creation time',
    ],
  ])('is no answer where it is %j', (said, why) => {
    const error = expect.stringContaining(why) as string;
    expect(read(said, {...question, modern: false})).toMatchObject({ok: false, error});
  });
});
