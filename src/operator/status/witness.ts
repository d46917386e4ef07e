/** The witness and the leases, as this node sees them. */

import type {DaemonView} from '../control/daemon-view.ts';
import {formatSpan, peerWorks} from './model.ts';

const leaseWords = {
  'held': 'held its lease',
  'none': 'held no lease',
  'marked-out': 'had lost its lease',
  'never-seen': 'never had a lease',
} as const;

function isWitnessWell({arbiter: witness}: DaemonView): boolean {
  return (
    witness === undefined ||
    (witness.state === 'held' &&
      witness.writeFault === undefined &&
      witness.nodes.every(({lease}) => lease === 'held'))
  );
}

/** False while all nodes, links and the witness work. No screen then speaks of leases unasked. */
export function leasesMatter(view: DaemonView): boolean {
  const areLinksWell = view.media.every(({fault, peers}) => !fault && peers.every(peerWorks));
  return !(areLinksWell && isWitnessWell(view) && view.nodes.every(({state}) => state === 'alive'));
}

/** What follows the word "witness". Null if the cluster has none. */
export function witnessText(view: DaemonView, all = false): string | null {
  if (view.arbiter === undefined) return null;
  if (!all && !leasesMatter(view)) return 'answers';
  const {state, detail, leftMs, nodes, writeFault, answeredAgeMs} = view.arbiter;
  if (answeredAgeMs === null)
    return `has not answered since the daemon started${detail === '' ? '' : ` (${detail})`}`;
  const lease =
    leftMs === null
      ? 'This node holds no lease'
      : `This node's lease is valid for ${formatSpan(leftMs)}`;
  const others = nodes.map(({node, lease: word}) => `${node} ${leaseWords[word]}`).join(', ');
  const answers = writeFault === undefined ? 'answers' : `refuses writes (${writeFault})`;
  const said = state === 'failed' ? `is unavailable (${detail})` : answers;
  return `${said}. ${lease}. At the last answer, ${others}.`;
}
