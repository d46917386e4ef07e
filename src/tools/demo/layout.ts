/**
 * Writes the files of the demo into one temporary directory, which is deleted at the end. Each node
 * has its own configuration, state and run directory, as on a separate machine. The shared disk is
 * a file that both nodes open.
 */

import {chmod, mkdir, mkdtemp, open, readFile, writeFile} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {singleQuoted as quoted} from '../../base/common/shell-word.ts';
import {initialDead} from '../../config/edit/initial.ts';
import {system} from '../../base/os/system.ts';

export const demoNodes = ['node1', 'node2'] as const;
export type DemoNodeName = (typeof demoNodes)[number];

export interface DemoPorts {
  readonly web: number;
  readonly multicast: number;
  readonly beat: Readonly<Record<DemoNodeName, number>>;
  readonly peer: Readonly<Record<DemoNodeName, number>>;
}

export interface DemoPaths {
  readonly directory: string;
  /** Paths of one node. */
  of(node: DemoNodeName): NodePaths;
}

export interface NodePaths {
  readonly conf: string;
  readonly state: string;
  readonly run: string;
  readonly log: string;
  /** The file with the pid of this node's web server. */
  readonly webPid: string;
  /**
   * The path of a script to source in a shell. The script sets HA_CONF, HA_STATE, HA_RUN and
   * HA_NODE, and puts `ha` on the PATH.
   */
  readonly environment: string;
}

/**
 * The size of the file that simulates the shared disk. It has room for the heartbeats of both
 * nodes.
 */
const diskBytes = 1_024 * 1_024;
/**
 * If the path of the system's temporary directory is longer than this, the demo uses /tmp instead.
 * The reason is that a socket path is limited to about 100 characters, of which the demo needs
 * about 40.
 */
const parentCharsMax = 50;

export function demoPaths(directory: string): DemoPaths {
  const of = (node: DemoNodeName): NodePaths => ({
    conf: join(directory, node, 'conf'),
    state: join(directory, node, 'state'),
    run: join(directory, node, 'run'),
    log: join(directory, `${node}.log`),
    webPid: join(directory, `${node}.pid`),
    environment: join(directory, `${node}.env`),
  });
  return {directory, of};
}

export async function makeDirectory(): Promise<DemoPaths> {
  const parent = tmpdir().length <= parentCharsMax ? tmpdir() : '/tmp';
  return demoPaths(await mkdtemp(join(parent, 'ha-demo-')));
}

export interface LayoutOptions {
  readonly paths: DemoPaths;
  readonly ports: DemoPorts;
  /** Path of the web server's program: `web-server.js`, or `web-server.ts` without a build. */
  readonly webServer: string;
  /** The text of a launcher script that replaces the built-in one, or null. */
  readonly launcher: string | null;
}

export async function writeLayout(options: LayoutOptions): Promise<void> {
  const {paths, ports, webServer} = options;
  const {directory} = paths;
  const disk = await open(join(directory, 'disk'), 'w', 0o600);
  await disk.write(Buffer.alloc(diskBytes)); // The zeros reserve the space for later writes.
  await disk.close();
  const node = process.execPath;
  const launcher =
    options.launcher ?? webLauncher({node, server: webServer, port: ports.web, directory});
  for (const name of demoNodes) await writeNode(options, name, launcher);
}

async function writeNode(
  {paths, ports}: LayoutOptions,
  name: DemoNodeName,
  launcher: string,
): Promise<void> {
  const {conf, state, run, environment} = paths.of(name);
  for (const path of [join(conf, 'web.d'), state, run]) {
    await mkdir(path, {recursive: true, mode: 0o700});
  }
  await writeFile(join(conf, 'cluster.conf'), clusterConf(paths.directory, ports));
  await writeFile(join(conf, 'web.conf'), serviceConf);
  await writeFile(join(conf, 'web.d', 'web'), launcher);
  await chmod(join(conf, 'web.d', 'web'), 0o700);
  const variables = {HA_CONF: conf, HA_STATE: state, HA_RUN: run, HA_NODE: name};
  const lines = Object.entries(variables).map(([key, value]) => `export ${key}='${value}'\n`);
  const bin = fileURLToPath(new URL('../../../bin', import.meta.url));
  await writeFile(environment, `${lines.join('')}export PATH='${bin}':"$PATH"\n`);
}

/**
 * Changes the second node's cluster.conf, so that its daemon freezes the service at daemon startup
 * instead of starting it. Call the returned function to restore the file.
 */
export async function freezeOnStart({conf}: NodePaths): Promise<() => Promise<void>> {
  const path = join(conf, 'cluster.conf');
  const text = await readFile(path, 'utf8');
  await writeFile(path, text.replace('[cluster]', '[cluster]\nfreeze_secondary_on_start = yes'));
  return () => writeFile(path, text);
}

function clusterConf(directory: string, ports: DemoPorts): string {
  return `# Two nodes on one machine. Two networks and one disk carry their heartbeat.
[cluster]
name = demo
nodes = node1 node2
# The value that "ha init" writes on a physical machine.
dead = ${initialDead({isPhysical: true})}
# Only for this demo. By default, a node waits 5 minutes before it repeats a takeover.
damping = 0
peer_port@node1 = ${ports.peer.node1}
peer_port@node2 = ${ports.peer.node2}

[hb#1]
type = multicast
iface = lo
address = 127.0.0.1
group = 239.192.71.77
port = ${ports.multicast}
loopback = yes

[hb#2]
type = unicast
address@node1 = 127.0.0.1
port@node1 = ${ports.beat.node1}
address@node2 = 127.0.0.1
port@node2 = ${ports.beat.node2}

[hb#3]
type = disk
device = ${join(directory, 'disk')}
`;
}

const serviceConf = `# A web server. It moves only when the lease of its node has expired.
[DEFAULT]
nodes = node1 node2

[app#0]
script = web
start = yes
stop = yes
check = yes
`;

// The launcher script for the service of the demo, as an operator would write it for a real server.

interface WebLauncher {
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
function webLauncher({node, server, port, directory}: WebLauncher): string {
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
