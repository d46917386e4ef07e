/**
 * Says what each alarm means for clients, and what the operator should do. The daemon that raises
 * an alarm reports what has happened. An alarm whose own text says the rest has no entry here.
 */

import type {AlarmCode} from '../../base/common/problem-codes.ts';
import type {AlarmView} from '../../state/view.ts';

const guidance: Readonly<Partial<Record<AlarmCode, string>>> = {
  ARBITER_FAILED:
    'Services keep running while all nodes reach each other, but a failover that depends on the ' +
    'witness cannot happen. Check the witness and the network path to it.',
  CLAIMED_TWICE: 'Remove the resource from one of the two service files.',
  COMMITS_WAITING: 'Clients that write are blocked meanwhile.',
  DEGRADED: 'Check the cable, the switch and the firewall of each failed link.',
  DISK_NOT_SHARED:
    'A failover that depends on a lease on this disk cannot happen. Check that all nodes use the ' +
    'same device.',
  DUP_NODE: 'Look for a cloned machine or a second daemon, and stop it.',
  FENCE_LIED:
    'The device may control the wrong machine. Check its address and its port or plug in ' +
    'cluster.conf.',
  FENCE_UNSURE:
    'Clients are not affected now, but a failover that needs this fence device may fail. Check ' +
    'the device and its settings in cluster.conf.',
  FILES_DIFFER:
    'Running services are not affected, but the nodes should have the same configuration files. ' +
    'Review the difference, and then apply the files that are correct to all nodes.',
  GUARD_FAILED:
    'The guard is the process that stops services when the lease expires. Services keep running ' +
    'without it, but may not fail over automatically.',
  JEOPARDY:
    'Services keep running, but if the last link fails too, the nodes cannot tell a network ' +
    'fault from a node failure. Repair the failed links.',
  NOT_SERVING: 'Clients that are already connected may still be served.',
  NO_QUORUM:
    'A node without quorum takes no service over. Bring the other nodes back, or repair the ' +
    'network between them.',
  PERSIST_FAILED: 'Free space in the state directory, or make its file system writable.',
  PING_UNANSWERED:
    'This node may be cut off from its clients, so it takes over no service of class address. ' +
    'Check its network and the ping targets.',
  RESOURCE_UNKNOWN:
    'It is not known whether clients are served. Find out why the check gives no clear result.',
  STRAY_ADDRESS: 'Clients may reach this node instead of the one that runs the service.',
};

export function guidanceFor({code, severity}: AlarmView): readonly string[] {
  if (code === 'RESOURCE_BROKEN')
    return severity === 'critical' ? ['Clients are probably not served.'] : [];
  const text = (guidance as Readonly<Record<string, string | undefined>>)[code];
  return text === undefined ? [] : [text];
}
