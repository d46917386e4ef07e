/**
 * The scripts that keepalived.conf names: how they become commands, and what in their text relies
 * on keepalived.
 */

import {splitWords} from '../../../config/read/words.ts';
import {commandValue} from '../commands.ts';
import type {Statement} from './blocks.ts';
import {globalsOf, named, type KeepalivedSource, type NodeView} from './view.ts';

/** Keywords, also of the load balancer, whose first argument is a command. */
const commandWord = /^(?:script|notify(?:_(?!fifo|priority)\w+)?|quorum_(?:up|down)|misc_path)$/;

/** All statements that run a command, however deep they are. */
export function scriptStatements(statements: readonly Statement[]): readonly Statement[] {
  return statements.flatMap((one) =>
    commandWord.test(one.words[0] ?? '') ? [one] : scriptStatements(one.body ?? []),
  );
}

/** The absolute paths in a command or a script. */
export function pathsIn(text: string): readonly string[] {
  return text.match(/(?<![\w./:$}-])(?:\/[\w.+@-]+)+/g) ?? [];
}

/** Returns the command of a statement. Further arguments are the user and the group. */
export function commandOf(
  {scripts}: KeepalivedSource,
  statement: Statement | undefined,
): string | null {
  const command = statement?.words[1]?.trim() ?? '';
  if (command === '') return null;
  // keepalived gives a file without "#!" to the shell, and ha would fail to run it.
  const text = scripts.get(command.split(/\s/)[0]!);
  return commandValue(text?.startsWith('#!') === false ? `/bin/sh ${command}` : command);
}

/** The user and the group of a script, from the words that name them or else from the defaults. */
export function accountOf(
  {users}: KeepalivedSource,
  view: NodeView,
  own: readonly string[],
): {readonly user: string | null; readonly group: string | null} {
  const written = named(globalsOf(view), 'script_user').at(-1)?.words.slice(1);
  const usual = users.has('keepalived_script') ? ['keepalived_script'] : [];
  const [user = 'root', group = ''] = own.length > 0 ? own : (written ?? usual);
  const plain = group.replace(/^:/, '');
  const isOwnGroup = plain === '' || (user === 'root' && plain === 'root');
  return {user: user === 'root' && isOwnGroup ? null : user, group: isOwnGroup ? null : plain};
}

/** keepalived itself, and not a file or folder with that word in its name. */
const itself = /(?<![\w.-])keepalived(?:\.service|\.pid)?(?![\w./-])/i;
const ending = /\b(?:stop|restart|kill|killall|pkill)\b/;
const signalZero = /\s-(?:s\s*)?0\s/;
const onlyTells = /^\s*(?:echo|printf|logger)\s[^;&|`]*$/;

/** Names each script that stops keepalived or asks for it, and what keepalived ran differently. */
export function nameScripts(source: KeepalivedSource): void {
  const statements = source.views.flatMap((view) => scriptStatements(view.statements));
  for (const one of statements) {
    const [word = '', command = '', ...more] = one.words;
    const say = (text: string): void => source.notes.missing(one, text);
    const words = splitWords(command);
    const isOurs = word === 'script' || /^notify(?!_up|_down)/.test(word);
    if (isOurs && !words.ok && words.error.kind === 'shell') {
      say(
        `${word}: ha runs this command in a shell, as keepalived 1 did. keepalived 2 passes ` +
          `"${words.error.at}" to the program as an argument, so the result may differ`,
      );
    }
    if (word === 'script' && more.length > 0) {
      say('script: keepalived ignores the words after the first, and so does ha. Use quotes');
    }
    for (const [where, lines] of textsOf(source, command)) {
      const found = relianceOf(word, lines);
      if (found !== null) say(`${where ?? word}${where === null ? '' : found.at} ${found.text}`);
    }
    for (const path of isOurs ? pathsIn(command).slice(0, 1) : []) {
      if (!source.unread.has(path)) continue;
      say(`${path} cannot be read here. Make sure that it does not stop or ask keepalived`);
    }
  }
}

/** The lines of a command, of its scripts and of those that they call, by path. */
function textsOf(
  {scripts}: KeepalivedSource,
  command: string,
): ReadonlyMap<string | null, readonly string[]> {
  const found = new Map<string | null, readonly string[]>([[null, [command]]]);
  for (const lines of found.values()) {
    for (const path of lines.flatMap((line) => pathsIn(line))) {
      const text = found.has(path) ? undefined : scripts.get(path);
      if (text !== undefined) found.set(path, codeLines(text));
    }
  }
  return found;
}

export function codeLines(text: string): readonly string[] {
  return text.split('\n').map((line) => line.replace(/(?:^|\s)#.*/, ''));
}

function relianceOf(
  word: string,
  lines: readonly string[],
): {readonly at: string; readonly text: string} | null {
  const names = (line: string): boolean => itself.test(line) && !onlyTells.test(line);
  const stops = lines.findIndex((one) => names(one) && ending.test(one) && !signalZero.test(one));
  const index = stops < 0 ? lines.findIndex(names) : stops;
  if (index < 0) return null;
  const at = ` (line ${index + 1})`;
  if (stops < 0) return {at, text: 'names keepalived, which will not run any more. Check that'};
  const way =
    word === 'script'
      ? 'Write "exit 1" in its place'
      : 'Remove that, and add a [track#N] with a check that fails in this case';
  return {at, text: `stops keepalived to move the address. Under ha that moves nothing. ${way}`};
}
