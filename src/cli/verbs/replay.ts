/**
 * `ha replay` checks that this version of ha would make the same takeover decisions as those in a
 * journal. It repeats each decision from the recorded evidence and compares the results. The
 * command only reads files, and needs no daemon.
 */

import {stat} from 'node:fs/promises';
import {replayVerdict} from '../../operator/forecast/replay.ts';
import {readJournal} from '../../journal/io/read-journal.ts';
import {verifyJournal} from '../../journal/io/verify-journal.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson, printLines} from '../terminal/print.ts';
import {replayLines, type ReplayRow} from '../output/replay-lines.ts';
import {asRoot} from '../ask-daemon/unreachable.ts';
import {misuse} from '../command-line/usage.ts';

/**
 * The journal record types that contain a takeover decision. `verdict` records that a start was
 * allowed or refused. `judged` records that the assessment of another node has changed.
 */
const kinds = ['verdict', 'judged'];
const limitDefault = 1_000;
const limitMax = 10_000;

/**
 * Exit codes:
 * - 0: the hash chain of the journal is complete, and no decision of the current code differs from
 * the recorded one.
 * - 1: the hash chain is broken, or a decision differs.
 * - 5: there is no journal.
 * - 77: this user may not read the journal.
 */
export async function replay(invocation: Invocation): Promise<number> {
  const {world, paths, flags, operands, command} = invocation;
  const path = operands[0] ?? `${paths.state}/journal`;
  const limit = flags['limit'] === undefined ? limitDefault : Number(flags['limit']);
  if (!Number.isInteger(limit) || limit < 1 || limit > limitMax) {
    const found = String(flags['limit']);
    return misuse(
      world,
      command,
      `--limit must be a number from 1 to ${limitMax}, but is ${found}`,
    );
  }
  const fault = await stat(path).then(
    () => null,
    (cause: NodeJS.ErrnoException) => cause.code,
  );
  if (fault === 'EACCES') return denied(invocation, path);
  if (fault !== null) {
    world.stderr.write(`ha: there is no journal at ${path}\n`);
    world.stderr.write('Give the journal directory, for example: ha replay /var/lib/ha/journal\n');
    return exitCodes.noSuch;
  }
  const chain = await verifyJournal(path);
  if (!chain.ok) {
    if (chain.error.code === 'HA_STORAGE_NOT_PERMITTED') return denied(invocation, path);
    world.stderr.write(`ha: ${chain.error.message}\n`);
    return exitCodes.failed;
  }
  const {faults} = chain.value;
  const service = typeof flags['service'] === 'string' ? flags['service'] : null;
  const read = await readJournal(path, {sinceSeq: 0, service, kinds, limit});
  if (!read.ok) {
    world.stderr.write(`ha: ${read.error.message}\n`);
    return exitCodes.failed;
  }
  const {records, corruptCount} = read.value;
  const rows = records.map((record): ReplayRow => ({record, replayed: replayVerdict(record)}));
  const differs = rows.some(({replayed}) => replayed.outcome === 'otherwise');
  if (flags['json'] === true)
    printJson(world, {path, chain: chain.value, corruptCount, verdicts: rows.map(asJson)});
  else
    printLines(world, replayLines({path, rows, corruptCount, faults, all: flags['all'] === true}));
  return differs || faults.length > 0 ? exitCodes.failed : exitCodes.done;
}

function denied({world}: Invocation, path: string): number {
  world.stderr.write(`ha: only root may read ${path}\n   -> ${asRoot(world, null)}\n`);
  return exitCodes.notPermitted;
}

function asJson({record, replayed}: ReplayRow): unknown {
  const {seq, at, node, service, data} = record;
  const {over = null, services = null} = data;
  return {seq, at, node, service, ...(service === null ? {services} : {}), over, ...replayed};
}
