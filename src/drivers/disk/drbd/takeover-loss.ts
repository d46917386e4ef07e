/**
 * Says which writes a takeover may lose because of the settings in drbd.conf. Those of the primary
 * count, but cannot be read after it has failed. So the local file stands for both nodes.
 */

import {call, refused, sentence, succeeded} from '../../kit.ts';
import type {Act, Readiness, Untimed} from '../../kit.ts';
import {lastRunOf} from '../../kit/last-run.ts';
import {withWritesInFlight} from '../in-flight.ts';
import {hasFenceHandler, optionIn} from './config/dump.ts';
import {isConnected} from './judge.ts';
import type {DrbdReading} from './reading.ts';
import type {DrbdDisk} from './type.ts';

type Dump = {readonly text: string} | string;

async function dumpOf(act: Act<DrbdDisk>): Promise<Dump> {
  const argv = ['drbdadm', 'dump', act.resource.name];
  const result = await call({...act, action: 'status', argv});
  return succeeded(result) ? {text: result.stdout} : sentence(argv.join(' '), result);
}

/** Returns why the primary may confirm writes that the local replica silently lacks, or null. */
function whyUnfenced({name}: DrbdDisk, dump: Dump): string | null {
  if (typeof dump === 'string') return `the fence handler of ${name} is not known (${dump})`;
  return hasFenceHandler(dump.text) ? null : `${name} lacks the fence handler in drbd.conf`;
}

/** Corrects the result for a replica that is up to date. A switchover loses nothing in any case. */
export async function withTakeoverLoss(act: Act<DrbdDisk>, found: Readiness): Promise<Readiness> {
  if (found.word !== 'ready') return found;
  const {resource} = act;
  const dump = await dumpOf(act);
  const unfenced = whyUnfenced(resource, dump);
  if (unfenced !== null && resource.autoTakeover !== true) {
    const detail =
      `${unfenced}, so a takeover could lose writes, and needs an operator. Add the handler ` +
      `as "ha check" shows, or accept that loss with auto_takeover = yes in [${resource.rid}]`;
    return {...found, word: 'not-ready', detail, isMendedByMove: true};
  }
  const protocol = typeof dump === 'string' ? null : optionIn(dump.text, 'protocol');
  if (protocol !== 'A' && protocol !== 'B') return found;
  const confirms = protocol === 'A' ? 'before-sending' : 'when-received';
  return withWritesInFlight(found, {mode: `protocol ${protocol}`, confirms});
}

/**
 * Refuses to take over from a failed primary that may have gone on writing after the replicas were
 * disconnected, unless an operator or the configuration accepts the loss of those writes.
 */
export async function refusedTakeover(
  act: Act<DrbdDisk>,
  {peers}: DrbdReading,
): Promise<Untimed | null> {
  const {host, resource, context} = act;
  const writer = lastRunOf(host, context)?.node;
  const isTakeover =
    writer !== undefined &&
    context.gone?.includes(writer) === true &&
    peers.some((peer) => peer.part === 'node' && !isConnected(peer));
  if (!isTakeover || context.forced === true || resource.autoTakeover === true) return null;
  const unfenced = whyUnfenced(resource, await dumpOf(act));
  if (unfenced === null) return null;
  const text =
    `${unfenced}, so the local replica may lack the last writes of ${writer}. To keep them, ` +
    `bring ${writer} back online. To continue without them, run: ` +
    `ha start ${context.service.name} --node ${host.node} --force`;
  return refused(text, 'outdated');
}
