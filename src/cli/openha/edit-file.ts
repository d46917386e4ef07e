/**
 * Changes one line in one of OpenHA's files. The new file is written beside the old one and then
 * renamed, so that no reader sees half a file. Then the daemon is told to reload. If the daemon is
 * not running, it reads the new file when it starts.
 */

import {readFile, stat} from 'node:fs/promises';
import {messageOf, type Result} from '../../base/common/result.ts';
import {reparse} from '../../config/io/read-directory.ts';
import {newErrors} from '../../config/edit/service-values.ts';
import type {Finding} from '../../config/findings/place.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable, printableLines} from '../../operator/status/text.ts';
import {ask} from '../ask-daemon/ask.ts';
import {findingLines} from '../config/config-lines.ts';
import {loadConfiguration} from '../config/load-config.ts';
import {printLines} from '../terminal/print.ts';
import {replaceManagedFile} from '../../base/host/replace-file.ts';
import type {OpenhaLine} from './openha-line.ts';
import {decodeText} from '../../config/io/decode-text.ts';
import {encodeEdit} from '../../config/io/encode-edit.ts';

export interface Edit {
  /** The name of the file: `services` or `monitor`. */
  readonly file: string;
  edit(text: string): Result<string>;
  /** The texts that OpenHA prints after success and failure. */
  readonly done: string;
  readonly failed: string;
}

export async function editFile(line: OpenhaLine, change: Edit): Promise<number> {
  const {world, paths} = line;
  const path = `${paths.conf}/${change.file}`;
  const complain = (reason: string): number => {
    world.stdout.write(change.failed);
    world.stderr.write(`${printable(`${path}: ${reason}`)}\n`);
    return exitCodes.failed;
  };
  try {
    const {stored, mode} = await contentOf(path);
    const edited = change.edit(decodeText(stored));
    if (!edited.ok) {
      const {message, hint} = edited.error;
      return complain(hint === undefined ? message : `${message}. ${hint}`);
    }
    const errors = await errorsBy(line, change.file, edited.value);
    if (errors.length > 0) {
      printLines({...world, stdout: world.stderr}, findingLines(path, errors));
      return complain('not changed');
    }
    const bytes = encodeEdit(edited.value, stored);
    if (!bytes.ok) return complain(bytes.error);
    await replaceManagedFile(path, bytes.value, mode);
  } catch (error) {
    return complain(messageOf(error));
  }
  world.stdout.write(change.done);
  return reload(line);
}

/**
 * Returns the configuration errors that the change would add. The caller rejects a change that adds
 * errors, because the daemon would not start with them. Changes to the file `monitor` are not
 * checked: users build that file one line at a time with `hb -a`, and it is invalid until every
 * node has a line.
 */
async function errorsBy(
  {paths}: OpenhaLine,
  file: string,
  text: string,
): Promise<readonly Finding[]> {
  if (file === 'monitor') return [];
  const loaded = await loadConfiguration(paths);
  const after = await reparse(loaded.files, new Map([[file, text]]));
  return newErrors(loaded, after);
}

/** Reads the file. A missing file counts as empty. */
async function contentOf(path: string): Promise<{readonly stored: Buffer; readonly mode: number}> {
  try {
    return {stored: await readFile(path), mode: (await stat(path)).mode & 0o777};
  } catch (error) {
    const missing = error instanceof Error && 'code' in error && error.code === 'ENOENT';
    if (!missing) throw error;
    return {stored: Buffer.alloc(0), mode: 0o644};
  }
}

/**
 * Tells the daemon to reload. If the daemon refuses the new files, it continues with its old
 * configuration. The change is then saved, but not active.
 */
async function reload(line: OpenhaLine): Promise<number> {
  const answer = await ask(line, {op: 'reload', node: null});
  if (!answer.ok) {
    if (answer.error.code === 'HA_DAEMON_UNREACHABLE') return exitCodes.done;
    line.world.stderr.write(`${printable(answer.error.message)}\n`);
    return exitCodes.unreachable;
  }
  const {exit, text} = answer.value;
  if (exit !== exitCodes.done) line.world.stderr.write(`${printableLines(text)}\n`);
  return exit;
}
