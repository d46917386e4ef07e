/**
 * The command table. Parsing, help, completion and docs/reference/commands.md are all made from it.
 * The code of a command is loaded only when the command is called.
 */

import {base, commandNamed, type CommandSpec} from '../command-line/command-spec.ts';
import type {Verb} from '../command-line/invocation.ts';
import {setupCommands} from './setup-commands.ts';

const look = [...base, 'json', 'node'] as const;
const order = [...base, 'json', 'node', 'wait', 'no-wait', 'dry-run'] as const;
const freezing = [...order, 'for', 'why'] as const;

const change =
  (name: 'start' | 'stop' | 'restart' | 'switchOver' | 'takeover' | 'clear') =>
  async (): Promise<Verb> =>
    (await import('../verbs/change.ts'))[name];
const maintain =
  (name: 'freeze' | 'unfreeze' | 'freezeStop' | 'freezeStart') => async (): Promise<Verb> =>
    (await import('../verbs/freeze.ts'))[name];
const nodes = (name: 'drain' | 'undrain' | 'confirmDead' | 'fence') => async (): Promise<Verb> =>
  (await import('../verbs/node.ts'))[name];
const journal = (name: 'events' | 'history') => async (): Promise<Verb> =>
  (await import('../verbs/events.ts'))[name];

export const commands: readonly CommandSpec[] = [
  {
    name: 'status',
    aliases: ['st'],
    group: 'Inspect',
    isEveryday: true,
    summary: 'show the state of the cluster or of one service',
    operands: ['SVC'],
    needed: 0,
    options: [...look, 'compact', 'check', 'all'],
    examples: [
      ['ha status', 'check whether the cluster is healthy'],
      ['ha status web', 'show web and its resources on each node'],
      ['ha status --json', 'print the state as JSON, for scripts'],
      ['ha status --check', 'act as a Nagios plugin: print one line, and set the exit code'],
    ],
    load: async () => (await import('../verbs/status.ts')).status,
  },
  {
    name: 'monitor',
    aliases: ['mon'],
    group: 'Inspect',
    summary: 'show the live status; press q to quit',
    operands: [],
    needed: 0,
    options: [...base, 'node', 'all'],
    examples: [['ha monitor', 'watch the cluster']],
    load: async () => (await import('../verbs/monitor.ts')).monitor,
  },
  {
    name: 'hb',
    aliases: ['links'],
    group: 'Inspect',
    summary: 'show the heartbeat links, in both directions',
    operands: [],
    needed: 0,
    options: [...look, 'reset'],
    examples: [
      ['ha hb', 'find out which link is down'],
      ['ha hb --reset hb#3', 'treat a repaired or restored disk, bucket or witness as new'],
      ['ha hb -s', "show the links in OpenHA's format; -a and -r add and remove a link"],
    ],
    load: async () => (await import('../verbs/hb.ts')).hb,
  },
  {
    name: 'explain',
    aliases: ['why'],
    group: 'Inspect',
    isEveryday: true,
    summary: 'show why a service runs on its node, or why it is down',
    operands: ['SVC'],
    needed: 1,
    options: [...look, 'all'],
    examples: [['ha explain web', 'show the state of web on each node, and the reason for it']],
    load: async () => (await import('../verbs/explain.ts')).explain,
  },
  {
    name: 'events',
    group: 'Inspect',
    summary: 'show the journal, newest event last',
    operands: [],
    needed: 0,
    options: [...look, 'follow', 'limit', 'service'],
    examples: [
      ['ha events -f', 'follow new events'],
      ['ha events --service web --limit 20', 'show the last 20 events of one service'],
    ],
    load: journal('events'),
  },
  {
    name: 'history',
    group: 'Inspect',
    isEveryday: true,
    summary: 'show the journal of one service',
    operands: ['SVC'],
    needed: 1,
    options: [...look, 'limit'],
    examples: [['ha history web', 'list the state changes, commands and decisions for web']],
    load: journal('history'),
  },
  {
    name: 'schedule',
    group: 'Inspect',
    summary: 'show the last and next run of tasks and sync jobs',
    operands: ['SVC'],
    needed: 0,
    options: look,
    examples: [
      ['ha schedule', 'all services'],
      ['ha schedule web', 'show only the schedule of web'],
    ],
    load: async () => (await import('../verbs/schedule.ts')).schedule,
  },
  {
    name: 'metrics',
    group: 'Inspect',
    summary: 'print the state as Prometheus metrics',
    operands: [],
    needed: 0,
    options: [...base, 'node'],
    examples: [['ha metrics', 'print metrics for the textfile collector of node_exporter']],
    load: async () => (await import('../verbs/metrics.ts')).metrics,
  },
  {
    name: 'start',
    group: 'Operate',
    isEveryday: true,
    summary: 'start a service on the best node',
    operands: ['SVC'],
    needed: 1,
    options: [...order, 'rid', 'tags', 'subset', 'upto', 'force', 'yes'],
    examples: [
      ['ha start web', 'start web on the first node that can run it'],
      ['ha start web --node node2', 'start web on node2'],
      [
        'ha start web --upto fs --dry-run',
        'show the commands that would start web up to and including its file systems',
      ],
      [
        'ha start web --force',
        'start web on its newest replica, even if recent writes are missing there',
      ],
    ],
    load: change('start'),
  },
  {
    name: 'stop',
    group: 'Operate',
    isEveryday: true,
    summary: 'stop a service, and keep it stopped',
    operands: ['SVC'],
    needed: 1,
    options: [...order, 'why', 'rid', 'tags', 'subset', 'downto', 'force'],
    examples: [
      ['ha stop web', 'stop web; it stays down until you run "ha start web"'],
      ['ha stop web --node node1', 'stop web on node1 only; another node takes over'],
    ],
    load: change('stop'),
  },
  {
    name: 'restart',
    group: 'Operate',
    summary: 'restart a service on the node where it runs',
    operands: ['SVC'],
    needed: 1,
    options: [...order, 'rid', 'tags', 'subset', 'force'],
    examples: [['ha restart web', 'stop web, then start it again on the same node']],
    load: change('restart'),
  },
  {
    name: 'switch',
    aliases: ['relocate'],
    group: 'Operate',
    isEveryday: true,
    summary: 'switch a service over to another node',
    operands: ['SVC'],
    needed: 1,
    options: [...order, 'to', 'force', 'yes'],
    examples: [
      ['ha switch web', 'move web to the first node that can run it'],
      ['ha switch web --to node2', 'move web to node2'],
      ['ha switch web --force', 'move web even if the other node is not ready'],
    ],
    load: change('switchOver'),
  },
  {
    name: 'run',
    group: 'Operate',
    summary: 'run a task now',
    operands: ['SVC', 'TASK'],
    needed: 2,
    options: order,
    examples: [['ha run web task#1', 'run the task and wait until it finishes']],
    load: async () => (await import('../verbs/schedule.ts')).run,
  },
  {
    name: 'sync',
    group: 'Operate',
    summary: "replicate a service's files, data or array volumes",
    operands: ['VERB', 'SVC'],
    needed: 2,
    options: [...order, 'rid', 'force'],
    examples: [
      ['ha sync nodes web', 'copy the configuration files and data of web to its other nodes'],
      ['ha sync all web', 'also copy the files and data to the disaster recovery site'],
      ['ha sync nodes web --dry-run', 'show what would change'],
      ['ha sync nodes web --force', 'also overwrite files that were edited on the other nodes'],
    ],
    load: async () => (await import('../verbs/sync.ts')).sync,
  },
  {
    name: 'dr',
    group: 'Operate',
    summary: 'manage disaster recovery: replicas, tests, failover',
    operands: ['ACTION', 'SVC'],
    needed: 1,
    options: [...order, 'at', 'move', 'end', 'to', 'yes', 'svg'],
    examples: [
      ['ha dr status', 'show the age of each replica'],
      ['ha dr status web --svg FILE', "also save a graph of the replica's age over time"],
      ['ha dr test web', 'test the replica of web by mounting a clone of it'],
      ['ha dr test web --at 2h', 'mount a clone of the data as it was two hours ago'],
      ['ha dr test web --end', 'delete the clone'],
      ['ha dr failover web --to dr1', 'move web to dr1; you must confirm any data loss'],
      ['ha dr failback web', "copy the active node's data to the other nodes, overwriting theirs"],
      ['ha dr setup-user | sh', 'create an account, so that ZFS replication needs no root login'],
      ['ha dr check-user', 'test the account created by "ha dr setup-user"'],
      [
        'ha dr adopt saveconfig.json',
        'read an existing iSCSI target configuration, and print it as [share#N] sections',
      ],
    ],
    load: async () => (await import('../../drivers/copy/commands/dr.ts')).dr,
  },
  {
    name: 'takeover',
    group: 'Operate',
    summary: 'take over a service from an unreachable node',
    operands: ['SVC'],
    needed: 1,
    options: [...order, 'yes'],
    examples: [
      [
        'ha takeover web',
        'start web here if its old node is known to have stopped it; otherwise exit with code 106',
      ],
    ],
    load: change('takeover'),
  },
  {
    name: 'clear',
    group: 'Operate',
    summary: 'clear a failure, so that the service is tried again',
    operands: ['SVC'],
    needed: 1,
    options: [...order, 'confirm-stopped', 'yes'],
    examples: [
      ['ha clear web', 'allow a new start after START_FAILED'],
      [
        'ha clear web --confirm-stopped',
        'after STOP_FAILED: confirm that no part of web still runs',
      ],
    ],
    load: change('clear'),
  },
  {
    name: 'freeze',
    group: 'Maintain',
    isEveryday: true,
    summary: 'pause automatic actions for a service, node or cluster',
    operands: ['SVC'],
    needed: 0,
    options: [...freezing, 'all', 'yes', 'settled'],
    examples: [
      ['ha freeze web --for 2h --why "new disk"', 'freeze web on all nodes'],
      ['ha freeze web --settled', 'let starts and takeovers finish, then freeze web'],
      ['ha freeze --node node2', 'freeze node2 and the services on it'],
      ['ha freeze --all', 'freeze the whole cluster'],
    ],
    load: maintain('freeze'),
  },
  {
    name: 'unfreeze',
    aliases: ['thaw'],
    group: 'Maintain',
    isEveryday: true,
    summary: 'end a freeze',
    operands: ['SVC'],
    needed: 0,
    options: [...order, 'all'],
    examples: [
      ['ha unfreeze web', 'end the freeze of web on all nodes'],
      ['ha unfreeze --all', 'end the freeze of the whole cluster'],
    ],
    load: maintain('unfreeze'),
  },
  {
    name: 'freeze-stop',
    group: 'Maintain',
    summary: 'stop and freeze a service on one node',
    operands: ['SVC'],
    needed: 1,
    options: freezing,
    examples: [
      [
        'ha freeze-stop web --node node1',
        'stop and freeze web on node1; another node can then start it',
      ],
    ],
    load: maintain('freezeStop'),
  },
  {
    name: 'freeze-start',
    group: 'Maintain',
    summary: 'start a service on one node, and freeze it',
    operands: ['SVC'],
    needed: 1,
    options: freezing,
    examples: [['ha freeze-start web', 'start web, and pause automatic actions for it']],
    load: maintain('freezeStart'),
  },
  {
    name: 'drain',
    group: 'Maintain',
    isEveryday: true,
    summary: 'move all services away from a node',
    operands: ['NODE'],
    needed: 0,
    options: [...freezing, 'yes'],
    examples: [
      [
        'ha drain node1 --why "kernel update"',
        'keep all services off node1 until you run "ha undrain node1"',
      ],
    ],
    load: nodes('drain'),
  },
  {
    name: 'undrain',
    group: 'Maintain',
    isEveryday: true,
    summary: 'let a node run services again',
    operands: ['NODE'],
    needed: 0,
    options: order,
    examples: [
      ['ha undrain node1', 'let node1 run services again; those with failback = auto return'],
    ],
    load: nodes('undrain'),
  },
  {
    name: 'patch',
    group: 'Maintain',
    summary: 'run a command and reboot, one node at a time',
    operands: ['ACTION'],
    needed: 0,
    options: [...order, 'reboot', 'timeout', 'ready-timeout', 'yes'],
    runHelp: 'a /bin/sh command line, run as root on each drained node',
    examples: [
      ['ha patch --run "apt-get -y upgrade" --reboot', 'upgrade and reboot all nodes'],
      ['ha patch', 'show the progress of the patch'],
      ['ha patch continue', 'retry the step that failed, and continue'],
      ['ha patch skip', 'skip the failed command on that node, and continue'],
      ['ha patch abort', 'cancel the patch for the remaining nodes'],
    ],
    load: async () => (await import('../verbs/patch.ts')).patch,
  },
  {
    name: 'confirm-dead',
    group: 'Maintain',
    summary: 'confirm that an unreachable node is powered off',
    operands: ['NODE'],
    needed: 1,
    options: [...order, 'i-have-checked'],
    examples: [
      [
        'ha confirm-dead node1 --i-have-checked',
        'tell the cluster that node1 is powered off; verify this yourself first',
      ],
    ],
    load: nodes('confirmDead'),
  },
  {
    name: 'fence',
    group: 'Maintain',
    summary: 'power off another node, and verify that it is off',
    operands: ['NODE'],
    needed: 1,
    options: [...order, 'yes'],
    examples: [
      ['ha fence node2 --yes', 'power off node2, using the fence device in [fence#node2]'],
      ['ha fence node2 --dry-run', 'only show the fence commands'],
    ],
    load: nodes('fence'),
  },
  {
    name: 'daemon',
    group: 'Maintain',
    summary: 'run, stop or reload the daemon',
    operands: ['ACTION'],
    needed: 0,
    options: [...order, 'keep', 'force', 'yes', 'log-level'],
    examples: [
      ['ha daemon', 'run the daemon in the foreground'],
      ['ha daemon stop', 'stop the services of this node, then the daemon'],
      [
        'ha daemon stop --keep',
        'stop only the daemon, for example for an upgrade; the services keep running',
      ],
      ['ha daemon reload', 'reload the configuration'],
    ],
    load: async () => (await import('../verbs/daemon.ts')).daemon,
  },
  ...setupCommands,
];

export function findCommand(name: string): CommandSpec | undefined {
  return commandNamed(commands, name);
}
