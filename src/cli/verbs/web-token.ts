/** `ha web token add|remove|list` manages the tokens for the HTTP port. */

import {randomBytes} from 'node:crypto';
import {resolve} from 'node:path';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {isName} from '../../base/common/ids.ts';
import {printable} from '../../operator/status/text.ts';
import {holdersIn, sumOf} from '../../operator/web/io/token-list.ts';
import {
  isRole,
  readTokens,
  roles,
  tokenFile,
  tokensText,
  type Holder,
} from '../../operator/web/tokens.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {replaceFile} from '../terminal/replace-file.ts';
import {printJson} from '../terminal/print.ts';

export async function webToken(invocation: Invocation): Promise<number> {
  const {operands, world, command, paths, flags} = invocation;
  const [, action = 'list', name] = operands;
  const path = `${resolve(paths.conf)}/${tokenFile}`;
  const known = await holdersIn(path);
  if (!known.ok) {
    world.stderr.write(`ha: ${printable(known.error)}\n`);
    return exitCodes.configuration;
  }
  if (action === 'list' && name === undefined) {
    const shown = known.value.map(({name: holder, role}) => ({name: holder, role}));
    if (flags['json'] === true) printJson(world, shown);
    else world.stdout.write(shown.map((one) => `${one.name} ${one.role}\n`).join(''));
    return exitCodes.done;
  }
  if ((action !== 'add' && action !== 'remove') || name === undefined) {
    return misuse(world, command, 'expected "token list", "token add NAME" or "token remove NAME"');
  }
  const others = known.value.filter((one) => one.name !== name);
  const isKnown = others.length < known.value.length;
  if (action === 'add') return add(invocation, path, {name, others, isKnown});
  if (!isKnown) {
    world.stderr.write(`ha: ${path} has no token for "${printable(name)}"\n`);
    return exitCodes.noSuch;
  }
  await replaceFile(path, tokensText(others), 0o600);
  world.stdout.write(`the token of ${name} was removed\n`);
  return exitCodes.done;
}

interface Wish {
  readonly name: string;
  readonly others: readonly Holder[];
  readonly isKnown: boolean;
}

/** Creates a token. Only the token itself goes to stdout, so that a script can capture it. */
async function add(
  {world, command, flags}: Invocation,
  path: string,
  {name, others, isKnown}: Wish,
): Promise<number> {
  const role = flags['role'] ?? 'look';
  if (typeof role !== 'string' || !isRole(role)) {
    return misuse(
      world,
      command,
      `--role must be one of ${roles.join(', ')}, but is "${String(role)}"`,
    );
  }
  if (!isName(name)) return misuse(world, command, `"${name}" is not a valid name for a token`);
  if (isKnown) {
    world.stderr.write(
      `ha: ${name} already has a token. To replace it, first type: ha web token remove ${name}\n`,
    );
    return exitCodes.failed;
  }
  const token = randomBytes(32).toString('base64url');
  const text = tokensText([...others, {name, role, sum: sumOf(token)}]);
  const isFull = readTokens(text);
  if (!isFull.ok) {
    world.stderr.write(`ha: ${isFull.error}\n`);
    return exitCodes.failed;
  }
  await replaceFile(path, text, 0o600);
  world.stderr.write(
    `This token gives ${name} the role "${role}". Save it now: it is not shown again.\n`,
  );
  world.stdout.write(`${token}\n`);
  return exitCodes.done;
}
