/** Computes the alarms about the witness, the etcd server that stores the nodes' leases. */

import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {mediumOf, type Engine} from '../../state/state.ts';
import {witnessState} from '../stores/witness-state.ts';

/**
 * Returns the alarm for the witness, or null. If it does not respond, the alarm is raised after
 * half of the lease time, so that a single lost response does not cause one. A fault that needs an
 * operator raises the alarm at once.
 */
export function witnessAlarm(engine: Engine): Alarm | null {
  const state = witnessState(engine);
  if (state?.isLasting !== true) return null;
  const text =
    state.fault === null
      ? `the witness refuses writes, so it permits no takeover: ${state.writeFault}`
      : `the witness cannot be used (${state.fault})`;
  const alarm = alarmOf('ARBITER_FAILED', text, ['ha witness check', 'ha check']);
  return state.needsOperator ? {...alarm, severity: 'critical'} : alarm;
}

/** Adds the witness's warnings about its disk space, its certificate and its version. */
export function addWitnessWarnings(current: Map<string, Alarm>, engine: Engine): void {
  const {witness} = mediumOf(engine, engine.config.witness!.id);
  const {space, certificate, version} = witness?.warnings ?? {};
  const remedies = ['ha witness check'];
  const add = (alarm: Alarm): void => {
    current.set(alarm.code, {...alarm, text: `the witness reports: ${alarm.text}`});
  };
  if (space !== undefined) add(alarmOf('WITNESS_SPACE', space, remedies));
  if (certificate !== undefined) add(alarmOf('WITNESS_CERTIFICATE', certificate, remedies));
  if (version !== undefined) add(alarmOf('WITNESS_VERSION', version, remedies));
}
