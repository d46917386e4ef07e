/** What arrays print: what is not whole is never believed. */

import fc from 'fast-check';
import {describe, expect, test} from 'vitest';
import {oldestOf, readArrayTime} from '../../src/drivers/array/rules/array-time.ts';
import {parseCsvLine} from '../../src/drivers/array/rules/csv.ts';
import {groupIn as groupAmong, type GroupWanted} from '../../src/drivers/array/rules/find-group.ts';
import {readGroups} from '../../src/drivers/array/rules/read-groups.ts';
import {linkStateOf, readLinks} from '../../src/drivers/array/rules/read-links.ts';
import {groupIn, lastSyncMs, samples} from './samples.ts';

describe('a line with commas', () => {
  test.each([
    ['a,b', ['a', 'b']],
    ['', ['']],
    ['a,', ['a', '']],
    ['"a,b",c', ['a,b', 'c']],
    ['"say ""so""",c', ['say "so"', 'c']],
    ['""', ['']],
  ])('%s is read', (line, fields) => {
    expect(parseCsvLine(line)).toEqual(fields);
  });

  test.each(['"open', 'a,"b', '"a"b,c', 'a"b'])('%s is none', (line) => {
    expect(parseCsvLine(line)).toBe(null);
  });

  test('is read back as it was written', () => {
    const field = fc.string({maxLength: 12}).filter((text) => !/[\r\n]/.test(text));
    const written = (text: string): string =>
      /[",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
    fc.assert(
      fc.property(fc.array(field, {minLength: 1, maxLength: 8}), (fields) => {
        expect(parseCsvLine(fields.map(written).join(','))).toEqual(fields);
      }),
    );
  });
});

describe('a time', () => {
  test.each([
    ['2014-03-05 10:19:42 CET', lastSyncMs],
    ['2014-03-05 09:19:42 UTC', lastSyncMs],
    ['2014-03-05 04:19:42 EST', lastSyncMs],
    ['2014-03-05 14:49:42 +05:30', lastSyncMs],
    ['2014-03-05 06:19:42 -03', lastSyncMs],
  ])('%s counts in the zone that it names', (text, ms) => {
    expect(readArrayTime(text)).toEqual({kind: 'at', ms, text});
  });

  test.each(['NA', '', '-', ' '])('"%s" is none', (text) => {
    expect(readArrayTime(text)).toEqual({kind: 'none'});
  });

  test.each([
    '2014-03-05 10:19:42',
    '2014-03-05 10:19:42 IST',
    '2014-02-30 10:19:42 CET',
    '2014-03-05 25:19:42 CET',
    '05.03.2014 10:19:42 CET',
    '2014-03-05 10:19:42 +99',
    'yesterday',
  ])('%s can not be read', (text) => {
    expect(readArrayTime(text).kind).toBe('unreadable');
  });

  test('one that can not be read makes the oldest one unknown', () => {
    const [known, none, odd] = ['2014-03-05 10:19:42 CET', 'NA', 'IST'].map(readArrayTime);
    expect(oldestOf([known!, none!])).toEqual(known);
    expect(oldestOf([known!, odd!]).kind).toBe('unreadable');
    expect(oldestOf([none!]).kind).toBe('none');
  });
});

describe('groups', () => {
  const sightIn = (text: string, wanted: GroupWanted) => groupAmong(readGroups(text), wanted);

  test('of the side that sends', () => {
    const group = groupIn(samples.asyncPrimary);
    expect(group).toMatchObject({
      name: 'MYRCG',
      target: 'hp3par2.example',
      status: {known: 'Started'},
      role: {known: 'Primary'},
      mode: {known: 'Periodic'},
      options: ['Last-Sync 2014-03-05 10:19:42 CET', 'Period 5m', 'auto_recover', 'over_per_alert'],
      lastSync: {kind: 'at', ms: lastSyncMs},
    });
    expect(group.volumes.map(({local, localId, remoteId}) => [local, localId, remoteId])).toEqual([
      ['LXC.SVC1.DATA01', '2706', '2718'],
      ['LXC.SVC1.DATA02', '2707', '2719'],
    ]);
  });

  test.each([
    ['asyncSecondary', 'Secondary', 'Started', ['Synced']],
    ['synchronous', 'Primary', 'Started', ['Synced']],
    ['reversed', 'Primary', 'Stopped', ['Stopped']],
    ['failedOver', 'Primary-Rev', 'Stopped', ['Stopped']],
    ['copying', 'Primary', 'Started', ['Syncing', 'Stale']],
  ] as const)('%s: %s, %s', (name, role, status, volumes) => {
    const group = groupIn(samples[name]);
    expect(group).toMatchObject({role: {known: role}, status: {known: status}});
    expect(group.volumes.map((one) => one.status.known)).toEqual(volumes);
  });

  test('a table for people is read by its headings', () => {
    const read = readGroups(samples.forPeople);
    expect(read.ok && read.value).toMatchObject([
      {
        name: 'GRP.r121649',
        role: {known: 'Primary-Rev'},
        options: [],
        volumes: [{local: 'vv.one'}],
      },
      {
        name: 'MYRCG',
        options: ['Last-Sync 2014-03-05 10:19:42 CET', 'Period 5m', 'auto_recover'],
        volumes: [{status: {known: 'Synced'}, lastSync: {kind: 'at', ms: lastSyncMs}}],
      },
    ]);
  });

  test('headings, prompts, empty lines and a missing column of options change nothing', () => {
    const text =
      'Name,Target,Status,Role,Mode,Options\r\n' +
      'array1 cli% RCG,a,Started,Primary,Sync\n' +
      ' ,LocalVV,ID,RemoteVV,ID,SyncStatus,LastSyncTime\n' +
      ' ,v,1,v,2,Synced,\n\n' +
      'Pseudo-terminal will not be allocated because stdin is not a terminal.\n';
    expect(groupIn(text)).toMatchObject({
      name: 'RCG',
      options: [],
      volumes: [{local: 'v', lastSync: {kind: 'none'}}],
    });
  });

  test('options that nobody quoted are still the last column', () => {
    const {options} = groupIn('RCG,a,Started,Primary,Periodic,Period 5m, auto_recover\n');
    expect(options).toEqual(['Period 5m', 'auto_recover']);
  });

  test('a percent sign in a name is no prompt', () => {
    expect(groupIn('R%G,a,Started,Primary,Sync,\n').name).toBe('R%G');
  });

  test('how far a copy is belongs to no word', () => {
    const {mode, volumes} = groupIn('RCG,a,Started,Primary,Async,\n ,v,1,v,2,Syncing (42%),NA\n');
    expect(mode.known).toBe('Async');
    expect(volumes[0]?.status).toEqual({known: 'Syncing', text: 'Syncing (42%)'});
    const table = samples.forPeople.replace('4321 Stopped ', '4321 Syncing (7.5%)');
    expect(groupIn(table).volumes[0]).toMatchObject({
      status: {known: 'Syncing'},
      lastSync: {kind: 'none'},
    });
  });

  test('a group with two copies has a row for each', () => {
    const found = (targets: readonly string[]): unknown => {
      const sight = sightIn(samples.twoTargets, {name: 'RCG', targets});
      return sight.kind === 'group' ? [sight.group.target, sight.group.status.text] : sight;
    };
    expect(found(['a'])).toEqual(['a', 'Started']);
    expect(found(['c'])).toEqual(['c', 'Backup']);
    expect(found(['c', 'a'])).toEqual(['a', 'Started']);
    expect(found([])).toEqual(['a', 'Started']);
  });

  test('a line that does not fit spoils its own group alone', () => {
    const [good, other] = ['R1,a,Started,Primary,Sync,\n ,v,1,v,2,Synced,NA\n', 'R2,a,Stopped'];
    const kinds = (text: string): readonly string[] =>
      ['R1', 'R2', 'R3'].map((name) => sightIn(text, {name, targets: ['a']}).kind);
    expect(kinds(good)).toEqual(['group', 'missing', 'missing']);
    expect(kinds(`${good}${other}\n ,v,3,v,4,Synced,NA\n`)).toEqual([
      'group',
      'unreadable',
      'missing',
    ]);
    expect(kinds(`${good} ,v,1,v\n\n${other},Primary,Sync,\n`)).toEqual([
      'unreadable',
      'group',
      'missing',
    ]);
    // Nobody can say whose line that is: any group that is not there may be it.
    expect(kinds(`${good}"R2,a\n ,v,1,v,2,Synced,NA\n`)).toEqual([
      'group',
      'unreadable',
      'unreadable',
    ]);
    expect(kinds(`${good}\n ,v,1,v,2,Stale,NA\n`)).toEqual([
      'unreadable',
      'unreadable',
      'unreadable',
    ]);
    // One of two rows without its target is any of them.
    expect(kinds(`${good}R1,a b,Started\n`)).toEqual(['unreadable', 'missing', 'missing']);
  });

  test('a word that is not known is kept and is nothing', () => {
    const group = groupIn('RCG,a,Gestartet,Primary,Sync,\n');
    expect(group.status).toEqual({known: null, text: 'Gestartet'});
  });

  test.each([
    ['nothing', '', 'the array printed nothing'],
    ['a cut line', samples.asyncPrimary.slice(0, -1), 'it ends in the middle of a line'],
    ['a cut quote', 'RCG,a,Started,Primary,Periodic,"Last-\n', 'line 1'],
    ['a message', 'Error: permission denied\n', 'line 1'],
    ['a volume without a group', ' ,v,1,v,2,Synced,NA\n', 'is listed without a group'],
    [
      'a volume after the end of its group',
      'R,a,Started,Primary,Sync,\n\n ,v,1,v,2,Synced,NA\n',
      'without a group',
    ],
    [
      'a group twice',
      'R,a,Started,Primary,Sync,\nR,a,Started,Primary,Sync,\n',
      'R is listed twice',
    ],
    ['a volume with too few columns', 'R,a,Started,Primary,Sync,\n ,v,1,v\n', 'line 2'],
    ['binary', 'R,a,Started,Primary,Sync,\u0000\n', 'of the output is not text'],
    ['a heading alone', 'Name,Target,Status,Role,Mode,Options\n', 'the array lists no group'],
  ])('%s is no table', (_name, text, why) => {
    const read = readGroups(text);
    expect(read.ok ? 'read' : read.error).toContain(why.replace('it ends', 'ends'));
  });

  test('any text is read or refused, and every cut of a table is refused or shorter', () => {
    fc.assert(fc.property(fc.string(), (text) => typeof readGroups(text).ok === 'boolean'));
    const whole = `${samples.asyncPrimary}\n${samples.copying}`;
    for (let length = 0; length < whole.length; length += 1) {
      const read = readGroups(whole.slice(0, length));
      if (read.ok) expect(whole[length - 1]).toBe('\n');
    }
  });
});

describe('links', () => {
  const stateIn = (text: string, target: string): string => {
    const read = readLinks(text);
    return read.ok ? linkStateOf(read.value, target) : read.error;
  };

  test.each([
    ['all down', samples.links, 'baie-pra', 'split'],
    ['one up', 'a,0:1:1,X,Down,\na,1:1:1,Y,Up,\n', 'a', 'joined'],
    ['only of the other direction', samples.links, 'other', 'unknown'],
    ['with a word not known', 'a,0:1:1,X,Negotiating,\n', 'a', 'unknown'],
    ['a table for people', 'Target  Node Address Status Options\na 0:1:1 X Down -\n', 'a', 'split'],
    ['one up beside an odd line', 'a,0:1:1,X,Up,\nError\n', 'a', 'joined'],
    ['down beside an odd line', 'a,0:1:1,X,Down,\na,1:1\n', 'a', 'unknown'],
    ['with headings', 'Target,Node,Address,Status,Options\na,0:1:1,X,Up,\n', 'a', 'joined'],
  ])('%s', (_name, text, target, state) => {
    expect(stateIn(text, target)).toBe(state);
  });

  test.each(['', 'a,0:1:1\n', 'Error: no licence\n', 'a,0:1:1,X,Up'])(
    '"%s" is no table',
    (text) => {
      expect(readLinks(text).ok).toBe(false);
    },
  );
});
