/**
 * Keeps a last-known-good copy of the configuration and the cluster key in the state directory. The
 * daemon falls back to this copy if the configuration files have errors at its next start.
 *
 * The copy holds the original text of the files, not the parsed result, so that a newer version of
 * the daemon can parse it by its own rules.
 */

import {readFile, stat, unlink, utimes} from 'node:fs/promises';
import {join} from 'node:path';
import {setImmediate} from 'node:timers/promises';
import {parseJson} from '../../base/common/fields.ts';
import type {ConfigFiles} from '../../config/config-files.ts';
import {parseKeyFile, renderKeyFile, type ClusterKey} from '../../base/host/key-file.ts';
import {sha256Text} from '../../journal/io/journal-directory.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {replaceFile} from '../../base/host/replace-file.ts';

export const acceptedFileName = 'accepted-files.json';

export interface AcceptedFiles {
  readonly cluster: string;
  readonly node: string;
  /** When a daemon first accepted this configuration, RFC 3339. */
  readonly acceptedAt: string;
  /** Maps each file name to the content of the file, as in `ConfigFiles`. */
  readonly texts: ReadonlyMap<string, string>;
  /** The `SERVICE.d` folders that could not be read when the configuration was accepted. */
  readonly lost: readonly string[];
  readonly keys: readonly ClusterKey[];
}

const format = 'understudy-accepted-files';
const version = 1;
/**
 * The maximum size of the stored file. It is enough for eight thousand services. The daemon never
 * writes a longer file.
 */
const bytesMax = 32 * 1_024 * 1_024;

/** Returns two lines: a header with the checksum, then the content. */
export function formatAccepted(accepted: AcceptedFiles): string {
  const {texts, keys, ...rest} = accepted;
  const body = {...rest, key: renderKeyFile(keys), texts: Object.fromEntries(texts)};
  const line = JSON.stringify(body);
  return `${JSON.stringify({format, version, checksum: sha256Text(line)})}\n${line}\n`;
}

/** Parses the text that `formatAccepted` has written. Returns an error message if it is invalid. */
export function parseAccepted(text: string): Result<AcceptedFiles, string> {
  const [first = '', line = ''] = text.split('\n', 2);
  const head = objectIn(first);
  if (head?.['format'] !== format)
    return err(`the file is damaged, or its format is not ${format}`);
  if (head['version'] !== version) {
    return err(`format version ${String(head['version'])} is not supported (only ${version} is)`);
  }
  if (head['checksum'] !== sha256Text(line))
    return err('the checksum is wrong: the file is damaged');
  const {cluster, node, acceptedAt, lost, key, texts} = objectIn(line) ?? {};
  const isWhole =
    [cluster, node, acceptedAt, key].every((one) => typeof one === 'string') &&
    Array.isArray(lost) &&
    typeof texts === 'object' &&
    texts !== null;
  if (!isWhole) return err('the file is incomplete: a required field is missing or invalid');
  const keys = parseKeyFile(key as string, acceptedFileName);
  if (!keys.ok) return err(keys.error.message);
  const entries = Object.entries(texts as Record<string, string>);
  const names = {cluster, node, acceptedAt, lost} as Omit<AcceptedFiles, 'texts' | 'keys'>;
  return ok({...names, texts: new Map(entries), keys: keys.value});
}

function objectIn(line: string): Record<string, unknown> | null {
  return (parseJson(line) ?? null) as Record<string, unknown> | null;
}

/** Converts what `loadConfig` read into the stored form. */
export function acceptedOf(
  {texts, directory, facts}: ConfigFiles,
  rest: Pick<AcceptedFiles, 'cluster' | 'node' | 'acceptedAt' | 'keys'>,
): AcceptedFiles {
  const folders = [...texts.keys()].filter((name) => name.endsWith('/'));
  const lost = folders
    .map((name) => name.slice(0, -1))
    .filter((name) => facts.scripts.get(`${directory}/${name}`) === 'missing');
  return {...rest, texts, lost};
}

export interface KeptFiles {
  readonly accepted: AcceptedFiles;
  /** When a daemon last used these files, ms since 1970. */
  readonly usedMs: number;
}

/** Returns the stored configuration, null if there is none, or an error message. */
export async function readAccepted(directory: string): Promise<Result<KeptFiles | null, string>> {
  const path = join(directory, acceptedFileName);
  try {
    const {mtimeMs, size} = await stat(path);
    if (size > bytesMax)
      return err(`${path}: the file is too large: ${size} bytes (limit: ${bytesMax})`);
    const parsed = parseAccepted(await readFile(path, 'utf8'));
    if (!parsed.ok) return err(`${path}: ${parsed.error}`);
    return ok({accepted: parsed.value, usedMs: mtimeMs});
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return ok(null);
    return err(`${path}: ${(error as Error).message}`);
  }
}

/**
 * Writes the configuration to the state directory. Returns the time when this configuration was
 * first accepted. If the same configuration is already stored, this time does not change. Rejects
 * if the file can not be written.
 */
export async function keepAccepted(directory: string, accepted: AcceptedFiles): Promise<string> {
  const before = await readAccepted(directory);
  const known = before.ok ? (before.value?.accepted ?? null) : null;
  if (known !== null && isSame(known, accepted)) {
    await noteUse(directory);
    return known.acceptedAt;
  }
  // The texts may have many megabytes. So let the event loop run between reading the old file and
  // formatting the new one.
  await setImmediate();
  const text = formatAccepted(accepted);
  const path = join(directory, acceptedFileName);
  if (Buffer.byteLength(text) > bytesMax) {
    // The new configuration is too large to store. Delete the old copy too: otherwise the next
    // start could fall back to it, although it is out of date.
    await unlink(path).catch(() => undefined);
    throw new Error(
      `${path}: the configuration is too large to save (more than ${bytesMax} bytes)`,
    );
  }
  await replaceFile(path, text);
  return accepted.acceptedAt;
}

/** Returns true if both configurations are the same. Their dates may differ. */
function isSame(known: AcceptedFiles, accepted: AcceptedFiles): boolean {
  const rest = ({cluster, node, lost, keys}: AcceptedFiles): string =>
    JSON.stringify([cluster, node, lost, renderKeyFile(keys)]);
  return (
    rest(known) === rest(accepted) &&
    known.texts.size === accepted.texts.size &&
    [...accepted.texts].every(([name, text]) => known.texts.get(name) === text)
  );
}

/** Updates the "last used" time of the stored configuration, so that it does not expire. */
export async function noteUse(directory: string): Promise<void> {
  const now = new Date();
  await utimes(join(directory, acceptedFileName), now, now);
}
