/** Parses `showsys` and `showuser`: the array's identity, and the login account's role. */

import {err, ok, type Result} from '../../../base/common/result.ts';
import {parseCsvLine} from './csv.ts';
import {linesOf} from './output-lines.ts';

export interface ArraySystem {
  readonly name: string;
  readonly model: string;
  readonly serial: string;
}

const systemColumns = 10;

export function readSystem(text: string): Result<ArraySystem, string> {
  const rows = rowsOf(text);
  if (!rows.ok) return rows;
  const row = rows.value.find((fields) => fields.length >= systemColumns && fields[0] !== 'ID');
  if (row === undefined)
    return err("the output of showsys has no row with the array's name and model");
  const [, name = '', model = '', serial = ''] = row;
  return ok({name, model, serial});
}

export function readUserRole(text: string, username: string): Result<string, string> {
  const rows = rowsOf(text);
  if (!rows.ok) return rows;
  const row = rows.value.find((fields) => fields.length >= 3 && fields[0] === username);
  return row === undefined
    ? err(`the output of "showuser" on the array does not list the account ${username}`)
    : ok(row[2]!);
}

function rowsOf(text: string): Result<readonly (readonly string[])[], string> {
  const lines = linesOf(text);
  if (!lines.ok) return lines;
  return ok(lines.value.map((line) => (parseCsvLine(line) ?? []).map((field) => field.trim())));
}
