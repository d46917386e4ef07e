/**
 * Parses the output of `showrcopy groups`, in CSV (`-csvtable`) or in the default table format. A
 * group that replicates to two arrays appears twice, each time with its own volumes.
 * - An unreadable line makes the state of its group unknown, because it might report a stale
 *   volume. The other groups are not affected.
 * - If the output ends in the middle of a line, all of it is rejected.
 */

import {err, ok, type Result} from '../../../base/common/result.ts';
import {readArrayTime, type ArrayTime} from './array-time.ts';
import {parseCsvLine} from './csv.ts';
import {linesOf} from './output-lines.ts';
import {
  groupModes,
  groupRoles,
  groupStatuses,
  volumeStatuses,
  withoutProgress,
  wordOf,
  type CopyGroup,
  type CopyVolume,
} from './remote-copy.ts';

/** Maximum number of groups to read from one array. Real arrays have far fewer. */
export const groupsMax = 2_048;

type Read<Value> = Result<Value, string>;
type Draft = Omit<CopyGroup, 'volumes' | 'fault'> & {
  readonly volumes: CopyVolume[];
  fault: string | null;
};

/** The fields of one line of the table. The line describes a group, a volume or neither. */
type Row =
  | {readonly kind: 'group'; readonly fields: readonly string[]}
  | {readonly kind: 'volume'; readonly fields: readonly string[]}
  | {readonly kind: 'blank'}
  /**
   * A line that can not be parsed. `name` tells what is known about it:
   * - a name: the line describes the group of that name
   * - empty: it describes a group whose name is unreadable
   * - null: it describes a volume
   */
  | {readonly kind: 'odd'; readonly name: string | null; readonly why: string}
  | {readonly kind: 'heading'};

const humanHeading = /^\s*Name\s+Target\s+Status\s+Role\s+Mode\b/;

export function readGroups(text: string): Read<readonly CopyGroup[]> {
  const lines = linesOf(text);
  if (!lines.ok) return lines;
  const heading = lines.value.findIndex((line) => line.includes('Role') && humanHeading.test(line));
  const isHuman = heading !== -1;
  const rows: Row[] = [];
  for (const [index, line] of lines.value.entries()) {
    if (index <= heading) continue;
    rows.push((isHuman ? humanRow(line) : csvRow(line)) ?? oddRow(line, index + 1));
  }
  return gather(rows);
}

function oddRow(line: string, number: number): Row {
  const [, name = ''] = /^([^\s,":]+)(?:,|\s+\S)/.exec(line) ?? [];
  const why = `line ${number} of the array's output is neither a group nor a volume`;
  return {kind: 'odd', name: /^\s/.test(line) ? null : name, why};
}

function csvRow(line: string): Row | null {
  if (line.trim() === '') return {kind: 'blank'};
  const fields = parseCsvLine(line)?.map((field) => field.trim()) ?? null;
  if (fields === null) return null;
  if (fields[0] === 'Name' || fields[1] === 'LocalVV') return {kind: 'heading'};
  // A line that describes a volume begins with an empty column.
  return fields[0] === ''
    ? rowOf('volume', fields.slice(1), {least: 5, most: 6})
    : rowOf('group', withOptions(fields), {least: 5, most: 6});
}

/**
 * Rejoins a group's options into the sixth and last field. The options are a comma-separated list,
 * so the CSV parser splits them if the array prints them without quotes.
 */
function withOptions(fields: readonly string[]): readonly string[] {
  return fields.length <= 6 ? fields : [...fields.slice(0, 5), fields.slice(5).join(',')];
}

function humanRow(line: string): Row | null {
  if (line.trim() === '') return {kind: 'blank'};
  const words = line
    .trim()
    .replaceAll(/\s+/g, ' ')
    .replace(/ (?=\(\d[\d.]*%\))/, '')
    .split(' ');
  if (/^\s*LocalVV\s/.test(line) || humanHeading.test(line)) return {kind: 'heading'};
  const fields = [...words.slice(0, 5), words.slice(5).join(' ')];
  const kind = /^\s/.test(line) ? 'volume' : 'group';
  return words.length < 5 ? null : rowOf(kind, fields, {least: 5, most: 6});
}

function rowOf(
  kind: 'group' | 'volume',
  fields: readonly string[],
  size: {readonly least: number; readonly most: number},
): Row | null {
  const isWhole = fields.length >= size.least && fields.length <= size.most;
  return isWhole && fields.slice(0, 5).map(withoutProgress).every(isName) ? {kind, fields} : null;
}

function isName(field: string): boolean {
  return field !== '' && !/[\s"]/.test(field);
}

function gather(rows: readonly Row[]): Read<readonly CopyGroup[]> {
  const groups: Draft[] = [];
  const known = new Map<string, Draft>();
  const timeOf = remembered();
  let open: Draft | null = null;
  const begin = (fields: readonly string[], fault: string | null): Draft => {
    const group: Draft = {...groupOf(fields, timeOf), fault};
    const twin = known.get(`${group.name}\n${group.target}`);
    if (twin !== undefined) twin.fault = group.fault = `${group.name} is listed twice`;
    known.set(`${group.name}\n${group.target}`, group);
    groups.push(group);
    return group;
  };
  for (const row of rows) {
    if (row.kind === 'heading') continue;
    if (row.kind === 'blank') open = null;
    else if (row.kind === 'group') open = begin(row.fields, null);
    else if (row.kind === 'odd' && row.name !== null) open = begin([row.name], row.why);
    else if (row.kind === 'volume' && open !== null)
      open.volumes.push(volumeOf(row.fields, timeOf));
    else {
      const why =
        row.kind === 'odd' ? row.why : `volume ${row.fields[0]} is listed without a group`;
      const own: Draft | undefined = open ?? groups.at(-1);
      if (own !== undefined) own.fault ??= why;
      // This line is not under any group's header line, so a header may be missing from the output.
      // The missing header could be that of the group that a caller looks for. Add a placeholder
      // group without a name, so that the caller gets "unreadable" instead of "no such group".
      if (open === null) begin([], why);
    }
    if (groups.length > groupsMax) return err(`the array lists more than ${groupsMax} groups`);
  }
  if (groups.some(({fault}) => fault === null)) return ok(groups);
  return err(groups[0]?.fault ?? 'the array lists no group');
}

type TimeReader = (text: string) => ArrayTime;

/** Caches parsed times, because many volumes and groups have the same time. */
function remembered(): TimeReader {
  const known = new Map<string, ArrayTime>();
  return (text) => {
    const old = known.get(text);
    if (old !== undefined) return old;
    const time = readArrayTime(text);
    known.set(text, time);
    return time;
  };
}

function groupOf(fields: readonly string[], timeOf: TimeReader): Draft {
  const [name = '', target = '', status = '', role = '', mode = '', text = ''] = fields;
  const options = text
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '' && one !== '-');
  const lastSync = options.find((one) => one.startsWith('Last-Sync '))?.slice('Last-Sync '.length);
  return {
    name,
    target,
    status: wordOf(groupStatuses, status),
    role: wordOf(groupRoles, role),
    mode: wordOf(groupModes, mode),
    options,
    lastSync: timeOf(lastSync ?? ''),
    volumes: [],
    fault: null,
  };
}

function volumeOf(fields: readonly string[], timeOf: TimeReader): CopyVolume {
  const [local = '', localId = '', remote = '', remoteId = '', status = '', time = ''] = fields;
  return {
    local,
    localId,
    remote,
    remoteId,
    status: wordOf(volumeStatuses, status),
    lastSync: timeOf(time),
  };
}
