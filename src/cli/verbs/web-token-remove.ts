/**
 * `ha web token remove` revokes the tokens of one name on all nodes, and reports the result for
 * each node. The daemons pass the revocation on to the nodes that cannot be reached now.
 */

import {hostname} from 'node:os';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {isName, nodeName, type NodeName} from '../../base/common/ids.ts';
import type {Revocation} from '../../operator/control/parse-tokens.ts';
import {printable} from '../../operator/status/text.ts';
import {mergeTokens, unrevoked, type TokenFiles} from '../../operator/web/io/token-files.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson} from '../terminal/print.ts';
import {askAll, askNode, type Answers, type Miss} from './ask-tokens.ts';

export async function removeToken(
  invocation: Invocation,
  {conf, name, files}: {readonly conf: string; readonly name: string; readonly files: TokenFiles},
): Promise<number> {
  const {world, paths} = invocation;
  const own = await askNode(invocation, null);
  const given = paths.nodeName ?? hostname();
  const by = 'state' in own ? nodeName(isName(given) ? given : 'localhost') : own.node;
  const others = 'state' in own ? [] : own.nodes.filter((node) => node !== by);
  const before = [...(await askAll(invocation, others)).values()];
  const held = [...unrevoked(files), ...before.flatMap((one) => ('state' in one ? [] : one.held))];
  const created = held.filter((one) => one.name === name).map(({createdMs = 0}) => createdMs);
  const earlier = files.revoked.find((one) => one.name === name);
  // A script may run this command on each node in turn, and expects it to succeed on all of them.
  const isKnown = created.length > 0 || (earlier !== undefined && earlier.by !== by);
  const mayBeElsewhere = isName(name) && [own, ...before].some((one) => 'state' in one);
  if (!isKnown) {
    const where = [by, ...others.filter((_, at) => !('state' in before[at]!))].join(', ');
    world.stderr.write(`ha: there is no token for "${printable(name)}" on ${where}\n`);
    if (!mayBeElsewhere) return exitCodes.noSuch;
  }
  // The clock of the node that created a token may be ahead of this one.
  const revoke = {name, by, atMs: Math.max(world.wallMs(), earlier?.atMs ?? 0, ...created)};
  const stored = await mergeTokens(conf, {revoked: [revoke]});
  if (!stored.ok) {
    world.stderr.write(`ha: the token of ${name} was not removed: ${printable(stored.error)}\n`);
    return exitCodes.failed;
  }
  const [after] = await Promise.all([
    askAll(invocation, others, {revoke}),
    'state' in own ? null : askNode(invocation, null, {revoke}),
  ]);
  report(invocation, {...revoke, isKnown}, 'state' in own ? null : after);
  return isKnown ? exitCodes.done : exitCodes.noSuch;
}

/** `answers` is null if the local daemon could not pass the revocation on. */
function report(
  {world, flags}: Invocation,
  {name, by, isKnown}: Revocation & {readonly isKnown: boolean},
  answers: Answers | null,
): void {
  const pending = [...(answers ?? [])].flatMap(([node, answer]) => {
    if ('state' in answer) return {node, ...answer};
    if (!answer.held.some((one) => one.name === name)) return [];
    return {node, state: 'failed', detail: 'it has a newer token of this name'} as const;
  });
  const reached = [...(answers?.keys() ?? [])];
  const revokedOn = [by, ...reached.filter((node) => !pending.some((one) => one.node === node))];
  const complete = answers !== null && pending.length === 0;
  if (flags['json'] === true) printJson(world, {name, complete, revokedOn, pending});
  else if (isKnown) {
    world.stdout.write(`the token of ${name} was removed on ${revokedOn.join(', ')}\n`);
  } else world.stdout.write('the revocation was recorded, in case another node has this token\n');
  const warn = (text: string): void => world.stderr.write(`warning: ${printable(text)}\n`);
  for (const one of pending) warn(pendingText(name, one));
  if (answers !== null) return;
  warn(
    `The other nodes may still accept the token, because the daemon on ${by} is not running or ` +
      'is an older release. They revoke it once that daemon has been started or restarted. To ' +
      `revoke it now, run "ha web token remove ${name}" on another node.`,
  );
}

function pendingText(name: string, {node, state, detail}: Miss & {node: NodeName}): string {
  const again = `run "ha web token remove ${name}" on ${node}.`;
  const risk = `${node} may still accept the token, because it`;
  if (state === 'older') return `${risk} runs an older release. Upgrade it, or ${again}`;
  if (state === 'failed') return `${risk} could not revoke it (${detail}). Fix that, and ${again}`;
  return (
    `${risk} is unreachable. It revokes the token as soon as its daemon reaches a node that ` +
    `has done so. If clients can still connect to it, ${again}`
  );
}
