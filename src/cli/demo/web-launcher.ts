/**
 * The launcher script for the service of the demo, as an operator would write it for a real server.
 */

import {singleQuoted as quoted} from '../../base/common/shell-word.ts';
import {system} from '../../base/os/system.ts';

export interface WebLauncher {
  /** Absolute path of the program that runs JavaScript. */
  readonly node: string;
  /** Absolute path of the web server. */
  readonly server: string;
  readonly port: number;
  /** Folder for `NODE.pid` and `NODE.web.log`. */
  readonly directory: string;
}

/**
 * Returns the launcher script. `start` returns once the server listens, `stop` returns once it has
 * exited, and `status` exits with 0 for up and 3 for down. The server is detached so that it
 * survives an exit of the ha daemon.
 */
export function webLauncher({node, server, port, directory}: WebLauncher): string {
  const {detach, runs} = system.processes.shell;
  return `#!/bin/sh
# start | stop | status of the demo's web server. The daemon sets HA_NODE.
dir=${quoted(directory)}
pidfile=$dir/$HA_NODE.pid
log=$dir/$HA_NODE.web.log

running() {
	[ -s "$pidfile" ] && pid=$(cat "$pidfile") || return 1
	mark=$pidfile
	${runs} 2>/dev/null
}

case $1 in
start)
	running && exit 0
	: >"$log"
	${detach} ${quoted(node)} ${quoted(server)} ${port} "$HA_NODE" "$pidfile" </dev/null >"$log" 2>&1 &
	# Written at once, so that "stop" finds the server even if "start" is interrupted.
	echo $! >"$pidfile"
	# Read the log once per round, because it may change between two reads.
	until said=$(cat "$log"); [ "$said" = listening ]; do
		[ -n "$said" ] && { echo "$said"; exit 1; }
		sleep 0.02
	done ;;
stop)
	running || { rm -f "$pidfile"; exit 0; }
	kill -TERM "$pid"
	while running; do sleep 0.02; done
	rm -f "$pidfile" ;;
status)
	running || exit 3 ;;
*)
	echo "expected start, stop or status, found $1"
	exit 2 ;;
esac
`;
}
