/** Computes the alarms about the witness, the etcd server that stores the nodes' leases. */

import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {holdsWitnessLease} from '../../ownership/witness.ts';
import type {Engine} from '../../state/state.ts';

/**
 * Returns the alarm for the witness, or null. If it does not respond, the alarm is raised after
 * half of the lease time, so that a single lost response does not cause one. Any other fault raises
 * the alarm at once.
 */
export function witnessAlarm(engine: Engine): Alarm | null {
  const {witness, config, nowMs} = engine;
  if (config.witness === null) return null;
  const {ttlMs} = config.witness;
  // `bornMs` is when this daemon began to use the witness, and `holdsWitnessLease` is true while
  // this node has a lease there.
  const {fault, answeredMs, bornMs} = witness;
  const isUnansweredTooLong = nowMs - (answeredMs ?? bornMs) > ttlMs / 2;
  const isLeaseAlarmDue =
    fault === null ? !holdsWitnessLease(engine) && nowMs - bornMs > ttlMs : isUnansweredTooLong;
  const failed = (text: string) =>
    alarmOf('ARBITER_FAILED', text, ['ha witness check', 'ha check']);
  const mayRecover = fault === null || fault.kind === 'unreachable';
  // The lease gives no reason for an alarm yet, but the witness may be refusing writes.
  if (!isLeaseAlarmDue && mayRecover) {
    if (witness.write.fault === null) return null;
    const text = 'the witness refuses writes, so it permits no takeover';
    return failed(`${text}: ${witness.write.fault.detail}`);
  }
  // `markedUs` is set if another node has recorded on the witness that it takes over from this one.
  const noLeaseText =
    witness.markedUs === null
      ? 'the witness holds no lease for this node, because the old one has expired'
      : 'another node has told the witness that it takes over, so this node cannot get a ' +
        'lease for its services';
  const text =
    fault === null ? noLeaseText : `the witness cannot be used (${fault.kind}: ${fault.detail})`;
  const alarm = failed(text);
  return mayRecover ? alarm : {...alarm, severity: 'critical'};
}

/** Adds the witness's warnings about its disk space, its certificate and its version. */
export function addWitnessWarnings(current: Map<string, Alarm>, {witness}: Engine): void {
  const {space, certificate, version} = witness.warnings;
  const remedies = ['ha witness check'];
  const add = (alarm: Alarm): void => {
    current.set(alarm.code, {...alarm, text: `the witness reports: ${alarm.text}`});
  };
  if (space !== undefined) add(alarmOf('WITNESS_SPACE', space, remedies));
  if (certificate !== undefined) add(alarmOf('WITNESS_CERTIFICATE', certificate, remedies));
  if (version !== undefined) add(alarmOf('WITNESS_VERSION', version, remedies));
}
