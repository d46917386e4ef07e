/**
 * All cases in which a service may run on two machines. docs/safety.md prints this table, so the
 * simulator excuses nothing that the operator is not told.
 */

import {sharesMachine} from '../../../config/times/guard.ts';
import type {RemediedExcuse} from './rule.ts';
import {
  isOutleased,
  isUnresolved,
  mayReset,
  returnMs,
  stateAmong,
  stoppingSinceMs,
  survivesKill,
  wasBackInTime,
} from './suspect.ts';
import type {Suspect} from './suspect.ts';

interface SplitBrainCase extends RemediedExcuse<Suspect> {
  readonly example: string;
}

export const excuses: readonly SplitBrainCase[] = [
  {
    when: 'The service has class `address` or `none`, and the nodes cannot reach each other.',
    example:
      'The switch between two working nodes fails. Each node considers the other one dead, and ' +
      'both configure the service address.',
    remedy: 'Use class `exclusive` or `data`.',
    covers: (suspect) =>
      (suspect.serviceClass === 'address' || suspect.serviceClass === 'none') &&
      isUnresolved(suspect),
  },
  {
    when: "The owner's whole machine is paused for longer than its lease, and it is not fenced.",
    example:
      "A snapshot pauses node1's virtual machine, and node2 takes over. When node1 resumes, its " +
      'service runs for a moment before the guard can act.',
    remedy: 'Use class `data` with fencing.',
    covers: (suspect) =>
      isOutleased(suspect) &&
      suspect.nowMs <
        suspect.circumstances.suspendedUntilMs(suspect.machine.node) + returnMs(suspect),
  },
  {
    when:
      'Both the daemon and the guard on the owner are dead or stopped, and the owner is ' +
      'neither fenced nor reset by a watchdog.',
    example:
      'A script kills both processes on node1 but leaves the service running. The lease ' +
      'expires, nothing on node1 enforces that, and node2 takes over.',
    remedy: 'Use class `data` with a watchdog or fencing.',
    covers: (suspect) =>
      isOutleased(suspect) &&
      !wasBackInTime(suspect) &&
      suspect.nowMs < suspect.circumstances.unwatchedMs(suspect.machine.node) + returnMs(suspect),
  },
  {
    when:
      'A service unexpectedly fails to stop when the lease expires, resets are turned off, and ' +
      'the node is not fenced.',
    example:
      'With `guard_reset = no`, a process on node1 is blocked in I/O and survives SIGKILL. It ' +
      'continues its work after node2 has taken over. Resets are also turned off when all ' +
      'daemons run under one kernel and talk over loopback, as in `ha demo`.',
    remedy:
      'Allow resets, or use class `data` with fencing. Give each node its own physical or ' +
      'virtual machine.',
    covers: (suspect) =>
      isOutleased(suspect) &&
      ((!mayReset(suspect) && survivesKill(suspect)) ||
        (sharesMachine(suspect.ledger.world.config) && isUnresolved(suspect))),
  },
  {
    when:
      'An operator confirms that a node is dead while it is still running, and no heartbeat ' +
      'arrives to contradict the operator.',
    example: 'node1 is only disconnected, but somebody runs `ha confirm-dead node1` on node2.',
    remedy: 'Check that the machine is powered off before you confirm.',
    covers: ({sight}) =>
      sight?.reason === 'operator-confirmed-dead' && sight.isWronglyConfirmed && !sight.contradicts,
  },
  {
    when:
      'A node that was confirmed dead boots again without contact to its peer, while that peer ' +
      'holds no lease.',
    example:
      'node2 runs the service without the heartbeat disk after `ha confirm-dead`. node1 boots ' +
      "with broken network links, finds node2's lease expired, and takes over.",
    remedy: 'Repair the heartbeat links before you boot the node.',
    covers: ({sight}) =>
      (sight?.proof === 'P2' || sight?.proof === 'P3') && sight.believesUsDead && !sight.isHeard,
  },
  {
    when:
      'A fence device wrongly reports a running node as powered off, at a moment when that node ' +
      'misses a heartbeat.',
    example:
      'The section `[fence#node1]` names the outlet of another machine. node2 reads "off" from ' +
      'it and takes over while node1 is running.',
    remedy: 'Test each fence device with `ha fence`.',
    covers: ({ledger, machine, sight}) =>
      sight?.reason === 'fenced' && ledger.isLiedAbout(machine.node),
  },
  {
    when:
      "A cloned machine sends heartbeats under a node's name while the real node, which runs " +
      'the service, is unreachable.',
    example:
      "A clone of node1's virtual machine reports that the service is stopped, so node2 starts " +
      'it.',
    remedy: 'Boot a cloned machine without a network.',
    covers: ({sight}) => sight !== null && sight.isCloned && !sight.isHeard,
  },
  {
    when:
      'A machine that was removed from the cluster boots with its old configuration, and no ' +
      'node, disk, bucket or witness tells it about its removal.',
    example:
      'The removed node3 boots during a blackout, sees from the fence devices that its former ' +
      'peers are off, and takes over. They start the service too when they return.',
    remedy: 'Run `systemctl disable --now ha` on a removed machine, or reinstall it.',
    covers: ({sight}) => sight !== null && sight.hasRemovedUs && sight.proof !== null,
  },
  {
    when:
      'One node is attached to a copy of the heartbeat disk, and the network links fail before ' +
      'the nodes have noticed the copy.',
    example:
      'A storage migration gives node1 a clone of the LUN, and the network fails a second ' +
      "later. Each node renews its lease on its own disk, and sees the other's lease expire. " +
      "The nodes need up to twice the `dead` time of the disk's section to notice a copy.",
    remedy: 'Check `ha status` after you move storage.',
    covers: ({sight}) => sight !== null && sight.hasUnseenCopy && !sight.isHeard,
  },
  {
    when:
      "A stop command reports success but leaves the program running outside the service's " +
      'cgroup, and the health check wrongly reports it as down.',
    example:
      'An init script loses its PID file, so both `stop` and `status` overlook a server that ' +
      'was restarted by hand. A switchover then starts a second one.',
    remedy: 'Make the check look for the process itself, or use `type = systemd` or `simple`.',
    covers: ({machine, service}) => machine.resourcesOf(service.name).some((one) => one.isHidden),
  },
  {
    when:
      'Somebody starts the service by hand on a second node. The overlap lasts until a health ' +
      'check finds it, or for as long as the service is frozen.',
    example: 'An administrator runs `systemctl start nginx` on the passive node.',
    remedy: 'Start services with `ha start`.',
    covers: ({byHand, service, machine, rival}) =>
      byHand.isUnnoticed(service, machine.node) ||
      (byHand.isManual(service, machine.node) &&
        [machine, rival].some(({node}) => byHand.isFrozen(service, node))),
  },
  {
    when:
      'The nodes have noticed one of the cases above, but the surplus instance is slow to stop, ' +
      'or it was started by hand and fails to stop.',
    example:
      'node1 gives way after a partition, but its stop script takes two minutes. Both instances ' +
      'run until the script finishes.',
    remedy:
      'Keep `stop_timeout` short. If the status shows STOP_FAILED, stop the instance by hand.',
    covers: (suspect) =>
      (stoppingSinceMs(suspect) ?? -1) > suspect.sinceMs ||
      (suspect.byHand.isManual(suspect.service, suspect.machine.node) &&
        [suspect.machine, suspect.rival].some(
          (machine) => stateAmong({...suspect, machine}, ['STOPPING', 'STOP_FAILED']) !== undefined,
        )),
  },
];
