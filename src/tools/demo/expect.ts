/**
 * The conditions that must hold before a step of the demo counts as successful. For the error
 * message of a failed step, each condition can also describe what was observed instead.
 */

import {formatAge} from '../../base/common/duration.ts';
import {plainStates, type ServiceState} from '../../base/common/words.ts';
import type {DemoNodeName} from './layout.ts';
import {instanceOf, peerOf, webServersIn, type Sight} from './sight.ts';

export interface Expectation {
  /** What is expected, as part of a sentence. */
  readonly what: string;
  readonly holds: (sight: Sight) => boolean;
  readonly seen: (sight: Sight) => string;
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
  return http.silenceMs === 0 ? 'without a pause' : `after a gap of ${formatAge(http.silenceMs)}`;
}

/** Expects that every request during this step was answered, and only by this node. */
export function answersThroughout(node: DemoNodeName): Expectation {
  return {
    what: `every request was answered by ${node}`,
    holds: ({http}) => http.silenceMs === 0 && http.answered.join(' ') === node,
    seen: ({http}) => {
      const who = http.answered.join(' and ') || 'nobody';
      return `answers came from ${who}, and the longest gap was ${formatAge(http.silenceMs)}`;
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
  return {
    what: `${node} went through ${state}`,
    holds: (sight) => sight.nodes[node].passed.includes(state),
    seen: (sight) => sight.nodes[node].passed.join(', ') || 'no change of state',
  };
}

export function peerIs(node: DemoNodeName, state: 'alive' | 'silent'): Expectation {
  const peer = node === 'node1' ? 'node2' : 'node1';
  return {
    what: `${node} sees ${peer} ${state}`,
    holds: (sight) => peerOf(sight.nodes[node])?.state === state,
    seen: (sight) => peerOf(sight.nodes[node])?.state ?? 'no answer from its daemon',
  };
}

/**
 * Expects that the node has waited at least once since the demo's last action, with `reason` as the
 * reason code. `words` describes that reason for the display.
 */
export function waitedFor(node: DemoNodeName, reason: string, words: string): Expectation {
  return {
    what: `${node} waited for ${words}`,
    holds: (sight) => sight.nodes[node].waited.includes(reason),
    seen: (sight) => sight.nodes[node].waited.join(', ') || 'it did not wait',
  };
}
