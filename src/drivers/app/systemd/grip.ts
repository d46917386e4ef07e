/**
 * How the guard ends a systemd unit: it kills the unit's cgroup, and orders a stop, because systemd
 * does not restart a unit that is to stop.
 */

import type {Grip} from '../../../base/common/grip.ts';
import {groupAround} from '../../../base/os/linux/foreign-group.ts';
import type {Unit} from './unit.ts';
import {system} from '../../../base/os/system.ts';

/** Programs that only tell another manager what to run. To kill them does not end the work. */
const clients = /^(?:(?:docker|podman)(?:-compose)?|conmon|nerdctl|ctr|lxc|incus|virsh)$/;

/** Without a known cgroup, systemd kills the processes, and the last command waits for that. */
const throughSystemd =
  '"$0" --no-ask-password --no-block stop -- "$1" || exit; ' +
  '"$0" --no-ask-password kill --signal=KILL -- "$1"; exec "$0" --no-ask-password stop -- "$1"';

export async function unitGrip(systemctl: string, unit: Unit): Promise<Grip> {
  const {name, mainPid, controlGroup} = unit;
  const last = controlGroup.split('/').at(-1);
  const group = mainPid === 0 ? null : await groupAround(mainPid, (one) => one === last);
  const isWhole = unit.isAlone && (await isItsProcesses(unit));
  if (group === null) return {commands: [['sh', '-c', throughSystemd, systemctl, name]], isWhole};
  const stop = [systemctl, '--no-ask-password', '--no-block', 'stop', '--', name];
  return {commands: [stop], processes: [{group}], isWhole};
}

/** False for a unit that only sets something up, or that hands its work to another manager. */
async function isItsProcesses({type, remains, sub, mainPid}: Unit): Promise<boolean> {
  // Other kinds of units, such as mounts and targets, have no such type.
  if (!/^(?:simple|exec|forking|notify|notify-reload|idle)$/.test(type)) return false;
  if (mainPid === 0) return !remains || sub === 'running';
  const program = await system.processes.factsOf(mainPid).catch(() => null);
  return !clients.test(program?.name ?? '');
}
