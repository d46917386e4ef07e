/** Converts the faults that probes have found to alarms, one for each type of fault. */

import {keptAlarm} from '../../base/common/kept-alarm.ts';
import {alarmOf, type Alarm, type RecordedCode} from '../../base/common/problem-codes.ts';
import {promotedBy} from '../../replica/roles.ts';
import {atRest} from '../resources/health.ts';
import type {FaultKind, ResourceFault} from '../../state/resource-health.ts';
import {canStoreRecord, peerAwaitingStore, unstoredText} from '../../ownership/store-promise.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {commandsToRenew} from '../inventory/differences.ts';
import {isUpState} from '../placement/relations.ts';

/** Describes the alarm for one type of fault. `commands` returns the commands to suggest. */
interface KindOfAlarm {
  readonly kind: FaultKind;
  readonly code: RecordedCode;
  /** The words that describe the fault. The alarm's text is "SERVICE `says` on NODE: RESOURCES". */
  readonly says: string;
  readonly commands: (about: {
    readonly service: string;
    readonly node: string;
    readonly rids: string;
    /**
     * The commands that restart these resources. Empty if a restart would be refused or useless.
     */
    readonly restart: readonly string[];
  }) => readonly string[];
}

const kinds: readonly KindOfAlarm[] = [
  {
    kind: 'broken',
    code: 'RESOURCE_BROKEN',
    says: 'is broken',
    commands: ({service, restart}) => [`ha explain ${service}`, ...restart],
  },
  {
    kind: 'unknown',
    code: 'RESOURCE_UNKNOWN',
    says: 'has a resource whose state is unknown',
    commands: ({service}) => [`ha status ${service}`, `ha explain ${service}`],
  },
  {
    kind: 'unserved',
    code: 'NOT_SERVING',
    says: 'accepts no new clients',
    commands: ({service}) => [`ha status ${service}`],
  },
  {
    kind: 'impaired',
    code: 'IMPAIRED',
    says: 'has a degraded resource',
    commands: ({service}) => [`ha status ${service}`],
  },
  {
    kind: 'stray',
    code: 'STRAY_ADDRESS',
    says: 'does not run, but its address is still up',
    commands: ({service, node, rids}) => [`ha stop ${service} --rid ${rids} --node ${node}`],
  },
];

/** Returns the alarms for the resource faults of a service on this node. */
export function healthAlarms(engine: Engine, service: ServiceRuntime): readonly Alarm[] {
  const seen = service.faults.filter((one) => one.severity !== 'note' && isRelevant(service, one));
  if (seen.length === 0) return [];
  const frozen = (service.freeze ?? engine.facts.frozen ?? engine.facts.clusterFrozen) !== null;
  return kinds.flatMap(({kind, code, says, commands}) => {
    const faults = seen.filter((one) => one.kind === kind);
    if (faults.length === 0) return [];
    const severity = faults.some((one) => one.severity === 'critical') ? 'critical' : 'warning';
    const {name} = service.config;
    // A restart does not help if something else occupies what the resource needs (`thing-held`), or
    // if the program runs but keeps failing its check. The alarm then shows that reason instead of
    // the faults.
    const isRestartUseless = ['thing-held', 'check-fails'].includes(service.waiting?.reason ?? '');
    const waitCause = kind === 'broken' && isRestartUseless ? service.waiting : null;
    // A database and its primary role fail together, which is one fact for the reader.
    const distinct = faults.filter(
      (one) =>
        !faults.some(({rid, detail}) => rid === promotedBy(one.rid) && detail === one.detail),
    );
    const what = waitCause === null ? distinct.map(faultText).join('; ') : waitCause.detail;
    const text = `${name} ${says} on ${engine.node}: ${what}`;
    const rids = faults.map(({rid}) => rid);
    const helps = kind === 'broken' && !frozen && waitCause === null;
    const restart = helps ? commandsToRenew(engine, service, rids) : [];
    const remedies = commands({service: name, node: engine.node, rids: rids.join(','), restart});
    return [{code, severity, text, remedies, service: name}];
  });
}

/**
 * Returns the alarms that the local instance of a promotable resource reports about itself, as a
 * primary or as a standby. An example is commits that are waiting for a synchronous standby.
 */
export function roleAlarms(engine: Engine, runtime: ServiceRuntime): readonly Alarm[] {
  const {node} = engine;
  const {probe, state, config} = runtime;
  const {name: service} = config;
  const alarms: Alarm[] = [];
  const reported = (key: 'commitsWait' | 'warning'): string | undefined =>
    probe?.resources.find(({replica}) => replica?.[key] !== undefined)?.replica?.[key];
  const waits = reported('commitsWait');
  const strict = probe?.resources.find(({replica}) => replica?.lacksStandby === true);
  if (strict !== undefined && isUpState(state)) {
    const text =
      `commits of ${service} are waiting on ${node}: ${waits}. Bring a standby back. To accept ` +
      `commits that only ${node} has instead, run this there: ha config set ${service} --kw ` +
      `${promotedBy(strict.rid) ?? strict.rid}.synchronous_strict=no`;
    alarms.push({...alarmOf('COMMITS_WAITING', text, [`ha explain ${service}`]), service});
  } else if (waits !== undefined && isUpState(state)) {
    const relying = canStoreRecord(engine) ? null : peerAwaitingStore(engine, runtime);
    const why = relying === null ? waits : unstoredText(relying);
    const text = `commits of ${service} are waiting on ${node}: ${why}`;
    // The status offers the same command for any node that is merely unreachable.
    const confirm =
      relying?.state === 'dead' ? [`ha confirm-dead ${relying.name} --i-have-checked`] : [];
    const remedies = [`ha explain ${service}`, ...confirm];
    alarms.push({...alarmOf('COMMITS_WAITING', text, remedies), service});
  }
  const warning = reported('warning');
  if (warning !== undefined) {
    const text = `${service} has a degraded resource on ${node}: ${warning}`;
    alarms.push({...alarmOf('IMPAIRED', text, [`ha explain ${service}`]), service});
  }
  return alarms;
}

/** Returns an alarm if the service's resources have set old data aside on this node. */
export function keptAlarms({node}: Engine, {probe, config}: ServiceRuntime): readonly Alarm[] {
  const kept = probe?.resources.flatMap((one) => one.kept ?? []) ?? [];
  return kept.length === 0 ? [] : [keptAlarm(config.name, node, kept)];
}

/**
 * True if the fault is relevant in the service's current state. A `stray` fault (a resource is up
 * that should be down) is relevant while the service is stopped. All other faults are relevant
 * while the service runs. In the state UNKNOWN, every fault is relevant.
 */
function isRelevant({state}: ServiceRuntime, {kind}: ResourceFault): boolean {
  if (state === 'UNKNOWN') return true;
  return kind === 'stray'
    ? atRest.includes(state)
    : state === 'STARTED' || state === 'FROZEN_START';
}

/** Formats one fault, with the command that removes the resource if there is one. */
function faultText({rid, detail, removal}: ResourceFault): string {
  const text = detail === '' ? rid : `${rid}: ${detail}`;
  return removal === undefined ? text : `${text}; to remove it, run on that node: ${removal}`;
}
