/** Lists what happened to the services and nodes, each event with its reason and proof. */

import {formatAge} from '../../../base/common/duration.ts';
import {evidenceWords} from '../../../base/common/proof.ts';
import {reasons} from '../../../base/common/reasons.ts';
import {isDaemonStart, servicesText, word, type EventRecord} from '../events.ts';
import {formatWait} from '../model.ts';
import {isHeard} from './signs.ts';

export interface Moment {
  readonly atMs: number;
  /** The node that made the decision or noticed the event. */
  readonly node: string;
  /** The affected service. Null if the event concerns a node or the cluster. */
  readonly service: string | null;
  readonly tone: 'good' | 'warn' | 'bad' | 'plain';
  readonly title: string;
  readonly because: string;
  /** What permitted a takeover, in words. Null for everything else. */
  readonly proof: string | null;
  /** What each source of evidence said about the silent node. */
  readonly evidence: readonly string[];
}

type Told = (Pick<Moment, 'tone' | 'title'> & {readonly because?: string}) | null;

const proofs: Readonly<Record<string, string>> = {
  P0: 'silence only',
  P1: 'the node that takes over has a working network',
  P2: 'the other node is no longer allowed to run the service',
  P3: 'the other node was reset or has stopped the service',
  P4: 'the other node is powered off, or has shut down cleanly',
};

/** The start or stop of a resource is worth a line if it takes this long. */
const slowStepMs = 1_000;

/** Converts journal records to timeline events, oldest first. `records` must be sorted by time. */
export function momentsOf(records: readonly EventRecord[]): readonly Moment[] {
  const moments: Moment[] = [];
  /** Maps "SERVICE NODE" to the index of its start. The verdict follows, and takes its place. */
  const starts = new Map<string, number>();
  for (const record of records) {
    const told = tell(record);
    if (told === null) continue;
    const key = `${record.service ?? ''} ${record.node}`;
    const start = record.kind === 'verdict' ? starts.get(key) : undefined;
    starts.delete(key);
    if (record.data['to'] === 'START_READY') starts.set(key, moments.length);
    const moment = momentOf(record, told);
    // Each class of services is judged by itself, mostly with the same result.
    const {title, because} = moments.at(-1) ?? {};
    if (record.kind === 'judged' && moment.title === title && moment.because === because) continue;
    moments[start ?? moments.length] = moment;
  }
  return moments;
}

function momentOf(record: EventRecord, told: NonNullable<Told>): Moment {
  const {at, kind, node, service, data} = record;
  const proof = kind === 'verdict' ? (proofs[word(data['proof'])] ?? null) : null;
  const evidence = Array.isArray(data['evidence']) ? data['evidence'].flatMap(evidenceText) : [];
  const because = reasonText(record);
  return {because, ...told, atMs: Date.parse(at), node, service, proof, evidence};
}

/** Who gave a command, without the node that passed it on. */
export function actorOf({data}: EventRecord): string {
  return word(data['actor']).replace(/^peer \S+ \((.*)\)$/, '$1');
}

function evidenceText(one: unknown): readonly string[] {
  const {medium, says} = (one ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof medium !== 'string' || typeof says !== 'string') return [];
  return [`${evidenceWords(medium)}: ${evidenceWords(says)}`];
}

function reasonText({cause: {reason, detail}}: EventRecord): string {
  const general = (reasons as Readonly<Record<string, string>>)[reason];
  return detail === '' ? (general ?? reason) : detail;
}

/** Returns the title and colour for a record, or null if the record is not worth showing. */
function tell(record: EventRecord): Told {
  const {kind, node, data, cause} = record;
  switch (kind) {
    case 'transition':
      return tellTransition(record);
    case 'command':
      return tellCommand(record);
    case 'failback':
      return tellFailback(record);
    case 'verdict':
      return {
        tone: 'plain',
        title: `${node} takes ${servicesText(record)} over from ${word(data['over'])}`,
      };
    case 'judged':
      return tellJudged(record);
    case 'fence':
      return tellFence(record);
    case 'step':
      return tellStep(record);
    case 'stall':
      return {tone: 'warn', title: `${node}'s daemon stalled`};
    case 'peer':
      return tellPeer(node, data);
    case 'alarm':
      return tellAlarm(record);
    case 'daemon':
      return tellDaemon(record);
    case 'config':
      return cause.reason === 'service-renamed'
        ? {tone: 'plain', title: `${node} renames a service`}
        : null;
    case 'plan':
      if (cause.reason === 'address-removed') {
        return {tone: 'warn', title: `${node} adds an address of ${record.service ?? ''} again`};
      }
      return cause.reason === 'restarting-resource'
        ? {tone: 'warn', title: `${node} restarts a resource of ${record.service ?? ''}`}
        : null;
    default:
      return null;
  }
}

function tellCommand(record: EventRecord): Told {
  const {node, service, cause, data} = record;
  const {verb} = (data['command'] ?? {}) as EventRecord['data'];
  // Programs send these, and they change nothing.
  if (verb === 'probe' || verb === 'vouch') return null;
  if (cause.reason !== 'operator-order') {
    const way = cause.reason === 'failback' ? 'back' : 'away';
    return {tone: 'plain', title: `${node} moves ${service ?? ''} ${way}`};
  }
  const typed = typeof verb === 'string' ? verb.replace(/^freeze-/, '') : 'change';
  const what = service === null ? typed : `${typed} ${service}`;
  return {tone: 'plain', title: `${actorOf(record)} orders: ${what}`};
}

function tellFence({node, cause, data}: EventRecord): Told {
  const over = word(data['over']);
  if (cause.reason === 'fencing') return {tone: 'warn', title: `${node} fences ${over}`};
  if (data['recalled'] === true) return {tone: 'plain', title: `${node} stops fencing ${over}`};
  return data['off'] === true
    ? {tone: 'plain', title: `the fence device reports that ${over} is powered off`, because: ''}
    : {tone: 'bad', title: `${node} could not fence ${over}`};
}

function tellStep({service, data: {action, rid, phase, durationMs}}: EventRecord): Told {
  if (typeof durationMs !== 'number' || durationMs < slowStepMs) return null;
  const what = `the ${word(action)} of ${word(rid)} of ${service ?? ''}`;
  return {
    tone: 'plain',
    title: `${what} took ${formatAge(durationMs)}`,
    ...(phase === 'done' && {because: ''}),
  };
}

function tellFailback({service, cause, data}: EventRecord): Told {
  const {leftMs} = data;
  const due = typeof leftMs === 'number' ? `is due in ${formatWait(leftMs)}` : 'waits';
  const isGivenUp = cause.reason === 'failback-given-up';
  const what = isGivenUp ? 'is given up' : cause.reason === 'failback-off' ? 'is off' : due;
  return {tone: isGivenUp ? 'warn' : 'plain', title: `the failback of ${service ?? ''} ${what}`};
}

/**
 * Describes a daemon event: a start, a shutdown, news of the guard or watchdog, or a self-fence.
 */
function tellDaemon(record: EventRecord): Told {
  const {node, data, cause} = record;
  if (isDaemonStart(record)) return {tone: 'plain', title: `the daemon of ${node} started`};
  if (cause.reason === 'shutdown') {
    return {tone: 'plain', title: `the daemon of ${node} shuts down`};
  }
  if (typeof data['method'] === 'string') return {tone: 'bad', title: `${node} resets itself`};
  if (cause.reason.startsWith('guard-')) {
    const tone = cause.reason === 'guard-replaced' ? 'warn' : 'bad';
    return {tone, title: `guard of ${node}: ${cause.reason.slice('guard-'.length)}`};
  }
  const {watchdog} = data;
  if (typeof watchdog !== 'string') return null;
  return {tone: watchdog === 'failed' ? 'bad' : 'plain', title: `watchdog of ${node}: ${watchdog}`};
}

const decisions: Readonly<Record<string, string>> = {
  wait: 'waits for proof before taking over from',
  refuse: 'is not allowed to take over from',
  hold: 'does not take over from',
  yield: 'gives way to',
};

/** A decision to fence or to take over is left out, because the deed has its own record. */
function tellJudged({node, data, cause}: EventRecord): Told {
  const what = decisions[word(data['decision'])];
  if (what === undefined || ['fencing', 'peer-silent-briefly'].includes(cause.reason)) return null;
  return {tone: 'warn', title: `${node} ${what} ${word(data['over'])}`};
}

/** These alarms are left out, because the records about nodes and links say the same. */
const saidElsewhere = new Set(['PEER_SILENT', 'DEGRADED']);

function tellAlarm(record: EventRecord): Told {
  const {code, raised} = record.data;
  if (saidElsewhere.has(word(code))) return null;
  const about = record.service === null ? '' : ` about ${record.service}`;
  if (raised === false) {
    const was = reasonText({...record, cause: {...record.cause, detail: ''}});
    return {
      tone: 'plain',
      title: `${record.node} clears an alarm${about}`,
      because: `it was: ${was}`,
    };
  }
  const because = reasonText(record).replace(`${word(code)}: `, '');
  return {tone: 'bad', title: `${record.node} raises an alarm${about}`, because};
}

/**
 * Describes a change in a peer's state. Changes between `degraded` and `alive` are not shown,
 * because the peer is still heard in both states.
 */
function tellPeer(node: string, data: EventRecord['data']): Told {
  const {from, to, heardAgeMs} = data;
  const peer = word(data['peer']);
  if (to === 'left') return {tone: 'plain', title: `${peer} has signed off`, because: ''};
  if (to === 'dead')
    return {tone: 'plain', title: `${node} knows that ${peer} is powered off`, because: ''};
  if (to === 'silent') {
    const because =
      typeof heardAgeMs === 'number' ? `no heartbeat for ${formatAge(heardAgeMs)}` : '';
    return {tone: 'bad', title: `${node} cannot reach ${peer}`, because};
  }
  if (!isHeard(to) || isHeard(from)) return null;
  return {tone: 'good', title: `${node} reaches ${peer}`, because: ''};
}

function tellTransition({node, service, data}: EventRecord): Told {
  const name = service ?? '';
  const from = word(data['from']);
  const to = word(data['to']);
  switch (to) {
    case 'START_READY':
      return {tone: 'plain', title: `${node} starts ${name}`};
    case 'STARTED':
      return {tone: 'good', title: `${name} runs on ${node}`};
    case 'STOPPING':
      return {tone: 'plain', title: `${node} stops ${name}`};
    case 'STOPPED':
      // Do not show a change from UNKNOWN to STOPPED. Nothing was stopped: a newly started daemon
      // has only found that the service is not running.
      return from === 'UNKNOWN' ? null : {tone: 'plain', title: `${name} is stopped on ${node}`};
    case 'START_FAILED':
      return {tone: 'bad', title: `${name} failed to start on ${node}`};
    case 'STOP_FAILED':
      return {tone: 'bad', title: `${name} failed to stop on ${node}`};
    case 'FROZEN_STOP':
    case 'FROZEN_START': {
      const what = to === 'FROZEN_STOP' ? 'is kept stopped' : 'is frozen';
      return from === 'UNKNOWN' ? null : {tone: 'warn', title: `${name} ${what} on ${node}`};
    }
    default:
      return null;
  }
}
