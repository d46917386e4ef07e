/**
 * Replaces a service file with a new text. Before that, the new text is checked together with all
 * other files of the configuration. If it adds an error, the old file stays. If a daemon runs, it
 * is told to reload.
 */

import {messageOf} from '../../base/common/result.ts';
import {modeForText} from '../../base/common/secret-names.ts';
import {nearMissRemedy, newNearMisses} from '../../config/edit/near-misses.ts';
import {reparse} from '../../config/io/read-directory.ts';
import {newErrors} from '../../config/edit/service-values.ts';
import {newFindings} from '../../config/findings/new-findings.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable, printableLines} from '../../operator/status/text.ts';
import {ask} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printLines} from '../terminal/print.ts';
import {replaceManagedFile} from '../../base/host/replace-file.ts';
import {findingLines} from './config-lines.ts';
import type {ServiceFile} from './service-file.ts';
import {decodeText} from '../../config/io/decode-text.ts';
import {encodeEdit} from '../../config/io/encode-edit.ts';

/** The mode of a new service file that contains no secret. */
const newFileMode = 0o644;

/**
 * Checks a new text for the service file, and returns true if it adds no errors to the
 * configuration. A new misspelt key counts as an error unless `--yes` is given. Prints the new
 * errors or, if there are none, the new warnings and notes.
 */
export async function accepts(
  invocation: Invocation,
  opened: ServiceFile,
  text: string,
): Promise<boolean> {
  const {world, flags} = invocation;
  const after = await reparse(opened.loaded.files, new Map([[opened.file, text]]));
  const invalid = newErrors(opened.loaded, after);
  const isChecked = invalid.length === 0 && flags['yes'] !== true;
  const nearMisses = isChecked ? newNearMisses(opened.loaded.findings, after.findings) : [];
  const errors = [...invalid, ...nearMisses];
  const shown = errors.length > 0 ? errors : newFindings(opened.loaded, after);
  if (shown.length > 0) {
    printLines({...world, stdout: world.stderr}, findingLines(opened.path, shown));
  }
  if (nearMisses.length > 0) world.stderr.write(`${nearMissRemedy}\n`);
  return errors.length === 0;
}

/** Replaces the file if the new text adds no errors, and tells the daemon to reload. */
export async function install(
  invocation: Invocation,
  opened: ServiceFile,
  text: string,
): Promise<number> {
  if (text !== opened.text && !(await accepts(invocation, opened, text))) {
    invocation.world.stderr.write(`${printable(opened.path)}: not changed\n`);
    return exitCodes.configuration;
  }
  return (await installAccepted(invocation, opened, text)) ?? exitCodes.failed;
}

/**
 * Writes a text that `accepts` has already checked, and tells the daemon to reload. Returns the
 * exit code, or null if the file could not be written.
 */
export async function installAccepted(
  invocation: Invocation,
  opened: ServiceFile,
  text: string,
): Promise<number | null> {
  const {world, flags} = invocation;
  if (text === opened.text) {
    world.stdout.write(`${printable(opened.path)}: nothing to change\n`);
    return exitCodes.done;
  }
  if (flags['dry-run'] === true) {
    world.stdout.write(`${printable(opened.path)}: would be changed\n`);
    return exitCodes.done;
  }
  const failure = await replaced(opened, text);
  if (failure !== null) {
    world.stderr.write(`${printable(`${opened.path}: ${failure}`)}\n`);
    return null;
  }
  world.stdout.write(`${printable(opened.path)}: changed\n`);
  return reload(invocation, (opened.loaded.config?.nodes.length ?? 1) > 1);
}

/**
 * Replaces the file, unless another program has changed it since it was read. Returns null on
 * success, otherwise an error message.
 */
export async function replaced(
  opened: Pick<ServiceFile, 'path' | 'text' | 'isNew'>,
  text: string,
): Promise<string | null> {
  const {readFile, stat} = await import('node:fs/promises');
  try {
    if (opened.isNew === true) {
      const isThere = await stat(opened.path).then(() => true, isNotMissing);
      if (isThere) return 'another program created the file while this command was running';
      await replaceManagedFile(opened.path, text, modeForText(text, newFileMode));
      return null;
    }
    const now = await readFile(opened.path);
    if (decodeText(now) !== opened.text)
      return 'another program changed the file while this command was running; try again';
    const bytes = encodeEdit(text, now);
    if (!bytes.ok) return bytes.error;
    const {mode} = await stat(opened.path);
    await replaceManagedFile(opened.path, bytes.value, modeForText(text, mode & 0o777));
    return null;
  } catch (error) {
    return messageOf(error);
  }
}

function isNotMissing(error: NodeJS.ErrnoException): boolean {
  return error.code !== 'ENOENT';
}

/**
 * Tells the daemon to reload. If the daemon rejects the new files, it keeps its old configuration
 * and reports why. `isShared` is true if other nodes need the change too.
 */
export async function reload(invocation: Invocation, isShared = false): Promise<number> {
  const {world} = invocation;
  const answer = await ask(invocation, {op: 'reload', node: null});
  if (answer.ok) {
    const {exit, text} = answer.value;
    const said = text === '' ? 'the daemon has reloaded the configuration' : text;
    (exit === exitCodes.done ? world.stdout : world.stderr).write(`${printableLines(said)}\n`);
    if (isShared && exit === exitCodes.done && !said.includes('ha apply')) {
      world.stdout.write('To apply the change on every node, run: ha apply\n');
    }
    return exit;
  }
  if (answer.error.code === 'HA_DAEMON_UNREACHABLE') {
    world.stdout.write(
      'no daemon is running on this node, so the change takes effect when it starts\n',
    );
    return exitCodes.done;
  }
  world.stderr.write(`${printable(answer.error.message)}\n`);
  return exitCodes.unreachable;
}
