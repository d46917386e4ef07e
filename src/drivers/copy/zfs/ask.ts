/**
 * Runs ZFS commands on this host, or on another host over ssh. Also reads the state of a dataset.
 */

import {treeCommand, treeReader, type TreeQuestion} from './rules/read-tree.ts';
import {faultOfTransfer} from './rules/transfer-faults.ts';
import type {Tree} from './rules/types.ts';
import {nextTurn} from '../../../base/host/spawn-turn.ts';
import {sentence, stepOf, succeeded, type Ran} from '../../kit.ts';
import {callAt, nameOf, type Place} from '../place.ts';
import type {CopyJob} from './job.ts';

/** Time limit for a query, ms. A pool with ten thousand snapshots needs some time. */
const askMsMax = 120_000;
/** Maximum length of the output, bytes. This is enough for a hundred thousand snapshots. */
const listBytesMax = 64 * 1_024 * 1_024;

/** Runs a short command that changes something. Returns null if it succeeded, else the reason. */
export async function order(
  job: CopyJob,
  place: Place,
  argv: readonly string[],
): Promise<string | null> {
  const result = await callAt(job, place, {argv});
  return succeeded(result) ? null : wordOf(job, place, {argv, result});
}

/**
 * Runs a command whose failure is harmless, for example because its work is already done. Returns
 * true if it succeeded.
 */
export async function quietly(
  job: CopyJob,
  place: Place,
  argv: readonly string[],
): Promise<boolean> {
  return succeeded(await callAt(job, place, {argv, action: 'status'}));
}

/** Runs a query. Returns its output, or the reason why it failed. */
export async function answerOf(
  job: CopyJob,
  place: Place,
  argv: readonly string[],
): Promise<Ran | string> {
  const result = await callAt(job, place, {argv, action: 'status', outputBytesMax: listBytesMax});
  return succeeded(result) ? result : wordOf(job, place, {argv, result});
}

function wordOf(
  {host}: CopyJob,
  place: Place,
  {argv, result}: {readonly argv: readonly string[]; readonly result: Ran},
): string {
  const program = argv.slice(0, 2).join(' ');
  if (result.kind !== 'exited' || result.stderr.trim() === '') {
    return sentence(program, result);
  }
  const words = {
    receiver: result.stderr,
    sender: '',
    last: null,
    to: argv.at(-1) ?? '',
    node: nameOf(host, place),
  };
  return `${program}: ${faultOfTransfer(words).text}`;
}

/**
 * The hosts that are known to have an older ZFS. Later queries to these hosts omit the properties
 * that only OpenZFS has.
 */
const oldPlaces = new Set<Place>();

/** True if the host `place` is known to have an older ZFS instead of OpenZFS. */
export function isOld(place: Place): boolean {
  return oldPlaces.has(place);
}

/**
 * Reads the state of a dataset and its snapshots. Returns null if the dataset does not exist, or an
 * error message if the query fails.
 */
export async function lookAt(
  job: CopyJob,
  place: Place,
  dataset: string,
): Promise<Tree | string | null> {
  const {recursive} = job.resource;

  for (const modern of oldPlaces.has(place) ? [false] : [true, false]) {
    const question = {dataset, recursive, modern};
    const argv = treeCommand(question);
    const asked = {argv, action: 'status', outputBytesMax: listBytesMax} as const;
    const result = await callAt(stepOf(job, askMsMax), place, asked);
    if (result.kind === 'exited' && result.code === 2 && modern) {
      oldPlaces.add(place);
      continue;
    }
    if (!succeeded(result)) {
      if (/dataset does not exist/.test(result.stderr)) return null;
      return wordOf(job, place, {argv, result});
    }
    return read(result.stdout, question);
  }
  return 'zfs get: this version of ZFS lacks properties that are needed for replication';
}

/**
 * The output is parsed in chunks of this many characters, so that the event loop is not blocked.
 */
const pieceChars = 128 * 1_024;

async function read(text: string, question: TreeQuestion): Promise<Tree | string> {
  const reader = treeReader(question);
  for (let from = 0; from < text.length; from += pieceChars) {
    reader.take(text.slice(from, from + pieceChars));
    await nextTurn();
  }
  const tree = reader.end();
  return tree.ok ? tree.value : tree.error;
}
