/**
 * `ha config edit` opens an editor on a copy of the service file. The copy replaces the file only
 * if it adds no errors. If it does add errors, the user can edit it again or leave it on disk, so
 * the changes are never lost.
 */

import {mkdtemp, readFile, rm, writeFile} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {splitWords} from '../../config/read/words.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {accepts, installAccepted} from './install-file.ts';
import type {ServiceFile} from './service-file.ts';
import {decodeText} from '../../config/io/decode-text.ts';

/** After this many rejected edits, the command gives up. The last edit is kept in a file. */
const triesMax = 20;

/**
 * Lets the user edit the service file. `begun` is the editor's initial text, by default the content
 * of the file.
 */
export async function editService(
  invocation: Invocation,
  opened: ServiceFile,
  begun: string = opened.text,
): Promise<number> {
  const {world, command} = invocation;
  const editor = splitWords(world.env['VISUAL'] ?? world.env['EDITOR'] ?? 'vi');
  if (!world.canAsk)
    return misuse(
      world,
      command,
      'this command opens an editor, so it needs a terminal; ' +
        'in a script, use "ha config set" or "ha config create --kw"',
    );
  if (!editor.ok)
    return misuse(
      world,
      command,
      'the editor command in $VISUAL or $EDITOR is not valid. It must be a program with optional ' +
        'arguments, without unclosed quotes or shell syntax such as | or $NAME',
    );
  const folder = await mkdtemp(join(tmpdir(), 'ha-config-'));
  const copy = join(folder, opened.file);
  await writeFile(copy, begun, {mode: 0o600});
  for (let count = 1; ; count += 1) {
    const failure = await world.runAtTerminal([...editor.value, copy]);
    if (failure !== null) return keep(invocation, copy, failure);
    const text = decodeText(await readFile(copy));
    if (await accepts(invocation, opened, text)) {
      const exit = await installAccepted(invocation, opened, text);
      if (exit === null) return keep(invocation, copy, 'the file could not be written');
      await rm(folder, {recursive: true});
      return exit;
    }
    const answer = count === triesMax ? null : await world.ask('Edit again? (yes/no) ');
    if (!/^y/i.test(answer ?? ''))
      return keep(invocation, copy, 'your changes would add errors to the configuration');
  }
}

function keep({world}: Invocation, copy: string, why: string): number {
  world.stderr.write(`${printable(`not changed: ${why}. Your edits are saved in ${copy}`)}\n`);
  return exitCodes.configuration;
}
