/** Incidents and availability, from the journals that the real engine writes in the simulator. */

import {readFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';
import {outageCodes} from '../../../src/base/common/outage.ts';
import {alarms as meanings} from '../../../src/base/common/problem-codes.ts';
import {byTime, isDaemonStart, type EventRecord} from '../../../src/operator/status/events.ts';
import {
  availabilityOf,
  periodMs,
  shareText,
  type Availability,
} from '../../../src/operator/status/history/availability.ts';
import {incidentsOf, type Incident} from '../../../src/operator/status/history/incidents.ts';
import {stretchesOf} from '../../../src/operator/status/history/stretches.ts';
import {bootMs, play, type Played} from './played.ts';

/** web runs on node1 from 0.5 s on, and the story begins at 20 s. */
function story(lines: string, cluster = '', service = 'class=exclusive'): Played {
  const head = `cluster ${cluster};service web ${service};boot node1;boot node2;run 20s`;
  return play(`${head};${lines}`.replaceAll(';', '\n'));
}

const only = (played: Played, name: string): Played => ({
  ...played,
  records: played.records.filter(({node}) => node === name),
});

function availability({records, presentOn}: Played, node: string, laterMs = 0): Availability {
  const present = {...presentOn(node), atMs: presentOn(node).atMs + laterMs};
  const stretches = stretchesOf(records, present);
  return availabilityOf(incidentsOf(records, present), stretches, present).get('web')!;
}

function seconds(played: Played, node: string): Record<string, number> {
  const {upMs, plannedMs, unplannedMs} = availability(played, node);
  const whole = (ms: number): number => Math.round(ms / 1_000);
  return {up: whole(upMs), planned: whole(plannedMs), unplanned: whole(unplannedMs)};
}

const outages = ({records}: Pick<Played, 'records'>): Incident['outages'] =>
  incidentsOf(records).flatMap((incident) => incident.outages);

const powerLoss = story('crash node1;run 20s', 'disks=0 fence=off', 'class=data');
const moved = story('ha node1 switch web;run 100s');
const split = story('cut * *>*;run 30s;heal * *>*;run 10s', 'disks=0');

test.each(
  Object.entries({
    'a loss of power': powerLoss,
    'a switch': moved,
    'a switch of two services that belong together': play(
      readFileSync('test/scenarios/affinity-switch.txt', 'utf8').split('----')[0]!,
    ),
    'a split without proof': split,
    'a crash without a fence device': story('crash node1;run 60s'),
    'a lost lease': story('cut * *>*;disk node1 * hang;run 60s'),
    'a switch whose start fails': story('script node2 web start fail;ha node1 switch web;run 30s'),
  }),
)('%s is told in plain words', (_title, {records}) => {
  const told = incidentsOf(records).flatMap(({isPlanned, sentence, steps}) => [
    `${isPlanned ? 'planned' : 'unplanned'}: ${sentence}`,
    ...steps.map(({title}) => `  ${title}`),
  ]);
  expect(told.join('\n')).toMatchSnapshot();
});

test('a failed restart and the move after it are one incident', () => {
  const played = story('script node1 web start fail;die node1 web;run 90s', '', 'restarts=1');
  const restart = played.records.find(
    ({kind, cause}) => kind === 'plan' && cause.reason === 'restarting-resource',
  );
  const fromMs = Date.parse(restart!.at) - Number(restart!.data['failingMs']);
  expect(incidentsOf(played.records)).toMatchObject([{outages: [{fromMs, to: 'node2'}]}]);
});

test('the restart of an optional resource is no incident', () => {
  const {records} = story('die node1 web;run 30s', '', 'restarts=1');
  const optional = records.map((one) =>
    one.kind === 'plan' ? {...one, data: {...one.data, optional: true}} : one,
  );
  expect([incidentsOf(records).length, incidentsOf(optional).length]).toEqual([1, 0]);
});

describe('a takeover', () => {
  test('counts from the last heartbeat, not from the end of the dead time', () => {
    const [outage] = outages(powerLoss);
    expect(outage).toMatchObject({service: 'web', from: 'node1', to: 'node2'});
    expect(outage!.fromMs - bootMs).toBeGreaterThanOrEqual(19_000);
    expect(outage!.fromMs - bootMs).toBeLessThanOrEqual(20_000);
  });

  test('is whole in the journal of the node that took over', () => {
    expect(incidentsOf(only(powerLoss, 'node2').records)).toEqual(incidentsOf(powerLoss.records));
  });

  test('is as long in a journal of release 0.2', () => {
    const panic = story('panic node1;run 30s', 'disks=0 fence=off', 'class=data');
    const records = only(panic, 'node2').records.map((record): EventRecord => {
      const {ran: _ran, ranAgesMs: _ages, heardAgeMs: _age, ...data} = record.data;
      return {...record, data};
    });
    expect(outages({records})[0]!.awayMs).toBeCloseTo(outages(panic)[0]!.awayMs!, -1);
  });

  test('keeps its id while the journal grows, and is over when the service runs', () => {
    const {records} = powerLoss;
    const seen = records.flatMap((_, index) => incidentsOf(records.slice(0, index + 1)));
    expect(new Set(seen.map(({id}) => id)).size).toBe(1);
    expect([...new Set(seen.map(({isOver}) => isOver))]).toEqual([false, true]);
  });
});

describe('a node that wakes from a pause', () => {
  const woken = story('pause node1;run 15s;resume node1;run 20s', '', 'resources=2 addresses=1');
  const {records} = only(woken, 'node1');

  test('has one incident without the journal of its peer', () => {
    expect(incidentsOf(records, woken.presentOn('node1'))).toMatchObject([{isOver: true}]);
  });

  test('has one incident if the guard has already ended the service', () => {
    const ended = records.flatMap((one): readonly EventRecord[] => {
      if (one.kind === 'transition' && one.cause.reason === 'guard-suspended') return [];
      if (one.cause.reason !== 'higher-epoch' || one.kind !== 'transition') return [one];
      const cause = {reason: 'guard-ended', detail: ''} as const;
      return [{...one, cause, data: {...one.data, from: 'STARTED'}}];
    });
    expect(incidentsOf(ended, woken.presentOn('node1'))).toMatchObject([{isOver: true}]);
  });

  test('does not take a queued heartbeat for a sign of life', () => {
    const lines = 'pause node2;run 3s;crash node1;run 5s;resume node2;run 30s';
    const [outage] = outages(story(lines, 'disks=0 fence=off', 'class=data'));
    expect(outage).toMatchObject({from: 'node1', to: 'node2', bound: 'most'});
    expect(outage!.fromMs - bootMs).toBeLessThanOrEqual(23_000);
    expect(outage!.fromMs - bootMs).toBeGreaterThanOrEqual(19_000);
  });
});

describe('a power failure of all nodes', () => {
  /** Each daemon has last saved its status at 15 s. */
  function blackout(boots: string): Played {
    const lines = `crash node1;crash node2;run 600s;${boots};run 20s`;
    const played = story(lines, 'disks=0 fence=off', 'class=data');
    const records = played.records.map((one) => {
      const lastAliveAgoMs = Date.parse(one.at) - bootMs - 15_000;
      const isNew = isDaemonStart(one) && lastAliveAgoMs > 0;
      return isNew ? {...one, data: {...one.data, lastAliveAgoMs}} : one;
    });
    return {...played, records};
  }

  test.each(['boot node1;boot node2', 'boot node2;run 200s;boot node1'])(
    'counts from the last saved status after "%s"',
    (boots) => {
      const fromMs = bootMs + 15_000;
      expect(outages(blackout(boots))).toMatchObject([{fromMs, bound: 'most', state: 'closed'}]);
    },
  );

  test('is not dated back while the journal of the other node is missing', () => {
    const [outage] = outages(only(blackout('boot node1;boot node2'), 'node1'));
    expect(outage).toMatchObject({bound: 'least'});
  });
});

describe('no outage is made of', () => {
  test('a split in which the service stays', () => {
    expect([split, only(split, 'node2')].flatMap(outages)).toEqual([]);
    expect(seconds(split, 'node1')).toEqual({up: 59, planned: 0, unplanned: 0});
  });

  test('a new daemon that adopts the service', () => {
    const played = story('kill-daemon node1;start-daemon node1;run 20s');
    expect(seconds(played, 'node1')).toEqual({up: 39, planned: 0, unplanned: 0});
  });

  test('a start by hand while the standby is off', () => {
    const played = story(
      'ha node2 freeze-stop web;ha node1 freeze-stop web;run 5s;' +
        'crash node2;run 60s;ha node1 unfreeze web;run 5s',
    );
    expect(seconds(only(played, 'node1'), 'node1')).toMatchObject({planned: 66, unplanned: 0});
  });

  test('the time on a node whose journal is missing', () => {
    expect(seconds(only(moved, 'node1'), 'node1')).toMatchObject({planned: 0});
    const back = story('ha node1 switch web;run 100s;ha node2 switch web;run 10s');
    expect(seconds(only(back, 'node1'), 'node1')).toEqual({up: 29, planned: 0, unplanned: 0});
  });

  test('a clock that puts the start before the stop', () => {
    const early = ({at}: EventRecord): string => new Date(Date.parse(at) - 5_000).toISOString();
    const all = moved.records.map((one) => (one.node === 'node2' ? {...one, at: early(one)} : one));
    expect(outages({records: byTime(all)})).toMatchObject([{to: 'node2', state: 'untimed'}]);
  });
});

describe('availability', () => {
  test('divides the time that the journals cover', () => {
    expect(seconds(moved, 'node1')).toEqual({up: 119, planned: 1, unplanned: 0});
    expect(seconds(powerLoss, 'node2')).toEqual({up: 38, planned: 0, unplanned: 2});
    expect(seconds(only(powerLoss, 'node2'), 'node2')).toEqual({up: 38, planned: 0, unplanned: 2});
  });

  test('does not count the time in which all nodes were off as up', () => {
    const played = story('crash node1;crash node2;run 600s;boot node1;boot node2;run 20s');
    expect(availability(played, 'node1').upMs).toBeLessThan(40_000);
    expect(outages(played)).toMatchObject([{bound: 'least', state: 'closed'}]);
  });

  test('counts the time in which no client could reach the service as away', () => {
    const [text = ''] = readFileSync('test/scenarios/clients-cut-off.txt', 'utf8').split('----');
    const told = incidentsOf(play(text).records).map(({sentence}) => sentence);
    expect(told).toMatchSnapshot();
  });

  const failed = ({records, presentOn}: Played): number =>
    stretchesOf(records, presentOn('node1'))
      .filter(({activity}) => activity === 'failed')
      .reduce((sumMs, {fromMs, toMs}) => sumMs + toMs - fromMs, 0);

  /** node1 runs web for 100 s. Each alarm begins or ends at its second. */
  function alarmed(...alarms: readonly (readonly [number, EventRecord['data']])[]): Played {
    const played = story('run 80s');
    const first = played.records.find(({node}) => node === 'node1')!;
    const added = alarms.map(([second, data]): EventRecord => {
      const {reason} = meanings[data['code'] as 'COMMITS_WAITING'];
      const at = new Date(bootMs + second * 1_000).toISOString();
      return {...first, at, kind: 'alarm', service: 'web', cause: {reason, detail: ''}, data};
    });
    return {...played, records: byTime([...played.records, ...added])};
  }

  test('counts alarms that overlap once, and the time line agrees', () => {
    const played = alarmed(
      [30, {code: 'COMMITS_WAITING', raised: true}],
      [40, {code: 'RESOURCE_BROKEN', raised: true}],
      [50, {code: 'COMMITS_WAITING', raised: false}],
      [60, {code: 'RESOURCE_BROKEN', raised: false}],
      [70, {code: 'RESOURCE_BROKEN', raised: true, severity: 'warning'}],
    );
    expect(outages(played)).toMatchObject([{awayMs: 30_000, to: 'node1'}]);
    expect([availability(played, 'node1').unplannedMs, failed(played)]).toEqual([30_000, 30_000]);
  });

  test.each(outageCodes)('counts each alarm %s from its first failure to its end', (code) => {
    const played = alarmed(
      [30, {code, raised: true, failingMs: 2_000}],
      [40, {code, raised: false}],
      [60, {code, raised: true}],
      [65, {code, raised: false}],
    );
    expect(outages(played)).toMatchObject([{awayMs: 12_000}, {awayMs: 5_000}]);
    expect([availability(played, 'node1').unplannedMs, failed(played)]).toEqual([17_000, 17_000]);
    expect(incidentsOf(played.records)[0]!.sentence).toMatchSnapshot();
  });

  test('counts an alarm that turns into another as one outage', () => {
    const played = alarmed(
      [30, {code: 'NOT_SERVING', raised: true}],
      [40, {code: 'NOT_SERVING', raised: false}],
      [40, {code: 'RESOURCE_UNKNOWN', raised: true, failingMs: 10_000}],
      [50, {code: 'RESOURCE_UNKNOWN', raised: false}],
    );
    expect(outages(played)).toMatchObject([{awayMs: 20_000}]);
  });

  test.each(outageCodes)('counts an alarm %s that has not ended until now', (code) => {
    const played = alarmed([30, {code, raised: true}]);
    expect(incidentsOf(played.records, played.presentOn('node1'))).toMatchObject([
      {isOver: false, outages: [{state: 'open'}]},
    ]);
    expect(seconds(played, 'node1')).toMatchObject({unplanned: 70});
    expect(failed(played)).toBe(availability(played, 'node1').unplannedMs);
  });

  test('counts a check without an answer from its first failure, not from the alarm', () => {
    const lines = 'probe-answers node1 web unknown;run 60s;probe-answers node1 web ok;run 20s';
    const played = story(lines);
    const alarm = played.records.find(({data}) => data['code'] === 'RESOURCE_UNKNOWN');
    const [outage, ...others] = outages(played);
    expect([outage?.state, others]).toEqual(['closed', []]);
    expect(outage!.fromMs).toBeLessThanOrEqual(Date.parse(alarm!.at) - 20_000);
    expect(outage!.fromMs).toBeGreaterThanOrEqual(bootMs + 20_000);
  });

  test('counts a suspension that began while the daemon was away', () => {
    const played = story(
      'cut * *>*;disk node2 * eio;kill-daemon node1;run 30s;start-daemon node1;run 1s;' +
        'heal * *>*;disk node2 * ok;run 20s',
      '',
      'resources=2 addresses=1',
    );
    const [outage] = outages(played);
    expect(outage).toMatchObject({from: 'node1', state: 'closed'});
    expect(outage!.fromMs).toBeLessThan(bootMs + 30_000);
    expect(failed(played)).toBeGreaterThan(20_000);
  });

  test('forgets an outage after 30 days', () => {
    const later = availability(powerLoss, 'node2', periodMs);
    expect(later).toMatchObject({upMs: periodMs, unknownMs: 0, incidents: []});
    expect(shareText(later)).toBe('100 %');
    expect(shareText({...later, upMs: periodMs - 1, unplannedMs: 1})).toBe('99.999 %');
  });
});
