/** Clusters of every size and in every state, as the daemon of node1 sees them. */

import type {DaemonView} from '../../../src/operator/control/daemon-view.ts';
import type {NodeView} from '../../../src/state/view-nodes.ts';
import type {EventRecord} from '../../../src/operator/status/events.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {serviceStates} from '../../../src/base/common/words.ts';
import {behind, checked, missing} from '../../status/ready-views.ts';
import {
  disk,
  dualActive,
  frozen,
  healthy,
  jeopardy,
  multicast,
  node,
  other,
  own,
  peerLink,
  peerNode,
  service,
  starting,
  takeoverWaiting,
} from '../../status/views.ts';

const atMs = Date.parse(healthy().at);

function large(nodeCount: number, serviceCount: number): DaemonView {
  const names = Array.from({length: nodeCount}, (_, index) => nodeName(`node${index + 1}`));
  const [, ...others] = names;
  const nodes: readonly NodeView[] = [node(), ...others.map((name) => peerNode({name}))];
  const peers = others.map((name, index) => peerLink({node: name, ageMs: 120 + index * 90}));
  return healthy({
    nodes,
    media: [multicast({peers}), disk({peers})],
    services: Array.from({length: serviceCount}, (_, index) => {
      const runsOn = names[index % nodeCount]!;
      const instances = names.map((name) => {
        const state = name === runsOn ? 'STARTED' : 'STOPPED';
        return name === names[0] ? own(state) : other(state, {node: name});
      });
      return service(`app-${String(index + 1).padStart(4, '0')}`, {nodes: names, instances});
    }),
  });
}

function everyState(): DaemonView {
  const services = serviceStates.map((state) =>
    service(state.toLowerCase().replace('_', '-'), {instances: [own(state), other('STOPPED')]}),
  );
  return healthy({services});
}

function copied(): DaemonView {
  const lag = {node: 'node2', maxMs: 900_000, fault: null};
  const copy = {label: 'zfs tank/db', state: 'up', logs: [], optional: false, disabled: false};
  return healthy({
    copies: [
      {...copy, service: 'db', rid: 'sync#1', state: 'up', lags: [{...lag, ageMs: 240_000}]},
      {...copy, service: 'web', rid: 'sync#1', state: 'warn', lags: [{...lag, ageMs: 4_000_000}]},
    ],
  });
}

function instancesAndRoles(): DaemonView {
  const flex = {min: 1, target: 2, max: 2, up: 1, starting: 0, unknown: 0};
  const standby = {...checked([]), role: {word: 'standby', lag: {bytes: 16_000}}} as const;
  return healthy({
    services: [
      service('db', {instances: [own('STARTED', {role: {word: 'primary'}}), standby]}),
      service('web', {
        flex,
        owner: null,
        avail: 'warn',
        instances: [own('STARTED'), checked([missing])],
      }),
    ],
  });
}

/** `db` has one IPv4 address, and `web` has three addresses, of which the first is a long one. */
export function withAddresses(): DaemonView {
  const labels = (...addresses: readonly string[]) =>
    addresses.map((address, index) => ({
      rid: `ip#${index + 1}`,
      label: address,
      address,
      optional: false,
      disabled: false,
      monitored: true,
    }));
  const web = labels('2001:db8:85a3:8d3:1319:8a2e:370:7348', '192.0.2.81', '192.0.2.82');
  return healthy({
    services: [service('db'), service('web')],
    resources: {db: labels('192.0.2.54'), web},
  });
}

export const scenes: Readonly<Record<string, () => DaemonView>> = {
  'a healthy pair': () => healthy(),
  'one service': () => healthy({services: [service('web')]}),
  'services with addresses': withAddresses,
  'no service': () => healthy({services: []}),
  'every state': everyState,
  'links down': jeopardy,
  'a takeover that waits': takeoverWaiting,
  'two owners': dualActive,
  'a freeze': frozen,
  'a start': () => starting(),
  'late copies': copied,
  'a node that is not ready': () =>
    healthy({services: [service('db', {instances: [own('STARTED'), checked([missing, behind])]})]}),
  'a clone and a standby': instancesAndRoles,
  '60 services': () => large(2, 60),
  '8 nodes': () => large(8, 12),
  '1000 services on 8 nodes': () => large(8, 1_000),
};

interface Told {
  readonly kind: string;
  readonly reason: string;
  readonly service?: string;
  readonly data?: Readonly<Record<string, unknown>>;
}

function record(minutesAgo: number, nodeWith: string, told: Told): EventRecord {
  const {kind, reason, service: name = null, data = {}} = told;
  const at = new Date(atMs - minutesAgo * 60_000).toISOString();
  return {at, node: nodeWith, kind, service: name, cause: {reason, detail: ''}, data};
}

/** `words`: the service, the state before, the state after, the reason, and the epoch. */
function move(minutesAgo: number, nodeWith: string, words: string): EventRecord {
  const [name, from, to, reason = '', epoch = '1'] = words.split(' ');
  return record(minutesAgo, nodeWith, {
    kind: 'transition',
    reason,
    service: name!,
    data: {from, to, epoch: Number(epoch)},
  });
}

function starts(
  minutesAgo: number,
  nodeWith: string,
  name: string,
  epoch = 1,
): readonly EventRecord[] {
  return [
    move(minutesAgo, nodeWith, `${name} STOPPED START_READY rank-first`),
    move(minutesAgo, nodeWith, `${name} START_READY STARTING acknowledged ${epoch}`),
    move(minutesAgo - 0.1, nodeWith, `${name} STARTING STARTED start-done ${epoch}`),
  ];
}

const verdict = {
  decision: 'take',
  over: 'node2',
  proof: 'P2',
  evidence: [{medium: 'hb#3', says: 'slot unchanged', ageMs: 18_700}],
};

/** Journals of both nodes: an ordered switch of web to node2, and later the crash of node2. */
export const crashJournal: readonly EventRecord[] = [
  record(300, 'node1', {kind: 'daemon', reason: 'waiting-for-probe'}),
  record(299, 'node2', {kind: 'daemon', reason: 'waiting-for-probe'}),
  ...starts(298, 'node1', 'web'),
  ...starts(297, 'node1', 'db'),
  record(200, 'node1', {
    kind: 'command',
    reason: 'operator-order',
    service: 'web',
    data: {actor: 'anna'},
  }),
  move(200, 'node1', 'web STARTED STOPPING operator-order'),
  move(199.8, 'node1', 'web STOPPING STOPPED stop-done'),
  ...starts(199.7, 'node2', 'web', 2),
  record(60, 'node1', {
    kind: 'peer',
    reason: 'peer-silent-briefly',
    data: {peer: 'node2', to: 'silent'},
  }),
  move(59.7, 'node1', 'web STOPPED START_READY disk-lease-expired 2'),
  record(59.7, 'node1', {
    kind: 'verdict',
    reason: 'disk-lease-expired',
    service: 'web',
    data: verdict,
  }),
  move(59.7, 'node1', 'web START_READY STARTING disk-lease-expired 4'),
  move(59.6, 'node1', 'web STARTING STARTED start-done 4'),
];

/** What node1 sees after that crash. */
export function afterCrash(): DaemonView {
  const gone = {state: 'silent', stateAgeMs: 3_600_000, heardAgeMs: 3_600_000} as const;
  const silent = peerLink({rx: 'down', tx: 'unknown', state: 'down', ageMs: 3_600_000});
  const here = own('STARTED', {stateAgeMs: 3_576_000});
  return healthy({
    nodes: [node(), peerNode(gone)],
    media: [multicast({peers: [silent]}), disk({peers: [silent]})],
    services: [
      service('db', {instances: [own('STARTED'), other('UNKNOWN')]}),
      service('web', {instances: [here, other('UNKNOWN')]}),
    ],
  });
}
