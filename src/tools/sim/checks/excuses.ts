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

export const excuses: readonly RemediedExcuse<Suspect>[] = [
  {
    when: 'The class is `address` or `none`, and the nodes do not hear each other.',
    remedy: 'Use `exclusive` or `data`.',
    covers: (suspect) =>
      (suspect.serviceClass === 'address' || suspect.serviceClass === 'none') &&
      isUnresolved(suspect),
  },
  {
    when: 'A whole machine is paused for longer than its lease, and is not fenced.',
    remedy: 'Use `data`, with fencing.',
    covers: (suspect) =>
      isOutleased(suspect) &&
      suspect.nowMs <
        suspect.circumstances.suspendedUntilMs(suspect.machine.node) + returnMs(suspect),
  },
  {
    when: 'Daemon and guard of a node are both dead or stopped, without fencing or a watchdog.',
    remedy: 'Use `data`, with a watchdog or fencing.',
    covers: (suspect) =>
      isOutleased(suspect) &&
      !wasBackInTime(suspect) &&
      suspect.nowMs < suspect.circumstances.unwatchedMs(suspect.machine.node) + returnMs(suspect),
  },
  {
    when:
      'The node is not fenced, and its guard may not reset it: a process survives SIGKILL with ' +
      '`guard_reset = no`, or a stop is late or fails while the nodes share one machine.',
    remedy: 'Allow the reset, and give each node its own machine.',
    covers: (suspect) =>
      isOutleased(suspect) &&
      ((!mayReset(suspect) && survivesKill(suspect)) ||
        (sharesMachine(suspect.ledger.world.config) && isUnresolved(suspect))),
  },
  {
    when: 'An operator confirms that a running node is dead, and no sign of life contradicts that.',
    remedy: 'Check its power first.',
    covers: ({sight}) => sight?.reason === 'operator-confirmed-dead' && !sight.contradicts,
  },
  {
    when: 'A node that was confirmed dead comes back unheard, while the other node has no lease.',
    remedy: 'Repair its links before you start it.',
    covers: ({sight}) =>
      (sight?.proof === 'P2' || sight?.proof === 'P3') && sight.believesUsDead && !sight.isHeard,
  },
  {
    when: 'A fence device reports a running node as off, and the node misses a heartbeat.',
    remedy: 'Test the device with `ha fence`.',
    covers: ({ledger, machine, sight}) =>
      sight?.reason === 'fenced' && ledger.isLiedAbout(machine.node),
  },
  {
    when: 'A duplicate speaks for a node, and the machine that runs the service is not heard.',
    remedy: 'Boot a duplicated machine without a network.',
    covers: ({sight}) => sight !== null && sight.isCloned && !sight.isHeard,
  },
  {
    when:
      'A removed machine boots with its old configuration, learns of its removal from no node, ' +
      'disk, bucket or witness, and takes a service over.',
    remedy: 'Run `systemctl disable --now ha` on it, or reinstall it.',
    covers: ({sight}) => sight !== null && sight.hasRemovedUs && sight.proof !== null,
  },
  {
    when:
      'A node gets a copy of the shared disk, and the links fail before the nodes have heard ' +
      'each other for two dead times of the disk.',
    remedy: 'Read `ha status` after you move storage.',
    covers: ({sight}) => sight !== null && sight.hasUnseenCopy && !sight.isHeard,
  },
  {
    when:
      'A stop command exits with 0 and leaves the program running outside the cgroup of the ' +
      'service, and the check wrongly says "down".',
    remedy: 'Let the check look for the process, or use `type = systemd` or `simple`.',
    covers: ({machine, service}) => machine.resourcesOf(service.name).some((one) => one.isHidden),
  },
  {
    when: 'Somebody starts a second copy by hand, until a check finds it or while it is frozen.',
    remedy: 'Use `ha start`.',
    covers: ({byHand, service, machine, rival}) =>
      byHand.isUnnoticed(service, machine.node) ||
      (byHand.isManual(service, machine.node) &&
        [machine, rival].some(({node}) => byHand.isFrozen(service, node))),
  },
  {
    when: 'After one of these cases the stop of one copy lasts, or fails after a start by hand.',
    remedy: 'Keep `stop_timeout` short, and end by hand what the status shows as STOP_FAILED.',
    covers: (suspect) =>
      (stoppingSinceMs(suspect) ?? -1) > suspect.sinceMs ||
      (suspect.byHand.isManual(suspect.service, suspect.machine.node) &&
        [suspect.machine, suspect.rival].some(
          (machine) => stateAmong({...suspect, machine}, ['STOPPING', 'STOP_FAILED']) !== undefined,
        )),
  },
];
