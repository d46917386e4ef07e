/**
 * The tables of an array, with commas or for people. The samples and columns that are named here
 * are in OpenSVC 2.1. No source was found for the layout without commas.
 */

import {roleOf, type ArrayState, type Group, type State} from './state.ts';

export interface Form {
  readonly commas: boolean;
  readonly headings: boolean;
}

/** In the zone of the array, which is CET all year. */
function timeText(ms: number | null): string {
  if (ms === null) return 'NA';
  const text = new Date(ms + 3_600_000).toISOString();
  return `${text.slice(0, 10)} ${text.slice(11, 19)} CET`;
}

function optionsOf({options, volumes}: Group): string {
  const [first] = volumes;
  const last = first === undefined || first.lastSyncMs === null ? [] : [first.lastSyncMs];
  return [...last.map((ms) => `Last-Sync ${timeText(ms)} `), ...options].join(', ');
}

/** Follows the sample in `showrcopy` of `opensvc/drivers/array/hp3par.py`. */
export function groupTable(
  state: State,
  array: ArrayState,
  {
    form,
    name,
    nowMs,
  }: {
    readonly form: Form;
    readonly name: string | undefined;
    readonly nowMs: number;
  },
): string {
  const names = Object.keys(array.groups).filter((one) => name === undefined || one === name);
  const lines = names.flatMap((one) => [...groupLines(state, array, {form, name: one, nowMs}), '']);
  if (form.commas) {
    const heading = form.headings ? ['Name,Target,Status,Role,Mode,Options'] : [];
    return `${[...heading, ...lines].join('\n')}\n`;
  }
  const top = ['Remote Copy System Information', 'Status: Started, Normal', ''];
  const heading = ['Group Information', '', 'Name   Target   Status   Role   Mode   Options'];
  return `${[...top, ...heading, ...lines].join('\n')}\n`;
}

function groupLines(
  state: State,
  array: ArrayState,
  {form, name, nowMs}: {readonly form: Form; readonly name: string; readonly nowMs: number},
): readonly string[] {
  const group = array.groups[name]!;
  const {target, status, mode} = group;
  const fields = [name, target, status, roleOf(group), mode];
  const other = state.arrays[target]?.groups[group.other]?.volumes ?? [];
  const rows = group.volumes.map((one, at) => {
    const remote = other[at];
    const ids = [one.name, one.id, remote?.name ?? one.name, remote?.id ?? 0];
    return [...ids, statusOf(group, one.status, nowMs), timeText(one.lastSyncMs)].map(String);
  });
  if (form.commas) {
    const head = `${fields.join(',')},"${optionsOf(group)}"`;
    const own = [head, ...rows.map((row) => ` ,${row.join(',')}`)];
    return group.second === null ? own : [...secondLines(name, group), '', ...own];
  }
  const heading = '  LocalVV   ID   RemoteVV   ID   SyncStatus   LastSyncTime';
  const human = rows.map((row) => `  ${row.join('   ')}`);
  return [`${fields.join('   ')}   ${optionsOf(group)}`, heading, ...human];
}

/** A running copy says how far it is. test/conformance/arrays.test.ts has the source. */
function statusOf({syncSinceMs, syncedAtMs}: Group, status: string, nowMs: number): string {
  if (status !== 'Syncing' || syncSinceMs === null || syncedAtMs === null) return status;
  const share = (nowMs - syncSinceMs) / Math.max(1, syncedAtMs - syncSinceMs);
  return `Syncing (${Math.floor(Math.min(0.99, share) * 100)}%)`;
}

/** `Backup` is in HP's CIM API reference (QL226-96591), under Synchronous Long Distance. */
function secondLines(name: string, group: Group): readonly string[] {
  const {target, status, mode} = group.second!;
  const copied = status === 'Backup' ? 'NotSynced' : 'Synced';
  const rows = group.volumes.map((one) => ` ,${one.name},${one.id},${one.name},1,${copied},NA`);
  return [`${name},${target},${status},${roleOf(group)},${mode},"Period 1h"`, ...rows];
}

function table(
  heading: readonly string[],
  rows: readonly (readonly string[])[],
  form: Form,
): string {
  const all = form.headings || !form.commas ? [heading, ...rows] : rows;
  return all.map((row) => `${row.join(form.commas ? ',' : '  ')}\n`).join('');
}

/**
 * Follows the sample in `showrcopy_links` of `opensvc/drivers/resource/sync/hp3par/__init__.py`.
 */
export function linkTable(state: State, array: ArrayState, form: Form): string {
  const targets = [...new Set(Object.values(array.groups).map(({target}) => target))];
  const word = state.links === 'up' ? 'Up' : 'Down';
  const rows = targets.flatMap((target) => [
    [target, '0:2:4', '20240002AC00992B', word, ''],
    [target, '1:2:3', '21230002AC00992B', word, ''],
  ]);
  const inbound = [['receive', '0:2:4', '20240002AC00992B', 'Up', '']];
  return table(['Target', 'Node', 'Address', 'Status', 'Options'], [...rows, ...inbound], form);
}

/** The columns of `get_showsys` in `opensvc/drivers/array/hp3par.py`. */
export function systemTable(name: string, array: ArrayState, form: Form): string {
  const heading = ['ID', 'Name', 'Model', 'Serial', 'Nodes', 'Master'];
  const rest = ['TotalCap', 'AllocCap', 'FreeCap', 'FailedCap'];
  const row = ['1', name, array.model, array.serial, '2', '0', '1000', '400', '600', '0'];
  return table([...heading, ...rest], [row], form);
}

/** No source was found for these columns. */
export function userTable(array: ArrayState, form: Form): string {
  const rows = Object.entries(array.users).map(([user, role]) => [user, 'all', role, 'N']);
  return table(['Username', 'Domain', 'Role', 'Default'], rows, form);
}
