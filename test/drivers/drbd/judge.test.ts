/** What drbdsetup prints, what it means for the service, and when a copy may be promoted. */

import {describe, expect, it} from 'vitest';
import {judgeDrbd} from '../../../src/drivers/disk/drbd/judge.ts';
import {decidePromotion, type PromotionFacts} from '../../../src/drivers/disk/drbd/promotion.ts';
import {withReplicas, type DrbdReading} from '../../../src/drivers/disk/drbd/reading.ts';
import {parseStatusJson} from '../../../src/drivers/disk/drbd/status-json.ts';
import {parseStatus} from '../../../src/drivers/disk/drbd/status-text.ts';

/** DRBD 9 with two volumes and three nodes; long lines go on in the next. */
const nine = `r1 node-id:2 role:Secondary suspended:no force-io-failures:no
  volume:0 minor:9 disk:UpToDate quorum:yes open:no blocked:no

r0 node-id:0 role:Primary suspended:no
    force-io-failures:no
  volume:0 minor:0 disk:UpToDate backing_dev:/dev/vg0/r0_00000
      quorum:no open:yes blocked:no
  volume:1 minor:1 disk:Diskless client:no
      backing_dev:none quorum:yes open:yes blocked:no
  beta.example.com node-id:1 connection:Connected role:Secondary tls:no
      congested:no ap-in-flight:0 rs-in-flight:0
    volume:0 replication:SyncSource peer-disk:Inconsistent done:42.17
        resync-suspended:no
    volume:1 replication:Established peer-disk:UpToDate resync-suspended:no
  gamma node-id:2 connection:Connecting role:Unknown tls:no congested:no
      ap-in-flight:0 rs-in-flight:0
    volume:0 replication:Off peer-disk:DUnknown resync-suspended:no
    volume:1 replication:Off peer-disk:DUnknown resync-suspended:no

`;

/** The same as JSON, with the keys that drbd-utils had from the beginning. */
const copies = (...list: readonly (readonly [string, string, number?])[]): readonly object[] =>
  list.map(([replication, disk, done], volume) => ({
    volume,
    'replication-state': replication,
    'peer-disk-state': disk,
    'percent-in-sync': 99.5,
    ...(done === undefined ? {} : {'percent-resync-done': done}),
  }));
const nineJson = [
  {name: 'r1', role: 'Secondary', suspended: false, devices: [{volume: 0}], connections: []},
  {
    name: 'r0',
    role: 'Primary',
    suspended: false,
    devices: [
      {'volume': 0, 'disk-state': 'UpToDate', 'quorum': false},
      {'volume': 1, 'disk-state': 'Diskless', 'quorum': true},
    ],
    connections: [
      {
        'name': 'beta.example.com',
        'connection-state': 'Connected',
        'peer-role': 'Secondary',
        'peer_devices': copies(['SyncSource', 'Inconsistent', 42.17], ['Established', 'UpToDate']),
      },
      {
        'name': 'gamma',
        'connection-state': 'Connecting',
        'peer-role': 'Unknown',
        'peer_devices': copies(['Off', 'DUnknown'], ['Off', 'DUnknown']),
      },
    ],
  },
];

describe('the status of DRBD', () => {
  it('is read by resource, with lines that go on in the next', () => {
    expect(parseStatus(nine, 'r0')).toEqual({
      role: 'Primary',
      suspended: 'no',
      volumes: [
        {volume: 0, disk: 'UpToDate', hasQuorum: false},
        {volume: 1, disk: 'Diskless', hasQuorum: true},
      ],
      peers: [
        {
          part: 'node',
          name: 'beta.example.com',
          connection: 'Connected',
          role: 'Secondary',
          copies: [
            {volume: 0, replication: 'SyncSource', disk: 'Inconsistent', donePercent: '42.17'},
            {volume: 1, replication: 'Established', disk: 'UpToDate', donePercent: null},
          ],
        },
        {
          part: 'node',
          name: 'gamma',
          connection: 'Connecting',
          role: 'Unknown',
          copies: [
            {volume: 0, replication: 'Off', disk: 'DUnknown', donePercent: null},
            {volume: 1, replication: 'Off', disk: 'DUnknown', donePercent: null},
          ],
        },
      ],
    });
    expect(parseStatus(nine, 'r1')?.volumes).toHaveLength(1);
    expect(parseStatus(nine, 'r')).toBeNull();
    expect(parseStatus('', 'r0')).toBeNull();
  });

  it('is the same as JSON', () => {
    const text = JSON.stringify(nineJson);
    expect(parseStatusJson(text, 'r0')).toEqual(parseStatus(nine, 'r0'));
    for (const strange of ['', '[\n]\n', '{}', '[null]', text.replace('42.17', 'nan')]) {
      expect(parseStatusJson(strange, 'r0')).toBeNull();
    }
  });

  it('takes nothing for good that its JSON does not tell', () => {
    const reading = (resource: object): DrbdReading =>
      parseStatusJson(JSON.stringify([{name: 'r0', ...resource}]), 'r0')!;
    const bare = reading({role: 'Primary', devices: [{}], connections: [{}]});
    expect(judgeDrbd('r0', bare).state).toBe('unknown');
    const cut = reading({role: 'Secondary', suspended: false, devices: [{}]});
    expect(cut.peers).toMatchObject([{connection: 'StandAlone'}]);
    const frozen = {'suspended': true, 'suspended-fencing': true, 'suspended-quorum': true};
    expect(reading(frozen).suspended).toBe('fencing,quorum');
    expect(reading({suspended: false}).suspended).toBe('no');
  });
});

interface Row {
  readonly role?: string;
  readonly disk?: string;
  readonly connection?: string;
  readonly peerRole?: string;
  readonly peerDisk?: string;
  readonly replication?: string;
  readonly suspended?: string;
  /** A third host: without a disk, or with a copy; connected or not. */
  readonly third?: 'client' | 'client away' | 'client Primary' | 'replica' | 'replica away';
}

function readingOf(row: Row): DrbdReading {
  const connection = row.connection ?? 'Connected';
  const isNear = connection === 'Connected';
  const text = [
    `r0 role:${row.role ?? 'Secondary'} suspended:${row.suspended ?? 'no'}`,
    `  volume:0 minor:0 disk:${row.disk ?? 'UpToDate'}`,
    `  node2 connection:${connection} role:${row.peerRole ?? (isNear ? 'Secondary' : 'Unknown')}`,
    `    volume:0 replication:${row.replication ?? (isNear ? 'Established' : 'Off')} ` +
      `peer-disk:${row.peerDisk ?? (isNear ? 'UpToDate' : 'DUnknown')} done:12.34`,
  ];
  return withReplicas(parseStatus([...text, ...thirdLines(row)].join('\n'), 'r0')!, ['node2']);
}

/** What is without a disk by intention is told so also while it is away (`--bitmap=no`). */
function thirdLines({third}: Row): readonly string[] {
  if (third === undefined) return [];
  const [kind, more] = third.split(' ');
  const role = more === 'away' ? 'Unknown' : (more ?? 'Secondary');
  const [connection, disk] =
    more === 'away'
      ? ['Connecting', 'DUnknown']
      : ['Connected', kind === 'client' ? 'Diskless' : 'UpToDate'];
  const client = kind === 'client' ? 'yes' : 'no';
  return [
    `  node3 connection:${connection} role:${role}`,
    `    volume:0 replication:Off peer-disk:${disk} peer-client:${client}`,
  ];
}

describe('a resource of DRBD', () => {
  const primary = {role: 'Primary'};
  it.each<[string, Row, string, string]>([
    ['is up', primary, 'up', ''],
    ['is up on the disk of its peer', {...primary, disk: 'Diskless'}, 'up', 'impaired'],
    ['is up without its peer', {...primary, connection: 'Connecting'}, 'up', 'impaired behind'],
    ['is up beside an old copy', {...primary, peerDisk: 'Outdated'}, 'up', 'impaired behind'],
    ['is up beside a second primary', {...primary, peerRole: 'Primary'}, 'up', 'impaired'],
    ['hangs', {...primary, suspended: 'fencing'}, 'unknown', ''],
    [
      'has no data',
      {...primary, disk: 'Diskless', connection: 'Connecting'},
      'unknown',
      'impaired',
    ],
    ['is down', {}, 'down', ''],
    ['is down and cut off', {connection: 'Connecting'}, 'down', 'impaired severed'],
    ['is down and old', {connection: 'Connecting', disk: 'Outdated'}, 'down', 'impaired'],
    ['says what we do not know', {role: 'Referee'}, 'unknown', ''],
    ['is up with a tiebreaker', {...primary, third: 'client'}, 'up', ''],
    ['is up without its tiebreaker', {...primary, third: 'client away'}, 'up', ''],
    ['is up without its third copy', {...primary, third: 'replica away'}, 'up', 'impaired'],
    [
      'is up, and only a host that never runs it follows',
      {...primary, connection: 'Connecting', third: 'replica'},
      'up',
      'impaired behind',
    ],
    [
      'is down and has its tiebreaker alone',
      {connection: 'Connecting', third: 'client'},
      'down',
      'impaired severed',
    ],
  ])('%s', (_, row, state, flags) => {
    const verdict = judgeDrbd('r0', readingOf(row));
    const known = ['impaired', 'adrift', 'severed', 'behind'] as const;
    const names = known.filter((name) => verdict[name]);
    expect([verdict.state, names.join(' ')]).toEqual([state, flags]);
  });
});

describe('a promotion', () => {
  const away = {connection: 'Connecting'};
  const marked = {...away, peerDisk: 'Outdated'};
  const split = {connection: 'StandAlone'};
  const agreed = {isProved: true};
  const gone = {isProved: true, isGone: () => true};
  const ordered = {...agreed, forced: true};

  it.each<[string, Row, Partial<PromotionFacts>, string]>([
    ['both are whole', {}, {}, 'promote'],
    ['the other one writes', {peerRole: 'Primary'}, ordered, 'wait: node2 is primary'],
    ['the other one is mute', {peerRole: 'Unknown'}, ordered, 'wait: does not report its role'],
    ['the other one is away', away, {}, 'wait: node2 is not connected, and it is not known'],
    ['it is away, and has stopped', away, agreed, 'wait: is not connected, and its replica might'],
    ['it is away and alive', away, agreed, 'wait: start without that data: ha start SVC --force'],
    ['it is away without a proof', away, {isGone: () => true}, 'wait: not known to have stopped'],
    ['it is away, and known to be old', marked, agreed, 'promote'],
    ['that was before it ran there', marked, {...agreed, isBehind: true}, 'wait: might have newer'],
    ['it is old, and may be written', marked, {}, 'wait: not known to have stopped'],
    ['it is away, and a person knows', away, ordered, 'promote'],
    ['it is away, and only a person says so', away, {forced: true}, 'wait: it is not known'],
    ['it is out', away, gone, 'promote'],
    ['both may have been written', split, gone, 'refuse: drbdadm connect --discard-my-data r0'],
    ['they were, and a person chose', split, ordered, 'promote'],
    [
      'it is half a copy',
      {disk: 'Inconsistent'},
      ordered,
      'refuse: is incomplete and cannot become primary',
    ],
    [
      'it is being filled',
      {disk: 'Inconsistent', replication: 'SyncTarget'},
      ordered,
      'wait: being synchronized, 12.34% done',
    ],
    ['it is old', {...away, disk: 'Outdated'}, gone, 'refuse: another node has newer data'],
    ['it is old, and its peer may come', {disk: 'Outdated'}, ordered, 'wait: has newer data'],
    ['it is old, and a person wants it', {...away, disk: 'Outdated'}, ordered, 'promote: force'],
    ['nobody knows better', {...away, disk: 'Consistent'}, gone, 'promote: force'],
    [
      'somebody may',
      {disk: 'Consistent'},
      agreed,
      'wait: DRBD cannot tell whether the data is current',
    ],
    ['its disk is away', {disk: 'Diskless'}, ordered, 'refuse: drbdadm attach r0'],
    ['its disk comes', {disk: 'Attaching'}, ordered, 'wait: is Attaching'],
    ['a tiebreaker is away', {third: 'client away'}, {}, 'promote'],
    ['a tiebreaker is there alone', {...away, third: 'client'}, gone, 'promote'],
    ['it knows nothing', {...away, disk: 'Consistent', third: 'client'}, gone, 'promote: force'],
    ['a host without a disk writes', {third: 'client Primary'}, ordered, 'wait: node3 is primary'],
    ['a third copy is away', {third: 'replica away'}, {}, 'promote'],
    [
      'a third copy may have more',
      {third: 'replica away'},
      {...gone, isBehind: true},
      'wait: node3 is not connected, and its replica might be newer than the local one',
    ],
    [
      'a third copy knows',
      {...away, disk: 'Consistent', third: 'replica'},
      gone,
      'wait: DRBD cannot tell whether the data is current',
    ],
    ['its disk is in a new state', {disk: 'Dreaming'}, ordered, 'refuse: is Dreaming'],
  ])('where %s', (_, row, facts, expected) => {
    const unknown = {isProved: false, isGone: () => false, isBehind: false, forced: false};
    const all = {name: 'r0', ...unknown, ...facts};
    const decision = decidePromotion(readingOf(row), all);
    const [kind, text = ''] = expected.split(': ');
    expect(decision.kind).toBe(kind);
    if (decision.kind === 'promote') expect(decision.force).toBe(text === 'force');
    else expect(decision.why).toContain(text);
  });
});
