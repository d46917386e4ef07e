/**
 * Describes, for the status, a configuration change that has been proposed but is not active yet. A
 * new configuration becomes active only when all nodes have agreed to it.
 */

import {alarmOf} from '../../base/common/problem-codes.ts';
import {awaited} from '../change/agreement.ts';
import {refusalOf} from '../change/change.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import type {AlarmView, Awaited, EngineView} from '../../state/view.ts';

/**
 * Returns the proposed configuration's digest and the nodes that it waits for, or `{}` if there is
 * no proposal.
 */
export function proposalView(engine: Engine): Pick<EngineView, 'proposal'> {
  const {proposal} = engine.change;
  if (proposal === null) return {};
  return {proposal: {digest: proposal.config.digest, awaited: awaited(engine, proposal)}};
}

/**
 * Returns the alarm CONFIG_PENDING if a change is waiting for some node. The alarm is not written
 * to the journal, because every change passes through this state and has its own records.
 */
export function pendingAlarms(engine: Engine): readonly AlarmView[] {
  const {change, peers, node, nowMs, config} = engine;
  const {proposal} = change;
  if (proposal === null) {
    // This node has no proposal, but a peer may have one that is waiting for this node.
    const first = [...peers.values()].find(
      (peer) => isAlive(peer) && !peer.isSkewed && peer.configReport?.proposal != null,
    );
    if (first === undefined) return [];
    const text = `a new configuration on ${first.name} waits for ${node}, which has the old files`;
    const ageMs = nowMs - first.configReport!.sinceMs;
    return [{...alarmOf('CONFIG_PENDING', text, [`ha apply --node ${first.name}`]), ageMs}];
  }
  const ageMs = nowMs - proposal.sinceMs;
  const refusal = refusalOf(engine, proposal);
  if (refusal !== null) {
    const text = `${refusal[0]}; the old one stays active. ${refusal[1]}`;
    return [{...alarmOf('CONFIG_PENDING', text, ['ha config diff']), ageMs}];
  }
  // A node that merely has not answered yet (`answer`) is reported only after the dead time.
  const nodes = awaited(engine, proposal).filter(
    ({why}) => why !== 'answer' || ageMs > config.timing.deadMs,
  );
  if (nodes.length === 0) return [];
  return [
    {...alarmOf('CONFIG_PENDING', waitText(nodes), [...new Set(nodes.map(remedyOf))]), ageMs},
  ];
}

/** Returns a message that says which nodes the new configuration is waiting for, and why. */
export function waitText(nodes: readonly Awaited[]): string {
  const lacks: Readonly<Record<Awaited['why'], string>> = {
    files: 'has not loaded the same files, or has not been upgraded yet',
    silent: 'is unreachable and not confirmed powered off',
    links: 'has no contact over the new links',
    storage: 'cannot write to its state directory, or to the shared disk or the witness',
    answer: 'has not confirmed it yet',
  };
  const list = nodes.map(({node, why}) => `${node}, which ${lacks[why]}`).join(', and for ');
  return `the new configuration waits for ${list}; the old one stays active`;
}

/** Returns the command to suggest for a node that holds the change up. */
function remedyOf({node, why}: Awaited): string {
  if (why === 'silent') return `ha confirm-dead ${node} --i-have-checked`;
  return why === 'files' ? 'ha apply' : 'ha hb';
}

/**
 * Returns true if the peer has our configuration, or if one of the two nodes has proposed the
 * configuration that is active on the other. Also returns true if the peer has reported none yet.
 */
export function agreesOnFiles(
  {config, change}: Engine,
  {configReport: report}: PeerRuntime,
): boolean {
  if (report === null || report.digest === config.digest) return true;
  return (
    report.proposal?.digest === config.digest || report.digest === change.proposal?.config.digest
  );
}
