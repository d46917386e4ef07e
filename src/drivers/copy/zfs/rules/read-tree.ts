/**
 * Parses what ZFS reports about a dataset and its descendants. The input is either from `zfs list`
 * (OpenZFS, one row per dataset) or from `zfs get` (older ZFS, one row per property). It is parsed
 * in chunks, because parsing ten thousand snapshots at once would block the event loop.
 */

import {err, ok, type Result} from '../../../../base/common/result.ts';
import {markProperty} from '../../../disk/zpool/rules/copy-mark.ts';
import type {Dataset, Point, Tree} from './types.ts';

const columns = [
  'type',
  'guid',
  'createtxg',
  'creation',
  'userrefs',
  'readonly',
  markProperty,
] as const;
const modernColumns = ['receive_resume_token', 'encryption', 'clones'] as const;
type Column = (typeof columns)[number] | (typeof modernColumns)[number];

const all: readonly Column[] = [...columns, ...modernColumns];
const at = Object.fromEntries(all.map((name, index) => [name, index])) as Record<Column, number>;

export interface TreeQuestion {
  readonly dataset: string;
  readonly recursive: boolean;
  /**
   * True to use options that only OpenZFS has. An older `zfs` rejects them with exit code 2, and
   * the caller then retries with `false`.
   */
  readonly modern: boolean;
}

export function treeCommand({dataset, recursive, modern}: TreeQuestion): readonly string[] {
  const depth = recursive ? ['-r'] : ['-r', '-d', '1'];
  if (modern) {
    const types = 'filesystem,volume,snapshot,bookmark';
    return [
      'zfs',
      'list',
      '-H',
      '-p',
      ...depth,
      '-t',
      types,
      '-o',
      ['name', ...all].join(','),
      dataset,
    ];
  }
  const form = ['-H', '-p', '-o', 'name,property,value'];
  return ['zfs', 'get', ...depth, ...form, columns.join(','), dataset];
}

/**
 * The name of a dataset, snapshot or bookmark, followed by its property values in the order of the
 * list `all`.
 */
type Row = string[];

export interface TreeReader {
  take(text: string): void;
  /** Returns the parsed tree, or an error message if any line had an unexpected format. */
  end(): Result<Tree, string>;
}

export function treeReader(question: TreeQuestion): TreeReader {
  const rows: Row[] = [];
  let rest = '';
  let odd: string | null = null;
  const takeLine = (line: string): void => {
    const cells = line.split('\t');
    if (cells.length !== (question.modern ? all.length + 1 : 3)) odd ??= line;
    else if (question.modern) rows.push(cells);
    else {
      const [name = '', property = '', value = ''] = cells;
      // `zfs get` prints all properties of a dataset consecutively, so a new name starts a new row.
      if (rows.at(-1)?.[0] !== name) rows.push([name]);
      rows.at(-1)![1 + at[property as Column]] = value;
    }
  };
  return {
    take(text) {
      const lines = (rest + text).split('\n');
      rest = lines.pop()!;
      for (const line of lines) takeLine(line);
    },
    end() {
      if (rest !== '' || odd !== null) {
        return err(
          `the output of zfs for ${question.dataset} has a line that cannot be parsed: ` +
            JSON.stringify(odd ?? rest),
        );
      }
      return treeOf(rows, question);
    },
  };
}

function treeOf(rows: readonly Row[], question: TreeQuestion): Result<Tree, string> {
  const {dataset: root, recursive, modern} = question;
  const points = new Map<string, Point[]>();
  const datasets: Dataset[] = [];
  const pointsOf = (owner: string): Point[] => {
    const list = points.get(owner) ?? [];
    points.set(owner, list);
    return list;
  };
  for (const row of rows) {
    const [name = ''] = row;
    const mark = markIn(name);
    const owner = mark === -1 ? name : name.slice(0, mark);
    const isMeant = owner === root || (recursive && owner.startsWith(`${root}/`));
    if (!isMeant) continue;
    if (mark === -1) {
      datasets.push(datasetOf(row, {path: name.slice(root.length), points: pointsOf(name)}));
      continue;
    }
    const point = pointOf(row, mark);
    if (point === null) return err(`zfs: ${name} has no valid guid or creation time`);
    pointsOf(owner).push(point);
  }
  if (datasets.every(({path}) => path !== '')) return err(`zfs printed nothing about ${root}`);
  for (const list of points.values()) list.sort((one, other) => one.txg - other.txg);
  datasets.sort((one, other) => depthOf(one) - depthOf(other));
  return ok({modern, datasets});
}

const depthOf = ({path}: Dataset): number => path.split('/').length;

/**
 * Returns the index of the `@` or `#` in the name of a snapshot or bookmark. Returns -1 for a
 * dataset.
 */
const markIn = (name: string): number => {
  const mark = name.indexOf('@');
  return mark === -1 ? name.indexOf('#') : mark;
};

/** Returns a property's value from a row, or null if the property does not apply. */
function valueOf(row: Row, column: Column): string | null {
  const value = row[1 + at[column]] ?? '-';
  return value === '-' || value === '' ? null : value;
}

function datasetOf(row: Row, about: Pick<Dataset, 'path' | 'points'>): Dataset {
  return {
    ...about,
    isVolume: valueOf(row, 'type') === 'volume',
    readonly: valueOf(row, 'readonly') === 'on',
    encrypted: (valueOf(row, 'encryption') ?? 'off') !== 'off',
    copyOf: valueOf(row, markProperty),
    createdMs: Number(valueOf(row, 'creation')) * 1_000 || null,
    token: valueOf(row, 'receive_resume_token'),
  };
}

function pointOf(row: Row, mark: number): Point | null {
  const [name = ''] = row;
  const guid = valueOf(row, 'guid') ?? '';
  const [txg, createdS] = [Number(valueOf(row, 'createtxg')), Number(valueOf(row, 'creation'))];
  if (!/^\d+$/.test(guid) || !(txg > 0) || !(createdS > 0)) return null;
  return {
    kind: name[mark] === '#' ? 'bookmark' : 'snapshot',
    name: name.slice(mark + 1),
    guid,
    txg,
    createdMs: createdS * 1_000,
    holdCount: Number(valueOf(row, 'userrefs') ?? 0),
    clones: valueOf(row, 'clones'),
  };
}
