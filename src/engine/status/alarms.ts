/**
 * Raises and clears alarms. An alarm lasts as long as its cause, and lists commands that an
 * operator can run.
 *
 * No event raises or clears an alarm directly. Instead, `refreshAlarms` takes these steps at each
 * heartbeat:
 * 1. It computes all alarms anew, each under a key such as `silent/node2`. The alarms about this
 *    node are defined here, and most others in the files named alarms-*.ts.
 * 2. It clears each previous alarm whose key is missing now.
 * 3. It raises each alarm whose key is new. The journal and the log record both changes.
 *
 * For example, node2 becomes unreachable, so the key `silent/node2` appears on node1 and
 * PEER_SILENT is raised. When node2's heartbeats arrive again, the key disappears and the alarm is
 * cleared.
 *
 * An *absence* is one of the two alarms for a service that should run but is not seen running: DOWN
 * or NOT_KNOWN. The *guard* is the process that stops services when this node's lease expires.
 */

import {alarmOf, alarms, type Alarm} from '../../base/common/problem-codes.ts';
import {removalAlarms} from '../resources/removed-addresses.ts';
import {healthAlarms, keptAlarms, roleAlarms} from './health-alarms.ts';
import {hasQuorum, quorumSize} from '../../ownership/quorum.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {pingText} from '../placement/ping.ts';
import type {Cause} from '../../base/common/words.ts';
import type {Engine} from '../../state/state.ts';
import type {AlarmView} from '../../state/view.ts';
import {pingReachable} from '../../state/ping.ts';
import {isOfAbsence, isOutage} from '../../base/common/outage.ts';
import {failingOf} from '../service/failing.ts';
import {restartAlarm} from './inventory-view.ts';
import {addPeerAlarms, duplicateAlarm} from './alarms-peers.ts';
import {witnessAlarm, addWitnessWarnings} from './alarms-witness.ts';
import {addServiceAlarms, addSharedResourceAlarm, reachAlarm} from './alarms-services.ts';
import {downAlarm, isMissing, absenceCodeOf, downKey, whyDown} from './alarms-outage.ts';

const resourceAlarmSources = [healthAlarms, roleAlarms, keptAlarms, removalAlarms];

/** Recomputes all alarms, and records those that have begun or ended. */
export function refreshAlarms(engine: Engine): void {
  const current = currentAlarms(engine);
  for (const key of engine.alarms.keys()) {
    if (!current.has(key)) clearAlarm(engine, key);
  }
  for (const [key, alarm] of current) {
    const known = engine.alarms.get(key);
    const sinceMs = known?.sinceMs ?? engine.nowMs;
    engine.alarms.set(key, {...alarm, sinceMs});
    // An existing alarm is recorded again if it has begun or ceased to mean an outage.
    if (known === undefined || isOutage(known) !== isOutage(alarm)) raise(engine, alarm);
  }
}

/** Returns the current alarms with their ages, for the status. */
export function alarmViews(engine: Engine): readonly AlarmView[] {
  return [...engine.alarms]
    .filter(([key, alarm]) => !hasCauseEnded(engine, key, alarm))
    .map(([, {sinceMs, ...alarm}]) => ({...alarm, ageMs: engine.nowMs - sinceMs}));
}

/**
 * Returns true if an alarm's cause has already ended. Alarms are cleared only at the next
 * heartbeat, so until then the status hides those that would contradict the node and service states
 * that it shows, or the reply to a command that has just finished.
 */
function hasCauseEnded(engine: Engine, key: string, {code, service}: Alarm): boolean {
  if (isOfAbsence(code)) {
    const about = service === undefined ? undefined : engine.byName.get(service);
    return (
      about !== undefined && (!isMissing(engine, about) || absenceCodeOf(engine, about) !== code)
    );
  }
  // Of the other alarms, only these three about a peer are recomputed for the status.
  if (code !== 'CONFIG_SKEW' && code !== 'FENCE_FAILED' && code !== 'PEER_SILENT') return false;
  const current = new Map<string, Alarm>();
  for (const peer of engine.peers.values()) addPeerAlarms(current, engine, peer);
  return !current.has(key);
}

/** Records and logs that an alarm has begun. */
function raise(engine: Engine, alarm: Alarm): void {
  const why = cause(alarms[alarm.code].reason, `${alarm.code}: ${alarm.text}`);
  logAlarm(engine, alarm, {why, raised: true});
}

/** Removes an alarm, and records and logs that it has ended. */
function clearAlarm(engine: Engine, key: string): void {
  const alarm = engine.alarms.get(key);
  engine.alarms.delete(key);
  if (alarm === undefined) return;
  const why = cause(alarms[alarm.code].reason, `${alarm.code} is over`);
  logAlarm(engine, alarm, {why, raised: false});
}

/**
 * Writes the beginning (`raised`) or end of an alarm to the journal and the log. The record of an
 * outage or a resource fault also gets details about its cause.
 */
function logAlarm(
  engine: Engine,
  {code, severity, service: name}: Alarm,
  {why, raised}: {readonly why: Cause; readonly raised: boolean},
): void {
  const about = name === undefined ? null : (engine.byName.get(name) ?? null);
  const outageDetails =
    raised && isOfAbsence(code) && about !== null ? {because: whyDown(about).reason} : {};
  const isResourceFault = ['RESOURCE_BROKEN', 'RESOURCE_UNKNOWN', 'NOT_SERVING'].includes(code);
  const faultDetails = raised &&
    isResourceFault &&
    about !== null && {severity, ...failingOf(engine, about)};
  // This alarm outlasts the fault, because a recovered interface is not trusted at once.
  const reach = code === 'CLIENTS_CUT_OFF' ? about?.reach : undefined;
  const isCut = raised && severity !== 'warning';
  const endedMs = isCut ? undefined : reach?.endedMs;
  const endDetails = endedMs !== undefined && {
    ...(raised && {severity}),
    endedAgoMs: Math.round(engine.nowMs - endedMs),
  };
  // It is raised only at the next heartbeat after the fault was seen.
  const cutMs = isCut ? reach?.cutMs : undefined;
  const cutDetails = cutMs !== undefined && {failingMs: Math.round(engine.nowMs - cutMs)};
  const data = {code, raised, ...outageDetails, ...faultDetails, ...cutDetails, ...endDetails};
  record(engine, {kind: 'alarm', service: name ?? null, cause: why, data});
  const level = severity === 'critical' ? 'alarm' : 'warning';
  notice(engine, raised ? level : 'info', about, why);
}

/**
 * Finds all current alarms. This runs at every heartbeat for all services, so it must be fast for a
 * healthy service.
 */
function currentAlarms(engine: Engine): ReadonlyMap<string, Alarm> {
  const current = new Map<string, Alarm>();
  if (engine.duplicateNode)
    current.set(
      'dup',
      duplicateAlarm(
        `another machine also uses the name ${engine.node}. Neither of them starts services`,
      ),
    );
  if (engine.storageFault !== null) {
    const text = `${engine.storageFault}. This node starts no service until it can save its state`;
    current.set('persist', alarmOf('PERSIST_FAILED', text, ['df -h', 'mount | grep ro,']));
  }
  const {state, detail, config} = engine.watchdog;
  if (state === 'failed') {
    const device = config?.device ?? '/dev/watchdog';
    const remedies = [`ls -l ${device}`, 'ha check'];
    const text = `the watchdog cannot be used: ${detail}`;
    const alarm = alarmOf('WATCHDOG_FAILED', text, remedies);
    const severity = config?.mode === 'required' ? 'critical' : 'warning';
    current.set('watchdog', {...alarm, severity});
  }
  if (engine.guard.state === 'failed') {
    const text = `the guard process is not running on this node (${engine.guard.detail})`;
    current.set('guard', alarmOf('GUARD_FAILED', text, ['ha events', 'df -h /var/run']));
  }
  const targets = engine.config.pings.get(engine.node);
  if (targets !== undefined && pingReachable(engine) === false) {
    const remedies = ['ha hb', `ping ${targets.targets[0]}`];
    current.set('ping', alarmOf('PING_UNANSWERED', pingText(engine, targets), remedies));
  }
  for (const service of engine.services) {
    const down = downAlarm(engine, service);
    if (down !== null) current.set(downKey(service, down.code), down);
    addServiceAlarms(current, engine, service);
    addSharedResourceAlarm(current, engine, service);
    for (const alarmsOf of resourceAlarmSources) {
      for (const alarm of alarmsOf(engine, service)) {
        current.set(`${alarm.code}/${service.config.name}`, alarm);
      }
    }
    const restart = restartAlarm(engine, service);
    if (restart !== null) current.set(`${restart.code}/${service.config.name}`, restart);
    const cutOff = reachAlarm(engine, service);
    if (cutOff !== null) current.set(`clients/${service.config.name}`, cutOff);
  }
  for (const peer of engine.peers.values()) addPeerAlarms(current, engine, peer);
  const witness = witnessAlarm(engine);
  if (witness !== null) current.set('arbiter', witness);
  if (engine.config.witness !== null) addWitnessWarnings(current, engine);
  if (
    hasQuorum(engine) === false &&
    engine.nowMs - engine.startedMs > engine.config.timing.deadMs
  ) {
    const text =
      `this node has no quorum, because it reaches fewer than ${quorumSize(engine)} ` +
      'nodes, counting itself';
    current.set('quorum', alarmOf('NO_QUORUM', text, ['ha hb', 'ha events']));
  }
  return current;
}
