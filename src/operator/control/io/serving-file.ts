/**
 * The file `serving` in the run directory, which the daemon writes for its HTTP port. Its first
 * line is a checksum and JSON. It is overwritten in place, because the HTTP process can open it
 * only while it is still root. Neighbouring releases read each other's file during an upgrade.
 *
 * Callers use the times of `performance.now()`. The file has the machine's monotonic time.
 */

import {closeSync, constants, fstatSync, openSync, readSync, writeFileSync} from 'node:fs';
import {readFile, truncate, writeFile} from 'node:fs/promises';
import {crc32} from 'node:zlib';
import {number, parseJson, object, readOrNull} from '../../../base/common/fields.ts';
import {grantName, servingPath, withGrant, type ServingList} from '../../../base/common/serving.ts';

type Stored = ServingList & {readonly bootId: string};

const nothing: ServingList = {services: [], closeMs: -Infinity};
const offsetMs = Number(process.hrtime.bigint() / 1_000n) / 1_000 - performance.now();
/** A reader uses what it has read for this many ms. */
const againMs = 20;

/**
 * If this fails, the file is emptied, so that it does not name a service that has stopped.
 * `isAtOnce` saves three calls in another thread, where no disk can make the write wait.
 */
export async function writeServing(
  run: string,
  bootId: string,
  list: ServingList,
  isAtOnce = false,
): Promise<void> {
  const text = JSON.stringify({...shifted(list, offsetMs), bootId} satisfies Stored);
  const flag = constants.O_WRONLY | constants.O_CREAT;
  try {
    const line = `${crc32(text)} ${text}\n`;
    if (!isAtOnce) return await writeFile(servingPath(run), line, {flag, mode: 0o600});
    const file = openSync(servingPath(run), flag, 0o600);
    try {
      writeFileSync(file, line);
    } finally {
      closeSync(file);
    }
  } catch (error) {
    await truncate(servingPath(run)).catch(() => undefined);
    throw error;
  }
}

/** Returns what the previous daemon has left, unless the machine has booted since. */
export async function leftServing(run: string, bootId: string): Promise<ServingList> {
  const stored = storedIn(await readFile(servingPath(run), 'utf8').catch(() => ''));
  const grant = await readFile(`${run}/${grantName}`, 'utf8').catch(() => '');
  return stored?.bootId === bootId ? shifted(granted(stored, grant), -offsetMs) : nothing;
}

/** Opens the file for the life of this process. Returns a function that reads it. */
export function followServing(run: string): () => ServingList {
  const open = (path: string) => openSync(path, constants.O_RDONLY | constants.O_CREAT, 0o600);
  const [file, grantFile] = [open(servingPath(run)), open(`${run}/${grantName}`)];
  let list = nothing;
  let readMs = -Infinity;
  return () => {
    if (performance.now() - readMs < againMs) return list;
    readMs = performance.now();
    const {size, nlink} = fstatSync(file);
    if (size === 0 || nlink === 0) return (list = nothing);
    const stored = storedIn(textOf(file, size));
    // The checksum is wrong while the daemon writes.
    if (stored !== null) list = shifted(granted(stored, textOf(grantFile, 256)), -offsetMs);
    return list;
  };
}

function textOf(file: number, size: number): string {
  const bytes = Buffer.alloc(size);
  return bytes.toString('utf8', 0, readSync(file, bytes, 0, size, 0));
}

const grantField = object({askedMs: number, atMs: number, untilMs: number});

function granted(list: ServingList, text: string): ServingList {
  const grant = readOrNull(grantField, parseJson(text));
  return grant === null ? list : withGrant(list, grant);
}

function storedIn(content: string): Stored | null {
  const [, sum, text] = /^(\d+) (\{.*\})\n/.exec(content) ?? [];
  return text !== undefined && crc32(text) === Number(sum) ? (JSON.parse(text) as Stored) : null;
}

function shifted({services, closeMs}: ServingList, byMs: number): ServingList {
  return {
    services: services.map((one) => ({
      ...one,
      untilMs: Math.floor(one.untilMs + byMs),
      ...(one.shortMs !== undefined && {shortMs: one.shortMs + byMs}),
    })),
    closeMs: Math.floor(closeMs + byMs),
  };
}
