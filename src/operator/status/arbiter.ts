/**
 * Formats the state of the arbiter and its leases, as this node sees them. Returns null if the
 * cluster has no arbiter.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import {formatSpan} from './model.ts';

const leaseWords = {
  'held': 'holds its lease',
  'none': 'holds no lease',
  'marked-out': 'was declared dead',
  'never-seen': 'never had a lease',
} as const;

export function arbiterText({arbiter}: DaemonView): string | null {
  if (arbiter === undefined) return null;
  const {state, detail, leftMs, nodes, writeFault} = arbiter;
  const lease =
    leftMs === null
      ? 'this node holds no lease'
      : `this node's lease is valid for ${formatSpan(leftMs)}`;
  const others = nodes.map(({node, lease: word}) => `${node} ${leaseWords[word]}`).join(', ');
  const answers = writeFault === undefined ? 'answers' : `takes no writes (${writeFault})`;
  const said = state === 'failed' ? `gives no valid answer (${detail})` : answers;
  return `${said}; ${lease}; the arbiter last reported: ${others}`;
}
