/** Lists what happened to the services and nodes, each event with its reason and proof. */

import {reasons} from '../../kernel/reasons.ts';
import {isDaemonStart, servicesText, type EventRecord} from '../events.ts';
import {formatWait} from '../model.ts';

export interface Moment {
  readonly atMs: number;
  /** The node that made the decision or noticed the event. */
  readonly node: string;
  /** The affected service. Null if the event concerns a node or the cluster. */
  readonly service: string | null;
  readonly tone: 'good' | 'warn' | 'bad' | 'plain';
  readonly title: string;
  readonly because: string;
  /** The strength of the proof, `P0` to `P4`. Null if none was needed. */
  readonly proof: string | null;
  /** What each source of evidence said about the silent node. */
  readonly evidence: readonly string[];
}

type Told = Pick<Moment, 'tone' | 'title'> | null;

/** Converts journal records to timeline events, oldest first. `records` must be sorted by time. */
export function momentsOf(records: readonly EventRecord[]): readonly Moment[] {
  const moments: Moment[] = [];
  /**
   * Maps "SERVICE NODE" to the index in `moments` of the service's latest start on that node. The
   * journal records the proof (`verdict` and `plan`) only after the start, so the start must be
   * found again to add the proof to it.
   */
  const starts = new Map<string, number>();
  for (const record of records) {
    const key = `${record.service ?? ''} ${record.node}`;
    const start = starts.get(key);
    if (start !== undefined && (record.kind === 'verdict' || record.kind === 'plan')) {
      moments[start] = withProof(moments[start]!, record);
      if (record.kind === 'plan') starts.delete(key);
      continue;
    }
    const told = tell(record);
    if (told === null) continue;
    if (record.data['to'] === 'START_READY') starts.set(key, moments.length);
    moments.push(momentOf(record, told));
  }
  return moments;
}

function momentOf(record: EventRecord, told: NonNullable<Told>): Moment {
  const {at, node, service, data} = record;
  const proof = typeof data['proof'] === 'string' ? data['proof'] : null;
  const because = reasonText(record);
  return {...told, atMs: Date.parse(at), node, service, because, proof, evidence: []};
}

function withProof(moment: Moment, record: EventRecord): Moment {
  const {kind, data} = record;
  const proof = moment.proof ?? (typeof data['proof'] === 'string' ? data['proof'] : null);
  if (kind !== 'verdict') return {...moment, proof};
  const evidence = Array.isArray(data['evidence']) ? data['evidence'].flatMap(evidenceText) : [];
  const title = `${record.node} takes ${record.service ?? ''} over from ${word(data['over'])}`;
  return {...moment, proof, title, because: reasonText(record), evidence};
}

function evidenceText(one: unknown): readonly string[] {
  const {medium, says} = (one ?? {}) as Readonly<Record<string, unknown>>;
  return typeof medium === 'string' && typeof says === 'string' ? [`${medium}: ${says}`] : [];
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
      return cause.reason === 'failback'
        ? {tone: 'plain', title: `${node} begins the failback of ${record.service ?? ''}`}
        : {tone: 'plain', title: `${word(data['actor'])} gave a command`};
    case 'failback':
      return tellFailback(record);
    case 'judged': {
      const tone = data['decision'] === 'take' ? 'good' : 'warn';
      const what = decisions[word(data['decision'])] ?? word(data['decision']);
      return {tone, title: `${what} ${word(data['over'])}: ${servicesText(record)}`};
    }
    case 'peer':
      return tellPeer(node, data);
    case 'alarm':
      return tellAlarm(data);
    case 'daemon':
      return tellDaemon(record);
    case 'config':
      return cause.reason === 'service-renamed'
        ? {tone: 'plain', title: `${node} renames a service`}
        : null;
    case 'plan':
      return cause.reason === 'restarting-resource'
        ? {tone: 'warn', title: `${node} restarts a resource of ${record.service ?? ''}`}
        : null;
    default:
      return null;
  }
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
  take: 'may take over from',
  wait: 'waits for proof before taking over from',
  fence: 'fences',
  refuse: 'is not allowed to take over from',
  hold: 'does not take over from',
  yield: 'gives way to',
};

/** These alarms are left out, because the records about nodes and links say the same. */
const saidElsewhere = new Set(['PEER_SILENT', 'DEGRADED']);

function tellAlarm({code, raised}: EventRecord['data']): Told {
  if (typeof code === 'string' && saidElsewhere.has(code)) return null;
  const name = `alarm ${word(code ?? '')}`.trimEnd();
  return raised === false ? {tone: 'plain', title: `${name} is over`} : {tone: 'bad', title: name};
}

/**
 * Describes a change in a peer's state. Changes between `degraded` and `alive` are not shown,
 * because the peer is still heard in both states.
 */
function tellPeer(node: string, data: EventRecord['data']): Told {
  const {from, to} = data;
  const peer = word(data['peer']);
  const heard = ['alive', 'degraded'];
  if (typeof to !== 'string' || to === 'joining') return null;
  if (!heard.includes(to)) {
    return {tone: to === 'left' ? 'plain' : 'bad', title: `${node} reports that ${peer} is ${to}`};
  }
  return heard.includes(word(from))
    ? null
    : {tone: 'good', title: `${node} receives heartbeats from ${peer}`};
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
    case 'FROZEN_START':
      return from === 'UNKNOWN' ? null : {tone: 'warn', title: `${name} is frozen on ${node}`};
    default:
      return null;
  }
}

function word(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '?';
}
