/** `ha web token add|remove|list` manages the tokens for the HTTP port. */

import {randomBytes} from 'node:crypto';
import {resolve} from 'node:path';
import {parseDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {isName} from '../../base/common/ids.ts';
import {replaceManagedFile} from '../../base/host/replace-file.ts';
import {roles, type Grant} from '../../operator/control/parse-tokens.ts';
import {printable} from '../../operator/status/text.ts';
import {tokenFilesIn, unrevoked, type TokenFiles} from '../../operator/web/io/token-files.ts';
import {sumOf} from '../../operator/web/io/token-list.ts';
import {hasExpired, isRole, readTokens, timeText} from '../../operator/web/tokens.ts';
import {tokenFile, tokensText, type Holder} from '../../operator/web/tokens.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {printJson} from '../terminal/print.ts';
import {askAll, askNode} from './ask-tokens.ts';
import {removeToken} from './web-token-remove.ts';

export async function webToken(given: Invocation): Promise<number> {
  // A usage error shows the first example, which should be one about tokens.
  const examples = given.command.examples.filter(([line]) => line.includes(' token '));
  const invocation = {...given, command: {...given.command, examples}};
  const {operands, world, command, paths, flags} = invocation;
  const [, action = 'list', name] = operands;
  const conf = resolve(paths.conf);
  const files = await tokenFilesIn(conf);
  if (!files.ok) {
    world.stderr.write(`ha: ${printable(files.error)}\n`);
    return exitCodes.configuration;
  }
  if (flags['for'] !== undefined && action !== 'add') {
    return misuse(world, command, '--for can be used only with "token add NAME"');
  }
  if (action === 'list' && name === undefined) return list(invocation, unrevoked(files.value));
  if ((action !== 'add' && action !== 'remove') || name === undefined) {
    return misuse(world, command, 'expected "token list", "token add NAME" or "token remove NAME"');
  }
  return (action === 'add' ? add : removeToken)(invocation, {conf, name, files: files.value});
}

function list({world, flags}: Invocation, holders: readonly Holder[]): number {
  const shown = holders.map((one) => ({
    name: one.name,
    role: one.role,
    expires: one.expiresMs === undefined ? null : timeText(one.expiresMs),
    expired: hasExpired(one, world.wallMs()),
  }));
  const lines = shown.map(({name, role, expires, expired}) => {
    const end = expires === null ? '' : ` ${expired ? 'expired' : 'expires'} ${expires}`;
    return `${name} ${role}${end}\n`;
  });
  if (flags['json'] === true) printJson(world, shown);
  else world.stdout.write(lines.join(''));
  return exitCodes.done;
}

/** Creates a token. Only the token itself goes to stdout, so that a script can capture it. */
async function add(
  invocation: Invocation,
  {conf, name, files}: {readonly conf: string; readonly name: string; readonly files: TokenFiles},
): Promise<number> {
  const {world, command, flags} = invocation;
  const role = flags['role'] ?? 'look';
  if (typeof role !== 'string' || !isRole(role)) {
    return misuse(
      world,
      command,
      `--role must be one of ${roles.join(', ')}, but is "${String(role)}"`,
    );
  }
  const forMs = flags['for'] === undefined ? undefined : parseDuration(String(flags['for']));
  if (forMs === null || forMs === 0) {
    const expected = 'a number with the unit s, m, h or d, such as 12h or 90d, and at most 3650d';
    return misuse(world, command, `--for must be ${expected}, but is "${String(flags['for'])}"`);
  }
  if (!isName(name)) {
    const allowed = 'use letters, digits, ".", "_" and "-"';
    return misuse(world, command, `"${name}" is not a valid name for a token; ${allowed}`);
  }
  const nowMs = world.wallMs();
  const others = unrevoked(files).filter((one) => one.name !== name || !hasExpired(one, nowMs));
  if (others.some((one) => one.name === name)) {
    world.stderr.write(
      `ha: ${name} already has a token. To replace it, first run: ha web token remove ${name}\n`,
    );
    return exitCodes.failed;
  }
  const token = randomBytes(32).toString('base64url');
  // An earlier revocation of this name must not cover the new token, whatever the clocks say.
  const createdMs = Math.max(
    nowMs,
    (files.revoked.find((one) => one.name === name)?.atMs ?? 0) + 1,
  );
  const expiry = forMs === undefined ? null : {expiresMs: Math.ceil((nowMs + forMs) / 1e3) * 1e3};
  const grant = {name, role, sum: sumOf(token), createdMs, ...expiry};
  const text = tokensText([...others, grant]);
  const isFull = readTokens(text);
  if (!isFull.ok) {
    world.stderr.write(`ha: ${isFull.error}\n`);
    return exitCodes.failed;
  }
  await replaceManagedFile(`${conf}/${tokenFile}`, text, 0o600);
  const until = expiry === null ? '' : ` until ${timeText(expiry.expiresMs)}`;
  world.stderr.write(
    `This token gives ${name} the role "${role}"${until}. Save it now: it is not shown again.\n` +
      `${await passOn(invocation, grant)}\n`,
  );
  world.stdout.write(`${token}\n`);
  return exitCodes.done;
}

/** Gives a new token to all nodes. Returns a sentence that says where it is valid. */
async function passOn(invocation: Invocation, grant: Grant): Promise<string> {
  const own = await askNode(invocation, null, {grant});
  if ('state' in own)
    return 'It is valid on this node, whose daemon will pass it on to the others once it runs.';
  const others = own.nodes.filter((node) => node !== own.node);
  const pending = [...(await askAll(invocation, others, {grant}))].flatMap(([node, answer]) => {
    if ('state' in answer) return `${node} (${printable(answer.detail)})`;
    return answer.grants?.some(({sum}) => sum === grant.sum) ? [] : `${node} (too many tokens)`;
  });
  return pending.length === 0
    ? 'It is valid on all nodes.'
    : `The daemons will pass it on to these nodes as soon as they can: ${pending.join(', ')}.`;
}
