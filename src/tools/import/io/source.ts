/** The options that all importers share, and helpers to read files and resolve host names. */

import {lookup, lookupService} from 'node:dns/promises';
import {mapBounded, readBounded} from '../../../base/host/bounded.ts';
import {decodeText} from '../../../config/io/decode-text.ts';
import {fileBytesMax} from '../../../config/findings/limits.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {Deadline} from '../../../base/os/deadline.ts';

export interface SourceOptions {
  /** The file or folder of the old configuration. */
  readonly path: string;
  readonly ownNode: string;
  /**
   * The nodes from the option `--nodes`. If null, the node names are taken from the old
   * configuration.
   */
  readonly nodes: readonly string[] | null;
}

/**
 * The time limit for looking up one name, ms. If the address of a node stays unknown, `ha check`
 * reports this.
 */
const lookupMs = 3_000;
const lookupsAtOnce = 8;
const lookupsMax = 64;

/** Returns the text of a file, or why it can not be read. */
export async function readText(
  path: string,
  bytesMax = fileBytesMax,
): Promise<Result<string, string>> {
  const read = await readBounded(path, bytesMax);
  if ('failure' in read) return err(read.failure);
  return ok(decodeText(read.bytes));
}

/** Returns the IPv4 address of each node. Nodes without one are left out. */
export async function addressesOf(nodes: readonly string[]): Promise<ReadonlyMap<string, string>> {
  const found = await answersFor(nodes, async (node) => (await lookup(node, {family: 4})).address);
  return new Map([...found].filter(([, address]) => !address.startsWith('127.')));
}

/** Returns the name for each address, from /etc/hosts or DNS. */
export async function namesOf(addresses: readonly string[]): Promise<ReadonlyMap<string, string>> {
  const found = await answersFor(addresses, async (one) => (await lookupService(one, 0)).hostname);
  return new Map([...found].filter(([address, name]) => name !== address));
}

async function answersFor(
  questions: readonly string[],
  ask: (question: string) => Promise<string>,
): Promise<ReadonlyMap<string, string>> {
  const asked = questions.slice(0, lookupsMax);
  const answers = await mapBounded(asked, lookupsAtOnce, async (one) => {
    const answer = await Deadline.in(lookupMs).race(ask(one).catch(() => null));
    return [one, answer] as const;
  });
  return new Map(
    answers.filter((one): one is readonly [string, string] => typeof one[1] === 'string'),
  );
}
