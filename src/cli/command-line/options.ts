/** Every option of every command. An option has the same spelling and meaning in all commands. */

interface OptionSpec {
  /**
   * Whether the option takes a value:
   * - `nothing`: no value
   * - `value`: one value
   * - `values`: a value, and the option may be repeated
   * - `maybe`: an optional value, which must be attached with `=`
   */
  readonly takes: 'nothing' | 'value' | 'values' | 'maybe';
  readonly short?: string;
  /** The placeholder for the option's value in the help, such as DIR. */
  readonly value?: string;
  /** The explanation in the help, in one line. */
  readonly help: string;
}

export const options = {
  'conf': {takes: 'value', value: 'DIR', help: 'configuration directory (HA_CONF)'},
  'state': {takes: 'value', value: 'DIR', help: 'state directory (HA_STATE)'},
  'run': {takes: 'value', value: 'DIR', help: 'directory of the control socket (HA_RUN)'},
  'nodename': {
    takes: 'value',
    value: 'NAME',
    help: 'name of this node (HA_NODE); default: uname -n',
  },
  'help': {takes: 'nothing', short: 'h', help: 'show this help'},
  'json': {takes: 'nothing', help: 'print JSON, for scripts'},
  'node': {takes: 'value', short: 'n', value: 'NODE', help: 'send the command to this node'},
  'wait': {
    takes: 'maybe',
    value: 'TIME',
    help: 'wait at most this long for the result; default: no limit',
  },
  'no-wait': {takes: 'nothing', help: 'do not wait for the result; exit with code 75'},
  'upgrade': {takes: 'nothing', help: 'list what an upgrade from the previous release changes'},
  'dry-run': {takes: 'nothing', help: 'show what would be done, without doing it'},
  'force': {
    takes: 'nothing',
    help: 'override a safety check; docs/reference/commands.md says which',
  },
  'yes': {takes: 'nothing', short: 'y', help: 'do not ask for confirmation; needed in scripts'},
  'to': {takes: 'value', value: 'NODE', help: 'the node that will run the service'},
  'all': {
    takes: 'nothing',
    help: 'show all details; with freeze, the whole cluster; with drill, every fault',
  },
  'for': {takes: 'value', value: 'TIME', help: 'end or expire after this time, such as 2h or 90d'},
  'why': {takes: 'value', value: 'TEXT', help: 'your reason for the action; ha status shows it'},
  'settled': {takes: 'nothing', help: 'let starts and takeovers finish before freezing'},
  'check': {takes: 'nothing', help: 'act as a Nagios plugin: one line, exit code 0 to 3'},
  'platform': {
    takes: 'nothing',
    help: "check that this system's tools and kernel behave as ha expects",
  },
  'svg': {takes: 'value', value: 'FILE', help: 'save the graph as an SVG file'},
  'compact': {takes: 'nothing', short: 'c', help: 'one line per service'},
  'follow': {takes: 'nothing', short: 'f', help: 'show new events as they happen'},
  'limit': {takes: 'value', value: 'N', help: 'show only the last N entries'},
  'service': {takes: 'value', short: 's', value: 'SVC', help: 'only this service'},
  'nodes': {takes: 'value', value: 'A,B', help: 'names of the nodes'},
  'iface': {takes: 'value', value: 'A,B', help: 'network interfaces that carry heartbeats'},
  'disk': {takes: 'value', value: 'PATH', help: 'an empty shared disk for heartbeats'},
  'bucket': {takes: 'value', value: 'URL', help: 'a directory in an S3 bucket for heartbeats'},
  'addresses': {
    takes: 'value',
    value: 'A,B',
    help: 'the address of each node, for networks without multicast',
  },
  'port': {takes: 'value', value: 'N', help: 'TCP port of the invitation; default: 7718'},
  'ssh': {takes: 'nothing', help: 'connect with ssh, without a code'},
  'keep': {
    takes: 'maybe',
    value: 'TIME',
    help: 'keep the services running; you must restart the daemon within TIME (default: 10m)',
  },
  'confirm-stopped': {takes: 'nothing', help: 'confirm that no part of the service still runs'},
  'i-have-checked': {takes: 'nothing', help: 'confirm that you have verified that the node is off'},
  'reset': {
    takes: 'value',
    value: 'SECTION',
    help: 'treat this disk, bucket or witness as new, and verify it again',
  },
  'log-level': {takes: 'value', value: 'LEVEL', help: 'log level: error warn info debug'},
  'launcher': {
    takes: 'value',
    value: 'FILE',
    help: 'use this script to start and stop the demo web server',
  },
  'seeds': {takes: 'value', value: 'N', help: 'number of runs; default: 100'},
  'from': {takes: 'value', value: 'SEED', help: 'the first seed; default: 1'},
  'dense': {takes: 'nothing', help: 'inject three times as many random faults'},
  'coverage': {
    takes: 'nothing',
    help: 'show how often each safety rule was checked, and which exceptions applied',
  },
  'keep-going': {
    takes: 'nothing',
    help: 'continue after a seed that violates a safety rule, and count such seeds',
  },
  'kill': {
    takes: 'values',
    value: 'NODE',
    help: 'fault: kill the daemon, but leave the services running',
  },
  'power-off': {takes: 'values', value: 'NODE', help: 'fault: the node loses power'},
  'panic': {
    takes: 'values',
    value: 'NODE',
    help: 'fault: the kernel panics, but the power stays on',
  },
  'pause': {
    takes: 'values',
    value: 'NODE',
    help: 'fault: the daemon hangs, but the node keeps running',
  },
  'cut': {
    takes: 'values',
    value: 'LINK',
    help: 'fault: cut a link (hb#1), all links (all), or a link on one node (hb#1/node2)',
  },
  'deafen': {
    takes: 'values',
    value: 'NODE',
    help: 'fault: the node sends heartbeats, but receives none',
  },
  'disk-fail': {
    takes: 'values',
    value: 'DISK',
    help: 'fault: a heartbeat disk fails, such as hb#9; hb#9/node1 fails it on node1 only',
  },
  'arbiter-fail': {
    takes: 'values',
    value: 'NODE',
    help: 'fault: the node cannot reach the witness',
  },
  'fence-fail': {
    takes: 'values',
    value: 'NODE',
    help: "fault: the node's fence device does not answer",
  },
  'ping-fail': {
    takes: 'values',
    value: 'NODE',
    help: 'fault: the node cannot reach any ping target',
  },
  'stop-fail': {
    takes: 'values',
    value: 'SVC',
    help: 'fault: stopping the service fails on all nodes (web), or on one node (web/node1)',
  },
  'start-fail': {takes: 'values', value: 'SVC', help: 'fault: a start fails'},
  'during': {
    takes: 'value',
    value: 'TIME',
    help:
      'how long a simulation runs, or how long a drill watches after its fault. ' +
      'Default: until 3m after the fault',
  },
  'save': {
    takes: 'value',
    value: 'FILE',
    help: 'save the failed simulation run, or the drill report, to this file',
  },
  'replica': {
    takes: 'nothing',
    help: 'the node serves only readers, and is never promoted automatically',
  },
  'kw': {takes: 'values', value: 'KEY', help: 'section.key, or section.key=value; can be repeated'},
  'eval': {
    takes: 'nothing',
    help: 'print the value that applies on this node, with references resolved',
  },
  'handover': {
    takes: 'nothing',
    help: 'with patroni: stop Patroni on all nodes, and restart PostgreSQL under ha',
  },
  'hand-back': {
    takes: 'nothing',
    help: "with remove: hand PostgreSQL back to the system's own service manager",
  },
  'impersonate': {
    takes: 'value',
    value: 'NODE',
    help: 'print the value that applies on NODE, with references resolved',
  },
  'rid': {
    takes: 'value',
    value: 'A,B',
    help: 'act only on these resources; give ids (fs#1), id prefixes (fs) or types',
  },
  'tags': {
    takes: 'value',
    value: 'A+B,C',
    help: 'act only on resources with these tags; "+" means "and", "," means "or"',
  },
  'subset': {
    takes: 'value',
    value: 'A,B',
    help: 'act only on resources whose key "subset" has one of these values',
  },
  'upto': {
    takes: 'value',
    value: 'RID',
    help: 'start only the resources up to and including this one (e.g. fs#1; fs means all fs#N)',
  },
  'downto': {
    takes: 'value',
    value: 'RID',
    help: 'stop only the resources down to and including this one (e.g. fs#1; fs means all fs#N)',
  },
  'at': {
    takes: 'value',
    value: 'SNAPSHOT',
    help: 'the snapshot to test; give its name, a time, or an age such as 2h',
  },
  'move': {
    takes: 'value',
    value: 'SNAPSHOT',
    help: 'switch the current recovery test to another snapshot',
  },
  'end': {takes: 'nothing', help: 'end the recovery test, and delete its clone'},
  'role': {takes: 'value', value: 'ROLE', help: "the token's role: look, operate or admin"},
  'reboot': {takes: 'nothing', help: 'reboot each node after the command'},
  'timeout': {
    takes: 'value',
    value: 'TIME',
    help: 'time limit for the command on each node; default: 1h',
  },
  'ready-timeout': {
    takes: 'value',
    value: 'TIME',
    help: 'time limit for each other step, such as the reboot; default: 30m',
  },
  'once': {takes: 'nothing', help: 'exit after the demonstration'},
} as const satisfies Readonly<Record<string, OptionSpec>>;

export type OptionName = keyof typeof options;

/** Accepted by every command, before or after its name. */
export const globalOptions = ['conf', 'state', 'run', 'nodename', 'help'] as const;
