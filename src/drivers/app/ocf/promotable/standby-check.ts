/** Compares a standby with its running primary, for the status and before a switchover. */

import type {NodeName} from '../../../../base/common/ids.ts';
import {formatBytes} from '../../../../base/common/size.ts';
import {notReady, unknown, type ProbeOutcome, type Readiness} from '../../../kit.ts';
import {poll, type Replication} from './replication.ts';
import {contains, missing, unknownEnd} from './servers/position.ts';
import {isState, type OcfAct, type ServerState} from './servers/server.ts';

export interface StandbyCheck {
  readonly readiness: Readiness;
  readonly lag?: ProbeOutcome['replica'];
}

interface Pairing {
  readonly primary: NodeName;
  /** True if a switchover waits for the answer. */
  readonly isForMove: boolean;
  /** Returns false if the primary has changed or ended, which also ends the replication. */
  readonly isCurrent: () => boolean;
}

/** A standby is behind if a write of the primary has not arrived after this time. */
export const arrivalMs = 2_000;
/** A switchover begins only if the standby applies a write of the primary within this time. */
const catchUpMs = 5_000;
/** A standby under load often applies writes a few seconds late. */
const applyLagMsMax = 10_000;

const behind = (detail: string): Readiness => ({word: 'behind', detail});

export async function checkStandby(
  replication: Replication,
  act: OcfAct,
  pairing: Pairing,
): Promise<StandbyCheck> {
  // The primary is asked first, so that a standby which keeps up has all that the primary stated.
  const source = await replication.on(act, pairing.primary);
  const own = await replication.own(act);
  if (!isState(own)) return {readiness: (own.busy ? behind : unknown)(own.fault)};
  if (own.link !== 'up') return {readiness: await checkLink(replication, act, pairing, own)};
  if (pairing.isCurrent()) replication.adrift = null;
  if (isState(source) && source.isPrimary)
    return checkPosition(replication, act, pairing, {source, first: own});
  if (pairing.isCurrent() && 'unknown' in replication.lacks) replication.lacks = {};
  if (pairing.isForMove && source !== null && !isState(source) && source.busy !== undefined)
    return {readiness: behind(`on ${pairing.primary}, ${source.fault}`)};
  const detail = `it replicates, but ${pairing.primary} has not stated its position`;
  return {readiness: lateness(own) ?? {word: 'ready', detail}};
}

async function checkLink(
  replication: Replication,
  act: OcfAct,
  {primary, isCurrent}: Pairing,
  {link, error}: ServerState,
): Promise<Readiness> {
  const why = error === '' ? '' : `: ${error}`;
  if (link === 'stopped') {
    const detail = `its replication has stopped${why}`;
    if (isCurrent()) replication.adrift = detail;
    return {...notReady(detail), bars: true};
  }
  // The link also goes down when the primary dies. It counts against the standby only if the
  // primary still accepts writes afterwards.
  const source = await replication.on(act, primary);
  if (isState(source) && source.isPrimary && isCurrent()) replication.lacks = unknownEnd;
  return link === 'syncing'
    ? behind(`it is fetching all data from ${primary}`)
    : notReady(`it is not connected to the primary${why}`);
}

async function checkPosition(
  replication: Replication,
  act: OcfAct,
  {primary, isForMove, isCurrent}: Pairing,
  {source, first}: {readonly source: ServerState; readonly first: ServerState},
): Promise<StandbyCheck> {
  const hasCaughtUp = ({applied, received}: ServerState): boolean =>
    contains(isForMove ? applied : received, source.end);
  const limitMs = Math.min(isForMove ? catchUpMs : arrivalMs, act.context.deadline.leftMs / 2);
  const look = () => replication.own(act).then((one) => (isState(one) ? one : first));
  const own = hasCaughtUp(first) ? first : await poll(act, limitMs, look, hasCaughtUp);
  const hasReceived = contains(own.received, source.end);
  if (isCurrent()) replication.lacks = hasReceived ? {} : (source.confirmed ?? {});
  if (hasReceived) replication.server.storage?.inherit(source.applied);
  const amount = missing(first.received, source.end);
  const isBytes = replication.server.unit === 'bytes';
  const lag = isBytes ? {lagBytes: amount} : {lagMs: own.applyLagMs ?? 0};
  const lacks = amount === 0 ? {} : isBytes ? {bytes: amount} : null;
  const copy = {writer: primary, isWhole: true, lacks};
  const loss = isBytes ? formatBytes(amount, 1_000) : `${amount} of its transactions`;
  const detail =
    amount === 0
      ? `it has received all writes of ${primary}, so a failover now would lose nothing`
      : `it lags behind ${primary}, so a failover now would lose up to ${loss}`;
  if (hasCaughtUp(own)) return {lag, readiness: {word: 'ready', detail, ...lateness(own), copy}};
  // A switchover is refused once this text has stayed the same for a while, so it has no figure.
  const slow = `it does not apply the writes of ${primary} within ${catchUpMs / 1_000} s`;
  return {lag, readiness: {...behind(isForMove ? slow : detail), copy}};
}

function lateness({applyLagMs = 0}: ServerState): Readiness | null {
  if (applyLagMs <= applyLagMsMax) return null;
  return behind(`it applies the writes that it has received ${applyLagMs / 1_000} s late`);
}
