/**
 * The conditions that must hold before a step of the demo counts as successful. For the error
 * message of a failed step, each condition can also describe what was observed instead.
 *
 * On a busy machine, seconds can pass between two observations. A condition must therefore be about
 * a state that lasts until the demo's next action, or about an event that has been recorded.
 */

import {formatAge} from '../../base/common/duration.ts';
import {plainStates, type ServiceState} from '../../base/common/words.ts';
import type {RecordEntry} from '../../state/effects.ts';
import type {DemoNodeName} from './layout.ts';
import {instanceOf, webServersIn, type Sight} from './sight.ts';

export interface Expectation {
  /** What is expected, as part of a sentence. */
  readonly what: string;
  readonly holds: (sight: Sight) => boolean;
  readonly seen: (sight: Sight) => string;
  /** True if the expectation can no longer be met, so that the step fails without waiting. */
  readonly isRefuted?: (sight: Sight) => boolean;
  /** Details that are printed after `what`, such as the pid of the web server. */
  readonly shown?: (sight: Sight) => string;
}

/**
 * Expects that the demo's HTTP client gets its responses from `node`. If `node` is null, expects
 * that the client gets no response.
 */
export function answers(node: DemoNodeName | null): Expectation {
  return {
    what: node === null ? 'nobody answers HTTP' : `HTTP is answered by ${node}`,
    holds: ({http}) => http.node === node,
    seen: ({http}) => `${http.node ?? 'nobody'} for ${formatAge(http.ageMs)}`,
    ...(node === null ? {} : {shown: silence}),
  };
}

function silence({http}: Sight): string {
  return http.silenceMs === 0 ? 'no request failed' : `after a gap of ${formatAge(http.silenceMs)}`;
}

/** Expects that the node serves no longer, whether or not its peer has already taken over. */
export function servesNoLonger(node: DemoNodeName): Expectation {
  return {
    what: `the web server of ${node} has exited and no longer answers`,
    holds: ({nodes, http}) => nodes[node].webPids.length === 0 && http.node !== node,
    seen: ({nodes, http}) =>
      `${http.node ?? 'nobody'} answers, and its pid is ${nodes[node].webPids[0] ?? 'gone'}`,
  };
}

/** Expects that every request during this step was answered, and only by this node. */
export function answersThroughout(node: DemoNodeName): Expectation {
  return {
    what: `every request was answered by ${node}`,
    holds: ({http}) => http.node === node && http.failed === 0 && http.answered.join(' ') === node,
    isRefuted: ({http}) => http.failed > 0,
    seen: ({http}) => {
      const who = http.answered.join(' and ') || 'nobody';
      return `answers came from ${who}, and ${http.failed} requests failed`;
    },
  };
}

/**
 * Expects that exactly one web server is in the process table: the one of `node`. If `node` is
 * null, expects none at all.
 */
export function serverRuns(node: DemoNodeName | null): Expectation {
  const wanted = node ?? '';
  const pids = (sight: Sight): string =>
    webServersIn(sight)
      .map((name) => `${name}: pid ${sight.nodes[name].webPids.join(', ')}`)
      .join('; ');
  return {
    what: node === null ? 'no web server runs' : `only the web server of ${node} runs`,
    holds: (sight) => webServersIn(sight).join(' ') === wanted,
    seen: (sight) => pids(sight) || 'no web server in the process table',
    ...(node === null ? {} : {shown: pids}),
  };
}

export function daemonRuns(node: DemoNodeName, runs: boolean): Expectation {
  const pids = (sight: Sight): string => `pid ${sight.nodes[node].daemonPids.join(', ')}`;
  return {
    what: runs ? `the daemon of ${node} runs` : `the daemon of ${node} has exited`,
    holds: (sight) => sight.nodes[node].daemonPids.length > 0 === runs,
    seen: (sight) => (sight.nodes[node].daemonPids.length > 0 ? pids(sight) : 'no such process'),
    ...(runs ? {shown: pids} : {}),
  };
}

export function stateIs(node: DemoNodeName, state: ServiceState): Expectation {
  return {
    what: `${node} says ${plainStates(state)}`,
    holds: (sight) => instanceOf(sight.nodes[node])?.state === state,
    seen: (sight) => instanceOf(sight.nodes[node])?.state ?? 'no answer from its daemon',
  };
}

/**
 * Expects that the node entered this state after the demo's last action. It checks the journal and
 * not the current status, because the state may have been very brief.
 */
export function passedThrough(node: DemoNodeName, state: ServiceState): Expectation {
  const passed = (sight: Sight): readonly string[] => changes(sight, node, 'transition');
  return {
    what: `${node} went through ${state}`,
    holds: (sight) => passed(sight).includes(state),
    seen: (sight) => passed(sight).join(', ') || 'no change of state',
  };
}

/** Expects that the node has recorded this state of its peer since the demo's last action. */
export function foundPeer(node: DemoNodeName, state: 'alive' | 'silent'): Expectation {
  const passed = (sight: Sight): readonly string[] => changes(sight, node, 'peer');
  return {
    what: `${node} found ${otherThan(node)} ${state === 'alive' ? 'alive' : 'unreachable'}`,
    holds: (sight) => passed(sight).includes(state),
    seen: (sight) => passed(sight).join(', ') || 'no change of state',
  };
}

/**
 * Expects that the node's journal has the expiry of its peer's disk lease before any start of the
 * service. The wait itself is not required, because a daemon that gets little CPU time may find the
 * lease expired at its first check.
 */
export function leaseExpiredBeforeStart(node: DemoNodeName): Expectation {
  const isStart = ({kind, data}: RecordEntry): boolean =>
    kind === 'transition' && data['to'] === 'STARTING';
  const first = (sight: Sight): RecordEntry | undefined =>
    sight.nodes[node].journal.find((record) => record.kind === 'verdict' || isStart(record));
  return {
    what: `${node} started nothing until the disk lease of ${otherThan(node)} had expired`,
    holds(sight) {
      const record = first(sight);
      return record?.kind === 'verdict' && record.cause.reason === 'disk-lease-expired';
    },
    seen(sight) {
      const record = first(sight);
      if (record === undefined) return 'no decision to take over';
      return `${isStart(record) ? 'a start' : 'a decision'} with the reason ${record.cause.reason}`;
    },
  };
}

/** Returns the states that the service or the peer has entered, according to the node's journal. */
function changes(sight: Sight, node: DemoNodeName, kind: 'transition' | 'peer'): readonly string[] {
  return sight.nodes[node].journal.flatMap(({kind: found, data: {to}}) =>
    found === kind && typeof to === 'string' ? [to] : [],
  );
}

function otherThan(node: DemoNodeName): DemoNodeName {
  return node === 'node1' ? 'node2' : 'node1';
}
