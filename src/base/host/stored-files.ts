/** Reads the values of environment variables from files. Error messages never contain a value. */

import {readdir} from 'node:fs/promises';
import {limits} from '../common/limit-table.ts';
import {err, ok, type Result} from '../common/result.ts';
import {fitsPattern, isVariableName, nameFault, storedPath} from '../common/stored-values.ts';
import {variableOf, type StoredValue} from '../common/stored-values.ts';
import {readValue} from './secret-file.ts';

export type Variable = readonly [name: string, value: string];

export interface StoredFault {
  /** `forbidden`: this user may not read the file. */
  readonly kind: 'missing' | 'forbidden' | 'unfit';
  readonly text: string;
}

const bytesMax = limits.service.storedBytes.most;
const filesMax = limits.service.storedFiles.most;

/**
 * Reads the variables from their files. Never rejects. The caller needs a timeout, because a file
 * system may hang.
 */
export async function readStoredFiles(
  value: StoredValue,
): Promise<Result<readonly Variable[], StoredFault>> {
  const keys = value.name === null ? await keysOf(value) : ok([value.key]);
  if (!keys.ok) return keys;
  const variables: Variable[] = [];
  for (const key of keys.value) {
    const name = variableOf(value, key);
    const path = storedPath({...value, key});
    const refusal = nameFault(name, value.reader);
    if (refusal !== null) return err({kind: 'unfit', text: `${path}: ${refusal}`});
    const read = await readValue(path, {bytesMax, isSecret: value.store === 'secrets'});
    if (!read.ok) return err(faultOf(path, read.code, read.fault));
    // Refuse text that the program would not receive unchanged. An environment variable can not
    // contain NUL, and bytes that are not valid UTF-8 were replaced by U+FFFD when they were read.
    if (read.text.includes('\0') || read.text.includes('\uFFFD')) {
      return err({kind: 'unfit', text: `${path}: it is not valid UTF-8 text`});
    }
    variables.push([name, read.text]);
  }
  return ok(variables);
}

async function keysOf(value: StoredValue): Promise<Result<readonly string[], StoredFault>> {
  const path = storedPath(value);
  try {
    const keys = (await readdir(value.folder, {withFileTypes: true}))
      .filter((entry) => !entry.isDirectory())
      .map(({name}) => name)
      .filter((key) => isVariableName(variableOf(value, key)) && fitsPattern(key, value.key));
    if (keys.length === 0) return err(faultOf(path, 'ENOENT', ''));
    if (keys.length <= filesMax) return ok(keys.toSorted());
    return err({
      kind: 'unfit',
      text: `${path}: ${keys.length} files match, but the limit is ${filesMax}`,
    });
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    return err(faultOf(path, code, `${value.folder}: ${code ?? 'unreadable'}`));
  }
}

function faultOf(path: string, code: string | undefined, text: string): StoredFault {
  if (code === 'ENOENT') return {kind: 'missing', text: `${path}: there is no such file`};
  return {kind: code === 'EACCES' ? 'forbidden' : 'unfit', text};
}
