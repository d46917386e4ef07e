/**
 * A service that can tell when it runs twice. Its process holds a lock on a file that all nodes
 * share, which the kernel gives back when the process ends, however it ends; and each step is a
 * line in one log, in the order in which it happened on this machine.
 */

import {appendFileSync, chmodSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';

export const pulseScript = fileURLToPath(new URL('./pulse.sh', import.meta.url));

export type Happening =
  'start' | 'started' | 'again' | 'stop' | 'stopped' | 'conflict' | 'off' | Trouble;

export interface LogEntry {
  /** CLOCK_BOOTTIME in seconds, the same for all nodes. */
  readonly atS: number;
  readonly node: string;
  readonly what: Happening;
}

export interface WitnessedService {
  readonly name: string;
  /** `SCRIPT start|stop|status`: 0 up, 3 down. The same path on every node. */
  readonly script: string;
  readonly entries: () => readonly LogEntry[];
  /** From now on the script misbehaves so when it is to start, or to stop, on that node. */
  readonly spoil: (node: string, action: 'start' | 'stop', trouble: Trouble) => void;
  readonly mend: (node: string, action: 'start' | 'stop') => void;
  /** The test itself ended it there, by a power cut or a kill: it is down from here on. */
  readonly noteOff: (node: string) => void;
}

/**
 * `refuse`: exit code 1. `lie`: exit code 0, and nothing was done. `hang`: SIGTERM is ignored.
 * `slow`: it does its work after 8 s, which is longer than the leases of the tests.
 * `wait`: it does its work when the trouble is mended.
 */
export type Trouble = 'refuse' | 'lie' | 'hang' | 'slow' | 'wait';

export interface ServiceBehaviour {
  /** Seconds that `start` takes before the process is there. Default 0. */
  readonly startS?: number;
  readonly stopS?: number;
  /** True to notice a second owner by pulse.sh, which a suspended one does not disturb. */
  readonly hasPulse?: boolean;
}

/** The file that names the node which has last begun to start the service. */
export const turnPath = (shared: string, name: string): string => join(shared, `${name}.turn`);

/** The lines that leave the process of the service behind. */
function launchText(name: string, shared: string, hasPulse: boolean): string {
  const turn = turnPath(shared, name);
  const pulse = `bash ${pulseScript} "$(hostname)" ${turn} ${shared}/${name}.log`;
  const claim = hasPulse
    ? [`hostname >${turn}.$(hostname)`, `mv ${turn}.$(hostname) ${turn}`]
    : [`exec 9>>${shared}/${name}.lock`, 'flock -n 9 || note conflict'];
  const launch = `setsid ${hasPulse ? pulse : 'sleep infinity'} >/dev/null 2>&1 </dev/null &`;
  return [...claim, launch].join('\n  ');
}

function scriptText(
  name: string,
  shared: string,
  {startS = 0, stopS = 0, hasPulse = false}: ServiceBehaviour,
): string {
  return `#!/bin/sh
pidfile=/run/${name}.pid
note() {
  echo "$(cut -d' ' -f1 /proc/uptime) $(hostname) $1" >> ${shared}/${name}.log
}
running() {
  [ -s "$pidfile" ] && kill -0 "$(cat "$pidfile")" 2>/dev/null
}
misbehave() {
  trouble=$(cat "${shared}/${name}.$(hostname).$1" 2>/dev/null) || return 0
  note "$trouble"
  case "$trouble" in
  lie) exit 0 ;;
  slow) sleep 8; return 0 ;;
  wait) while [ -e "${shared}/${name}.$(hostname).$1" ]; do sleep 0.05; done; return 0 ;;
  hang) trap '' TERM; sleep 1000 ;;
  esac
  exit 1
}
case "$1" in
start)
  if running; then note again; exit 0; fi
  misbehave start
  note start
  sleep ${startS}
  rm -f "$pidfile"
  ${launchText(name, shared, hasPulse)}
  echo $! > "$pidfile"
  note started
  ;;
stop)
  misbehave stop
  note stop
  sleep ${stopS}
  if running; then
    kill "$(cat "$pidfile")"
    while running; do sleep 0.01; done
  fi
  rm -f "$pidfile"
  note stopped
  ;;
status)
  running || exit 3
  ;;
*)
  echo "expected start, stop or status, found $1" >&2
  exit 2
  ;;
esac
`;
}

/** Makes the script in the shared directory of the cluster. */
export function witnessedService(
  name: string,
  shared: string,
  behaviour: ServiceBehaviour = {},
): WitnessedService {
  const script = join(shared, `${name}.sh`);
  const log = join(shared, `${name}.log`);
  writeFileSync(script, scriptText(name, shared, behaviour));
  chmodSync(script, 0o755);
  writeFileSync(log, '');
  const orders = (node: string, action: string): string =>
    join(shared, `${name}.${node}.${action}`);
  return {
    name,
    script,
    spoil: (node, action, trouble) => writeFileSync(orders(node, action), trouble),
    mend: (node, action) => rmSync(orders(node, action), {force: true}),
    entries: () => readFileSync(log, 'utf8').trim().split('\n').filter(Boolean).map(entryOf),
    noteOff: (node) => {
      const seconds = Number(process.hrtime.bigint() / 1_000_000n) / 1_000;
      appendFileSync(log, `${seconds.toFixed(2)} ${node} off\n`);
    },
  };
}

function entryOf(line: string): LogEntry {
  const [at = '', node = '', what = ''] = line.split(' ');
  return {atS: Number(at), node, what: what as Happening};
}

/** Nodes on which it runs or may run, after these entries. */
export function holdersOf(entries: readonly LogEntry[]): readonly string[] {
  const holders = new Set<string>();
  for (const {node, what} of entries) {
    if (what === 'start') holders.add(node);
    if (what === 'stopped' || what === 'off') holders.delete(node);
  }
  return [...holders];
}

/** Every moment at which two nodes had it, in words; empty where that never happened. */
export function doubleOwners(entries: readonly LogEntry[]): readonly string[] {
  return entries.flatMap((entry, index) => {
    const holders = holdersOf(entries.slice(0, index + 1));
    const at = `${entry.atS}: ${entry.node} ${entry.what}`;
    if (entry.what === 'conflict') return [`${at}: another node had it too`];
    return entry.what === 'start' && holders.length > 1 ? [`${at}: also on ${holders[0]}`] : [];
  });
}
