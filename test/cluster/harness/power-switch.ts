/**
 * The power switch of a node, as a program that ipmi_sim calls: `get power` prints `power:1` or
 * `power:0`, `set power 0` ends all processes of the node, frozen or not. It refuses if the node is
 * off already, as some controllers do. After `set power 1` the node has power, and boots when the
 * test starts it.
 */

import {mkdirSync, writeFileSync} from 'node:fs';
import {dirname, join} from 'node:path';
import {failOwnPaths} from './disk.ts';
import type {ClusterNode} from './node.ts';

/** What it knows of its node: the power is what keeps these processes. */
export type Powered = Pick<ClusterNode, 'name' | 'processesFile'>;

const coldMark = (shared: string): string => join(shared, 'fencing-loses-caches');

/** Otherwise the kernel, which outlives a fenced machine, writes out what that had not synced. */
export function loseCachesWhenFenced(shared: string): void {
  writeFileSync(coldMark(shared), '');
}

/**
 * Writes it into a folder of its own, and returns its path. Each call is a line of `log` beside it,
 * except an order that changes nothing: ipmitool repeats an order whose answer takes a second.
 * With a file `lie` there it does nothing, and says what the file has. Logs of witnessed services
 * in `shared` are told that the node is off.
 */
export function makePowerSwitch(node: Powered, directory: string, shared: string): string {
  const procs = node.processesFile;
  const script = `#!/bin/sh
cd ${directory}
pids() { find ${dirname(procs)} -name cgroup.procs -exec cat {} + 2>/dev/null; }
runs() { [ -n "$(pids)" ]; }
! runs || rm -f booting
power() { if [ -e lie ]; then cat lie; elif runs || [ -e booting ]; then echo 1; else echo 0; fi; }
[ ! -e lie ] && [ "$*" = "set power $(power)" ] || echo "$*" >>log
pull() {
  if [ -e ${coldMark(shared)} ]; then
    for pid in $(pids); do kill -STOP "$pid"; done
    ${failOwnPaths(dirname(shared), node.name)}
  fi
  for pid in $(pids); do kill -KILL "$pid"; done
  cd ${dirname(procs)}
  if [ -e freezer.state ]; then echo THAWED >freezer.state; else echo 0 >cgroup.freeze; fi
  while runs; do sleep 0.01; done
  for log in ${shared}/*.log; do
    [ ! -e "$log" ] || echo "$(cut -d' ' -f1 /proc/uptime) ${node.name} off" >>"$log"
  done
}
if [ "$1 $2" = "get power" ]; then echo "power:$(power)"
elif [ "$1 $2 $3" = "set power 0" ] && [ ! -e lie ]; then
  [ "$(power)" = 1 ] || exit 1
  rm -f booting
  pull
elif [ "$1 $2 $3" = "set power 1" ] && [ ! -e lie ]; then
  runs || : >booting
fi
exit 0
`;
  mkdirSync(directory, {recursive: true});
  const path = join(directory, 'chassis');
  writeFileSync(join(directory, 'log'), '');
  writeFileSync(path, script, {mode: 0o755});
  return path;
}
