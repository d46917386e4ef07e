/**
 * The examples of docs/reference/command-details.md are run: what stands below a `$ ha` line is
 * what it prints. UPDATE=1 writes them again; the difference is reviewed like any other change.
 */

import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';
import {unreachable} from '../../src/base/common/assert.ts';
import type {Command} from '../../src/state/commands.ts';
import type {Request} from '../../src/operator/control/types.ts';
import {ownVersion} from '../../src/cli/verbs/version.ts';
import {writePage} from '../docs/made.ts';
import {healthy, node, other, own, peerNode, service, takeoverWaiting} from '../status/views.ts';
import {Place, serve} from './cli.ts';
import {writeVerdicts} from './journal.ts';
import type {TaskView} from '../../src/base/common/schedule/types.ts';
import {serviceName} from '../../src/base/common/ids.ts';

const updating = process.env['UPDATE'] === '1';
const pathOf = (name: string): URL => new URL(`../../docs/${name}`, import.meta.url);
const page = (name: string): string => readFileSync(pathOf(name), 'utf8');

/** What the engine answers to each order, in its own words. */
function answerOf(command: Command, at: string): string {
  switch (command.verb) {
    case 'start':
    case 'restart':
    case 'takeover':
      return `${command.service} is STARTED on ${at}`;
    case 'switch':
      return `${command.service} is STARTED on ${command.to ?? 'node2'}`;
    case 'stop':
      return `${command.service} is STOPPED`;
    case 'freeze-stop':
      return `${command.service} is FROZEN_STOP`;
    case 'freeze-start':
      return `${command.service} is FROZEN_START on ${at}`;
    case 'freeze':
    case 'unfreeze': {
      const {scope} = command;
      const word = command.verb === 'freeze' ? 'frozen' : 'unfrozen';
      if (scope.kind !== 'service')
        return `${scope.kind === 'node' ? at : 'the cluster'} is ${word}`;
      return `${scope.service} is ${word} on ${command.on === '*' ? 'all nodes' : at}`;
    }
    case 'clear':
    case 'declare':
    case 'probe':
    case 'vouch':
      return `${command.service} is STOPPED`;
    case 'drain':
      return `${at} is drained\nweb runs on node2`;
    case 'undrain':
      return `${at} accepts services again`;
    case 'fence':
      return (
        `${command.node} is off, verified: ` +
        'level 1: fence_ipmilan status: exit code 2 after 41ms: off'
      );
    case 'confirm-dead':
      return `${command.node} is treated as powered off until it sends a heartbeat again`;
    case 'reset-medium':
      return `${at} treats ${command.medium} as new`;
    case 'shutdown':
      return 'the other nodes were informed, and the daemon exits';
    default:
      return unreachable(command);
  }
}

const stopOrder = {
  kind: 'stop',
  service: serviceName('web'),
  node: null,
  except: [],
  version: 1,
  by: 'root',
  why: '',
  since: '',
  untilMs: null,
  until: null,
} as const;

const events = [
  {
    at: '2026-11-20T22:10:51.070Z',
    kind: 'judged',
    service: null,
    cause: {reason: 'disk-wait', detail: "node2's lease on hb#2 may still be valid for 9s"},
    data: {decision: 'wait', over: 'node2', services: ['web'], servicesTotal: 1},
  },
  {
    at: '2026-11-20T22:11:04.310Z',
    kind: 'verdict',
    cause: {reason: 'clean-leave', detail: 'node2 stopped its services and shut down cleanly'},
    data: {decision: 'take', proof: 'P4', over: 'node2'},
  },
  {
    at: '2026-11-20T22:11:05.120Z',
    kind: 'transition',
    cause: {reason: 'start-done', detail: '1 resource started'},
    data: {from: 'STARTING', to: 'STARTED'},
  },
].map((record) => ({service: 'web', node: 'node1', ...record}));

/** Wall times are those of whoever looks. */
process.env['TZ'] = 'UTC';
const begunMs = Date.parse('2026-11-20T02:00:00Z');
const tasks: readonly TaskView[] = [
  {
    service: 'web',
    rid: 'task#1',
    schedule: ['02:00-04:00'],
    running: false,
    last: {begunMs, endedMs: begunMs + 84_200, ok: true, detail: 'exit code 0'},
    nextMs: begunMs + 86_400_000,
  },
  {
    service: 'web',
    rid: 'task#2',
    schedule: ['*@1h', '! 12:00-14:00'],
    running: false,
    last: {
      begunMs: begunMs + 600_000,
      endedMs: begunMs + 601_100,
      ok: false,
      detail: '/opt/web/report: exit code 1 after 1.1s, last output "no space left"',
    },
    nextMs: begunMs + 4_200_000,
  },
];

/** Views for lines that show more than a healthy cluster. */
const views: Readonly<Record<string, DaemonView>> = {
  'ha schedule': {...healthy(), tasks},
  'ha explain web': takeoverWaiting(),
  'ha version': healthy({version: ownVersion()}),
  'ha start web': healthy({
    services: [
      service('web', {instances: [own('FROZEN_STOP'), other('FROZEN_STOP')], orders: [stopOrder]}),
    ],
  }),
  'ha clear web --confirm-stopped --yes': healthy({
    services: [service('web', {instances: [own('STOP_FAILED'), other('STOPPED')]})],
  }),
  'ha confirm-dead node2 --i-have-checked': healthy({
    nodes: [node(), peerNode({state: 'silent'})],
  }),
};

const plan = [
  {node: 'node2', services: []},
  {node: 'node1', services: ['web']},
];

const serviceConf = `[DEFAULT]
nodes = node1 node2

[app#1]
start = /bin/true
stop = /bin/true
check = /bin/true
stop_timeout = 1s
`;

async function output(line: string): Promise<string> {
  const place = new Place();
  if (/^ha (?:check|timeline|config)/.test(line)) {
    await place.ha(['init', '--nodes', 'node1,node2']);
    mkdirSync(place.env['HA_CONF']!, {recursive: true});
    writeFileSync(`${place.env['HA_CONF']!}/web.conf`, serviceConf);
  }
  if (line.startsWith('ha replay')) writeVerdicts(place, [{}, {proof: 'P2'}]);
  await serve(place, {...(views[line] ?? healthy()), orders: []}, (request: Request, exchange) => {
    if (request.op === 'events') {
      for (const record of events) exchange.reply({kind: 'event', record});
    }
    const at = request.node ?? 'node1';
    const ran = '/opt/web/dump: exit code 0 after 1m24s';
    const change = '  web.conf [app#1] timeout: "10s" on node2, "20s" on node1';
    const sent = `node2: updated (1 changed)\n${change}`;
    const tells: Readonly<Record<string, string>> = {
      'run-task': ran,
      'sync': sent,
      'hint': 'checking web',
    };
    const told = tells[request.op] ?? '';
    const text = request.op === 'command' ? answerOf(request.command, at) : told;
    const exit = request.op === 'view' ? 3 : 0;
    const silent = exit === 3 ? `${at} is not reachable` : text;
    exchange.reply({kind: 'end', exit, text: silent, data: request.op === 'patch' ? plan : null});
  });
  const words = line.match(/"[^"]*"|\S+/g)!.map((word) => word.replaceAll('"', ''));
  const {stdout, stderr} = await place.ha(words.slice(1));
  // How long a simulation takes is the machine's affair.
  return (stdout + stderr)
    .replaceAll('/tmp/ha/conf', '/etc/ha')
    .replaceAll('/tmp/ha/state', '/var/lib/ha')
    .replace(/\([\d.]+ s, \d+ x real time\)/, '(0.2 s, 9800 x real time)');
}

/** Blocks of commands, each with what it prints below it. */
const block = /```console\n([^`]*)```/g;
const example = /^\$ (ha .*)\n((?:(?!\$ ).*\n)*)/gm;

describe('docs/reference/command-details.md', () => {
  // Several examples run the simulator.
  test('shows what its examples print', {timeout: 240_000}, async () => {
    const text = page('reference/command-details.md');
    const examples = [...text.matchAll(block)].flatMap(([, lines]) => [
      ...lines!.matchAll(example),
    ]);
    const printed = new Map<string, string>();
    for (const [, line, shown] of examples) {
      printed.set(line!, await output(line!));
      if (!updating) expect(shown, line).toBe(printed.get(line!));
    }
    const written = text.replaceAll(block, (whole) =>
      whole.replaceAll(example, (_, line: string) => `$ ${line}\n${printed.get(line)!}`),
    );
    if (updating) writePage('docs/reference/command-details.md', written);
    expect(examples.length).toBeGreaterThan(25);
  });
});
