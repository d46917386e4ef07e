/**
 * Raises and clears alarms. An alarm lasts as long as its cause, and lists commands that an
 * operator can run. The journal records when each alarm begins and ends.
 *
 * At each heartbeat, all alarms are computed anew and compared with the previous ones by their
 * keys, such as `silent/node2`. An *absence* is one of the two alarms for a service that should run
 * but is not seen running: DOWN or NOT_KNOWN.
 */

import {whyStaysOff} from '../proof/switch-on.ts';
import {alarmOf, alarms, type Alarm} from '../../base/common/problem-codes.ts';
import {doubleText} from '../../config/service/claims.ts';
import {rivalriesOf} from '../../config/service/rivals.ts';
import {healthOf, isToBlame} from './link-losses.ts';
import {holdsWitnessLease} from '../../ownership/arbiter.ts';
import {removalAlarms} from '../resources/removed-addresses.ts';
import {healthAlarms, roleAlarms} from './health-alarms.ts';
import {turnedAwayText} from '../../ownership/listening.ts';
import {hasQuorum, isExcludedAsDead, majorityOf} from '../../ownership/quorum.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {pingText} from '../proof/ping.ts';
import {activeStates, type Cause, type ServiceState} from '../../base/common/words.ts';
import {isAlive, isTooOld, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, type Engine} from '../../state/state.ts';
import type {AlarmView} from '../../state/view.ts';
import {pingReachable} from '../../state/ping.ts';
import {disqualifiedFor} from '../../ownership/medium-trust.ts';
import {slotDoubt} from '../../ownership/slot-trust.ts';
import {agreesOnFiles} from './change-view.ts';
import {isUpState, needsOf} from '../placement/relations.ts';
import {tooOldText} from '../../base/common/too-old.ts';
import {ordersAbout} from '../../state/order-record.ts';
import {absences, isOfAbsence, isOutage} from '../../base/common/outage.ts';
import {failingOf} from '../service/failing.ts';
import {unheardRunners} from './unheard.ts';
import {hasStandbyResourceUp} from '../service/removed.ts';
import {successorsOf, restartAlarm} from './inventory-view.ts';

const resourceAlarmSources = [healthAlarms, roleAlarms, removalAlarms];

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
  const down =
    raised && isOfAbsence(code) && about !== null ? {because: whyDown(about).reason} : {};
  const isOfChecks = code === 'RESOURCE_BROKEN' || code === 'RESOURCE_UNKNOWN';
  const away = raised && isOfChecks && about !== null && {severity, ...failingOf(engine, about)};
  const data = {code, raised, ...down, ...away};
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
        `another machine also uses the name ${engine.node}; neither of them starts services`,
      ),
    );
  if (engine.storageFault !== null) {
    const text = `${engine.storageFault}: this node starts no service until it can save its state`;
    current.set('persist', alarmOf('PERSIST_FAILED', text, ['df -h', 'mount | grep ro,']));
  }
  const {state, detail, config} = engine.watchdog;
  if (state === 'failed') {
    const device = config?.device ?? '/dev/watchdog';
    const remedies = [`ls -l ${device}`, 'ha check'];
    const text = `the watchdog can not be used: ${detail}`;
    const alarm = alarmOf('WATCHDOG_FAILED', text, remedies);
    const severity = config?.mode === 'required' ? 'critical' : 'warning';
    current.set('watchdog', {...alarm, severity});
  }
  if (engine.guard.state === 'failed') {
    const text = `no guard enforces the lease of this node: ${engine.guard.detail}`;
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
  const arbiter = arbiterAlarm(engine);
  if (arbiter !== null) current.set('arbiter', arbiter);
  if (engine.config.arbiter !== null) addWitnessWarnings(current, engine);
  if (
    hasQuorum(engine) === false &&
    engine.nowMs - engine.startedMs > engine.config.timing.deadMs
  ) {
    const text =
      `this node has no majority: it reaches fewer than ${majorityOf(engine)} ` +
      'nodes, counting itself';
    current.set('quorum', alarmOf('NO_QUORUM', text, ['ha hb', 'ha explain SVC']));
  }
  return current;
}

/**
 * Returns the alarm for the witness (`arbiter`), or null. If it does not respond, the alarm is
 * raised after half of the lease time, so that a single lost response does not cause one. Any other
 * fault raises the alarm at once.
 */
function arbiterAlarm(engine: Engine): Alarm | null {
  const {arbiter, config, nowMs} = engine;
  if (config.arbiter === null) return null;
  const {ttlMs} = config.arbiter;
  // `bornMs` is when this daemon began to use the witness, and `holdsWitnessLease` is true while
  // this node has a lease there.
  const {fault, answeredMs, bornMs} = arbiter;
  const isLasting = nowMs - (answeredMs ?? bornMs) > ttlMs / 2;
  const isLeaseAlarmDue =
    fault === null ? !holdsWitnessLease(engine) && nowMs - bornMs > ttlMs : isLasting;
  const failed = (text: string) =>
    alarmOf('ARBITER_FAILED', text, ['ha witness check', 'ha check']);
  // The lease gives no reason for an alarm yet, but the witness may be refusing writes.
  if (!isLeaseAlarmDue && (fault === null || fault.kind === 'unreachable')) {
    if (arbiter.write.fault === null) return null;
    const text = 'the witness takes no writes, so it permits no takeover';
    return failed(`${text}: ${arbiter.write.fault.detail}`);
  }
  // `markedUs` is set if another node has written a takeover claim against this node.
  const dead =
    arbiter.markedUs === null
      ? 'the lease of this node on the witness has ended, and it has no new one yet'
      : 'another node has told the witness that it takes over, so this node can not get a ' +
        'lease for its services';
  const text =
    fault === null
      ? dead
      : `the witness can not be used for leases or takeovers (${fault.kind}): ${fault.detail}`;
  const alarm = failed(text);
  const mayRecover = fault === null || fault.kind === 'unreachable';
  return mayRecover ? alarm : {...alarm, severity: 'critical'};
}

/** Adds the witness's warnings about its disk space, its certificate and its version. */
function addWitnessWarnings(current: Map<string, Alarm>, {arbiter}: Engine): void {
  const {space, certificate, version} = arbiter.warnings;
  const remedies = ['ha witness check'];
  const add = (alarm: Alarm): void => {
    current.set(alarm.code, {...alarm, text: `the witness reports: ${alarm.text}`});
  };
  if (space !== undefined) add(alarmOf('WITNESS_SPACE', space, remedies));
  if (certificate !== undefined) add(alarmOf('WITNESS_CERTIFICATE', certificate, remedies));
  if (version !== undefined) add(alarmOf('WITNESS_VERSION', version, remedies));
}

function duplicateAlarm(text: string): Alarm {
  return alarmOf('DUP_NODE', text, ['uname -n', 'ha check']);
}

/**
 * Adds the alarms for a removed service that still runs, for a split brain (`isSplitBrain`), and
 * for a failed stop.
 */
function addServiceAlarms(
  current: Map<string, Alarm>,
  engine: Engine,
  service: ServiceRuntime,
): void {
  const {node} = engine;
  const {name, removed} = service.config;
  const isPartlyUp = service.state === 'UNKNOWN' && service.probe?.partial === true;
  if (
    removed === true &&
    (isUpState(service.state) || isPartlyUp || hasStandbyResourceUp(service))
  ) {
    const successors = successorsOf(engine, service).join(', ');
    const text =
      `${name} is no longer configured, but still runs on ${node}; it is neither repaired nor ` +
      `taken over${successors === '' ? '' : `, and ${successors} can not start until it stops`}`;
    const force = hasStandbyResourceUp(service) ? ' --force' : '';
    const remedies = [`ha stop ${name} --node ${node}${force}`, 'ha config rollback'];
    current.set(`removed/${name}`, {...alarmOf('NOT_CONFIGURED', text, remedies), service: name});
  }
  if (service.isSplitBrain) {
    const text =
      service.freeze === null
        ? `${name} runs here and on another node. This node keeps running ${name}. ` +
          `The other node stops ${name} automatically, unless ${name} is frozen on that node`
        : `${name} runs on two nodes; ` +
          'it is frozen on this node until an operator chooses which node keeps it';
    const remedies = [`ha freeze-stop ${name} --node NODE`, `ha unfreeze ${name}`];
    current.set(`dual/${name}`, {...alarmOf('DUAL_ACTIVE', text, remedies), service: name});
  }
  if (service.state === 'STOP_FAILED') {
    const text = `${name} could not be stopped here and may still run`;
    const remedies = [`ha stop ${name}`, `ha clear ${name} --confirm-stopped`];
    current.set(`stop/${name}`, {...alarmOf('STOP_FAILED', text, remedies), service: name});
  }
}

/**
 * Adds the alarm for two services that are configured with the same resource. Only the service
 * whose name sorts later gets it, so that it appears once.
 */
function addSharedResourceAlarm(
  current: Map<string, Alarm>,
  engine: Engine,
  {config}: ServiceRuntime,
): void {
  const {name} = config;
  if (!engine.contests.has(name)) return;
  for (const rivalry of rivalriesOf(engine.contests, name)) {
    if (rivalry.theirs.service.name > name) continue;
    const text = `${doubleText(rivalry)}; neither service starts while the other may hold it`;
    current.set(`twice/${name}`, {...alarmOf('CLAIMED_TWICE', text, ['ha check']), service: name});
    return;
  }
}

/**
 * Adds the alarms about one peer: its configuration, a duplicate of its name, its slots on the
 * heartbeat disks, its fencing, and the links to it.
 */
function addPeerAlarms(current: Map<string, Alarm>, engine: Engine, peer: PeerRuntime): void {
  const alive = peer.state === 'alive' || peer.state === 'degraded';
  if (peer.greeting === 'turned-away' && !isExcludedAsDead(engine, peer)) {
    const text = `${turnedAwayText(peer)}; nothing is started here`;
    const remedies = ['systemctl disable --now ha', `ha join ${peer.name}`];
    current.set(`skew/${peer.name}`, alarmOf('CONFIG_SKEW', text, remedies));
    // Skip the other alarms. A peer that rejects this node is unreachable only from here, so the
    // operator must not be advised to confirm it dead.
    return;
  }
  // A reachable peer reports its configuration. For an unreachable one, `isSkewed` says that it may
  // have a different one.
  if (alive ? !agreesOnFiles(engine, peer) : peer.state === 'silent' && peer.isSkewed) {
    const how =
      peer.configReport === null
        ? `this daemon has not heard from ${peer.name} yet, ` +
          `and ${peer.name} might have a different configuration`
        : `the configuration of ${peer.name} differs from ours`;
    const text = `${how}; nothing is started or taken over automatically`;
    const alarm = isTooOld(peer)
      ? alarmOf('CONFIG_SKEW', tooOldText(peer.name), [])
      : alarmOf('CONFIG_SKEW', text, ['ha config diff']);
    current.set(`skew/${peer.name}`, alarm);
  }
  if (engine.peerView.hasStranger(peer.name, engine.nowMs)) {
    const text = `two machines use the name ${peer.name}; no service starts until this is fixed`;
    current.set(`dup/${peer.name}`, {...duplicateAlarm(text), node: peer.name});
  }
  for (const {id} of engine.config.disks) {
    // A disk is evidently not shared if the peer's slot stayed unchanged (`isStill`) while its
    // network heartbeats arrived.
    const isDisqualified = disqualifiedFor(engine, id, peer) !== null;
    if (!isDisqualified && peer.slots.get(id)?.isStill !== true) continue;
    const text = `${id} proves nothing: ${slotDoubt(engine, peer, id) ?? ''}`;
    const alarm = alarmOf('DISK_NOT_SHARED', text, ['ha hb']);
    current.set(`still/${peer.name}/${id}`, {...alarm, node: peer.name, part: id});
  }
  // A node that has announced maintenance causes no alarm for being unreachable until the announced
  // time has passed.
  if (peer.keepingUntilMs !== null && engine.nowMs < peer.keepingUntilMs) return;
  addFenceAlarm(current, peer);
  const staysOff = whyStaysOff(engine, peer);
  if (staysOff !== null) {
    const alarm = alarmOf('STAYS_OFF', staysOff, ['ha events']);
    current.set(`off/${peer.name}`, {...alarm, node: peer.name});
  }
  if (alive && !peer.fence.lied) addFenceTestAlarms(current, peer);
  if (peer.state === 'silent') {
    const text = `${peer.name} is silent`;
    current.set(
      `silent/${peer.name}`,
      alarmOf('PEER_SILENT', text, ['ha hb', `ha confirm-dead ${peer.name} --i-have-checked`]),
    );
  }
  // Report failed links to a node that is still reachable.
  if (peer.state !== 'degraded') return;
  const seen = healthOf(engine, peer);
  if (!seen.some((one) => isToBlame(one, seen))) return;
  const good = seen.filter(({state}) => state === 'up' || state === 'held-down').length;
  if (engine.media.length > 1 && good === 1) {
    const text = `only one of ${engine.media.length} links to ${peer.name} still works`;
    current.set(`jeopardy/${peer.name}`, {
      ...alarmOf('JEOPARDY', text, ['ha hb']),
      node: peer.name,
    });
  } else {
    const text = `${good} of ${engine.media.length} links to ${peer.name} work properly`;
    current.set(`degraded/${peer.name}`, {
      ...alarmOf('DEGRADED', text, ['ha hb']),
      node: peer.name,
    });
  }
}

/**
 * Adds an alarm if fencing the peer has failed, or if the peer sent heartbeats after its fence
 * device had reported it off (`lied`).
 */
function addFenceAlarm(current: Map<string, Alarm>, {name, fence}: PeerRuntime): void {
  if (fence.lied) {
    const text =
      `${name} kept sending heartbeats after its fence device reported "off": ` +
      'the device can not be trusted';
    const remedies = ['ha check', `ha fence ${name} --yes`];
    current.set(`lied/${name}`, {...alarmOf('FENCE_LIED', text, remedies), node: name});
  } else if (fence.state === 'failed') {
    const text = `${name} could not be fenced: ${fence.detail}`;
    const remedies = ['ha check', `ha fence ${name} --yes`];
    current.set(`fence/${name}`, {...alarmOf('FENCE_FAILED', text, remedies), node: name});
  }
}

/**
 * Adds an alarm for each fence device that fails its test, even if a takeover could use another
 * proof, such as a lease.
 */
function addFenceTestAlarms(current: Map<string, Alarm>, {name, fence}: PeerRuntime): void {
  for (const {last} of fence.power.tests) {
    if (last === null || last.check.word === 'ready') continue;
    const {about, detail} = last.check;
    const remedies = ['ha check', 'ha daemon reload'];
    const alarm = alarmOf('FENCE_UNSURE', `[${about}]: ${detail}`, remedies);
    current.set(about, {...alarm, node: name, part: about});
  }
}

/**
 * Returns the alarm for a service that runs here although clients cannot reach it. If the service
 * cannot move to another node, the alarm says why. If a move is scheduled, the alarm does not say
 * so, because other nodes show a copy of its text, which would be wrong if the move were cancelled.
 */
function reachAlarm({node}: Engine, {state, reach, config}: ServiceRuntime): Alarm | null {
  if (reach.reported !== 'unreachable' || !isUpState(state)) return null;
  const {name} = config;
  const held = reach.dueMs === null ? reach.waiting : null;
  const text = `clients can not reach ${name} on ${node}: ${held?.detail ?? reach.detail}`;
  return {...alarmOf('CLIENTS_CUT_OFF', text, [`ha explain ${name}`, 'ha hb']), service: name};
}

/**
 * The alarm DOWN is raised after this many dead times, when no takeover can still be in progress.
 * It is needed because many causes of an outage, such as a frozen node, raise no other alarm.
 */
const downAlarmDeadTimes = 6;

/**
 * Returns the alarm if the service should run but is down. Must be called at every heartbeat,
 * because it also keeps track of how long the service has been down.
 */
function downAlarm(engine: Engine, service: ServiceRuntime): Alarm | null {
  if (!isMissing(engine, service)) {
    service.downSinceMs = null;
    return null;
  }
  service.downSinceMs ??= engine.nowMs;
  // Do not raise a new alarm while the service, or one that it needs, is being started. An alarm
  // that already exists continues.
  if (!absences.some((code) => engine.alarms.has(downKey(service, code)))) {
    if (dependenciesOf(engine, service).some((one) => isBeingStarted(engine, one)))
      service.downSinceMs = engine.nowMs;
    const isOld =
      engine.nowMs - service.downSinceMs >= downAlarmDeadTimes * engine.config.timing.deadMs;
    if (!isOld || isBeingStarted(engine, service)) return null;
  }
  const {name} = service.config;
  const {detail} = whyDown(service);
  const text = `${name} is not running on any reachable node: ${detail}`;
  return {...alarmOf(absenceCodeOf(engine, service), text, [`ha explain ${name}`]), service: name};
}

/**
 * Returns true if the service is being started on some node. That includes the wait before a
 * promotion, during which an instance may first have to be started as a standby.
 */
function isBeingStarted(engine: Engine, service: ServiceRuntime): boolean {
  const {state, ready, waiting} = service;
  if (ready.election !== undefined && waiting?.reason === 'waiting-for-probe') return true;
  return isStarting(state) || isStateOnSomePeer(engine, service, isStarting);
}

/**
 * Returns the services that this one needs, directly or indirectly, through `parents` or
 * `hard_affinity`.
 */
function dependenciesOf({byName}: Engine, service: ServiceRuntime): readonly ServiceRuntime[] {
  const all = new Set([service]);
  for (const {config} of all) {
    for (const one of needsOf(config).flatMap((name) => byName.get(name) ?? [])) all.add(one);
  }
  return [...all].slice(1);
}

/** Returns true if the service should be running, but no reachable node may be running it. */
function isMissing(engine: Engine, service: ServiceRuntime): boolean {
  if (
    mayBeRunning(service.state) ||
    !isExpectedToRun(engine, service) ||
    isStateOnSomePeer(engine, service, mayBeRunning)
  )
    return false;
  // A service is not missing during its node's announced maintenance, because it keeps running
  // there without a daemon.
  const unheard = unheardRunners(engine, service);
  return !unheard.some(({keepingUntilMs}) => engine.nowMs < (keepingUntilMs ?? -Infinity));
}

/** Returns NOT_KNOWN if an unreachable node may be running the service, and otherwise DOWN. */
function absenceCodeOf(engine: Engine, service: ServiceRuntime): (typeof absences)[number] {
  return unheardRunners(engine, service).length > 0 ? 'NOT_KNOWN' : 'DOWN';
}

const downKey = ({config}: ServiceRuntime, code: string): string => `${code}/${config.name}`;

/** Returns why the service does not start. */
function whyDown(service: ServiceRuntime): Cause {
  return service.waiting ?? service.cause;
}

/**
 * True if the service is expected to run, so that an outage deserves an alarm. False if an operator
 * has stopped or frozen the service, or has yet to start it.
 */
function isExpectedToRun({standing}: Engine, {freeze, config, epoch}: ServiceRuntime): boolean {
  if (config.flex?.target === 0 || config.removed === true) return false;
  if (freeze !== null) return false;
  if (config.orchestrate === 'ha') return true;
  return epoch > 0 && ordersAbout(standing.record, config.name).length === 0;
}

/**
 * True if a node in this state prevents the DOWN alarm, because the service is or could be running
 * there. That includes uncertain states such as UNKNOWN, which have their own alarms. It does not
 * include STARTING.
 */
function mayBeRunning(state: ServiceState): boolean {
  return state !== 'STARTING' && (activeStates.includes(state) || state === 'UNKNOWN');
}

const isStarting = (state: ServiceState): boolean => state === 'STARTING';

/** Returns true if some reachable peer reports a state of the service that satisfies `matches`. */
function isStateOnSomePeer(
  {peers}: Engine,
  service: ServiceRuntime,
  matches: (state: ServiceState) => boolean,
): boolean {
  return service.config.nodes.some((node) => {
    const peer = peers.get(node);
    return (
      peer !== undefined && isAlive(peer) && matches(claimOf(service, peer)?.state ?? 'UNKNOWN')
    );
  });
}
