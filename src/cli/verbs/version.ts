/** `ha version` shows the version of the client, and that of the daemon if one answers. */

import {readFileSync} from 'node:fs';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {askPart, viewOf} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson} from '../terminal/print.ts';
import {unreachable} from '../ask-daemon/unreachable.ts';

/** Returns the version of this client as a line, such as `ha 0.1.0`. */
export function versionText(): string {
  return `ha ${ownVersion()}\n`;
}

export function ownVersion(): string {
  const path = new URL('../../../package.json', import.meta.url);
  const manifest = JSON.parse(readFileSync(path, 'utf8')) as {version: string};
  return manifest.version;
}

export async function version(invocation: Invocation): Promise<number> {
  const {world, paths, flags} = invocation;
  const answer = await askPart(invocation, {node: null, about: null});
  const daemon = answer.ok ? (viewOf(answer.value)?.version ?? null) : null;
  // If the daemon returned no version, say why: it refused the request, or could not be reached.
  const why = answer.ok
    ? printable(answer.value.text)
    : unreachable({paths, world, error: answer.error}).text;
  if (flags['json'] === true) {
    printJson(world, {client: ownVersion(), daemon, ...(daemon === null ? {why} : {})});
  } else {
    const second = daemon === null ? `daemon version unknown: ${why}` : `daemon ${daemon}`;
    world.stdout.write(`${versionText()}${second}\n`);
  }
  return exitCodes.done;
}
