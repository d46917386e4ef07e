/**
 * How the guard ends a systemd unit: it kills the unit's cgroup, and orders a stop, because systemd
 * does not restart a unit that is to stop. It freezes the cgroup itself: `systemctl freeze` needs a
 * systemd that answers in time, which then refuses the stop.
 */

import type {KillTarget} from '../../../base/common/kill-target.ts';
import {byFreezing} from '../../../base/host/freezer.ts';
import {groupAround, pidsAt} from '../../../base/os/linux/foreign-group.ts';
import type {Unit} from './unit.ts';
import {readEach} from '../../../base/os/read-each.ts';
import {system} from '../../../base/os/system.ts';

/** Programs that only tell another manager what to run. To kill them does not end the work. */
const clients = /^(?:(?:docker|podman)(?:-compose)?|conmon|nerdctl|ctr|lxc|incus|virsh)$/;

/** Without a known cgroup, systemd kills the processes, and the last command waits for that. */
const throughSystemd =
  '"$0" --no-ask-password --no-block stop -- "$1" || exit; ' +
  '"$0" --no-ask-password kill --signal=KILL -- "$1"; exec "$0" --no-ask-password stop -- "$1"';

export async function unitKillTarget(systemctl: string, unit: Unit): Promise<KillTarget> {
  const {name, mainPid, controlGroup} = unit;
  const last = controlGroup.split('/').at(-1);
  // The unit that systemd makes of an init script has no main process.
  const pids = mainPid === 0 ? await pidsAt(controlGroup) : [mainPid];
  const group = pids[0] === undefined ? null : await groupAround(pids[0], (one) => one === last);
  const isWhole = unit.isAlone && (await isItsProcesses(unit, pids));
  if (group === null) return {commands: [['sh', '-c', throughSystemd, systemctl, name]], isWhole};
  const stop = [systemctl, '--no-ask-password', '--no-block', 'stop', '--', name];
  // A start or a stop that is under way has a time limit too.
  const mayWait = isWhole && !unit.isTimed && unit.active === 'active';
  return {commands: [stop], processes: [{group}], isWhole, ...(mayWait && byFreezing({group}))};
}

/** False for a unit that only sets something up, or that hands its work to another manager. */
async function isItsProcesses(unit: Unit, pids: readonly number[]): Promise<boolean> {
  const {type, remains, sub, mainPid} = unit;
  // Other kinds of units, such as mounts and targets, have no such type.
  if (!/^(?:simple|exec|forking|notify|notify-reload|idle)$/.test(type)) return false;
  if (mainPid === 0 && remains && sub !== 'running') return false;
  const programs = await readEach(pids, (pid) => system.processes.factsOf(pid).catch(() => null));
  return !programs.some(({name}) => clients.test(name));
}
