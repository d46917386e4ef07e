/** What comes next for a remote copy group: a table, and what must hold whatever the arrays say. */

import fc from 'fast-check';
import {describe, expect, test} from 'vitest';
import type {CopyCommandKind} from '../../src/drivers/array/rules/copy-commands.ts';
import {decideCopy} from '../../src/drivers/array/rules/decide-copy.ts';
import {
  copyIntents,
  type CopyDecision,
  type CopyOrder,
} from '../../src/drivers/array/rules/copy-types.ts';
import {order, sight, type Situation} from './situations.ts';

/** `run stop@remote`, or the kind and the reason. */
function shortOf(decision: CopyDecision): string {
  if (decision.kind !== 'run') return `${decision.kind} ${decision.reason}`;
  return `run ${decision.command.kind}@${decision.command.at}`;
}

type Row = readonly [string, Situation, Partial<CopyOrder>, string];

const stopped = {status: 'Stopped', volumes: ['Stopped']} as const;
const bothStopped = {here: stopped, there: stopped} as const;
const primary = {role: 'Primary'} as const;
const start: readonly Row[] = [
  ['primary: nothing', {here: primary, there: {role: 'Secondary'}}, {}, 'done primary'],
  [
    'primary, split: nothing',
    {here: {...primary, ...stopped}, there: 'unreadable', link: 'split'},
    {},
    'done primary',
  ],
  [
    'reversed before: nothing',
    {here: {...primary, ...stopped}, there: {role: 'Secondary', ...stopped}},
    {},
    'done primary',
  ],
  [
    'promoted before: nothing',
    {here: {...stopped, role: 'Primary-Rev'}, there: stopped},
    {},
    'done primary',
  ],
  [
    'promoted before, still split',
    {here: {...stopped, role: 'Primary-Rev'}, there: 'unreadable', link: 'split'},
    {},
    'done primary',
  ],
  [
    'left behind by a failover',
    {here: {...primary, ...stopped}, there: {...stopped, role: 'Primary-Rev'}},
    {},
    'refused promoted-elsewhere',
  ],
  [
    'left behind by a failover, forced',
    {here: {...primary, ...stopped}, there: {...stopped, role: 'Primary-Rev'}},
    {forced: true},
    'done primary',
  ],
  ['both primary', {here: {...primary, ...stopped}, there: stopped}, {}, 'refused roles-conflict'],
  [
    'both primary, forced',
    {here: {...primary, ...stopped}, there: stopped},
    {forced: true},
    'done primary',
  ],
  [
    'stopped primary, odd word there',
    {here: {...primary, ...stopped}, there: {role: 'Haupt'}},
    {},
    'unknown word-unknown',
  ],
  ['secondary', {}, {}, 'run stop@remote'],
  ['secondary, to be updated first', {}, {finalSync: true}, 'run sync@remote'],
  ['secondary, updated', {}, {finalSync: true, ran: ['sync']}, 'run stop@remote'],
  [
    'synchronous secondary needs no update',
    {here: {mode: 'Sync'}, there: {mode: 'Sync'}},
    {finalSync: true},
    'run stop@remote',
  ],
  ['stopped by us', bothStopped, {ran: ['stop']}, 'run reverse@local'],
  ['stopped by somebody', bothStopped, {}, 'refused stopped-before'],
  ['stopped by somebody, forced', bothStopped, {forced: true}, 'run reverse@local'],
  ['stopped here, not there yet', {here: stopped}, {ran: ['stop']}, 'wait changing'],
  ['stopping', {here: {status: 'Stopping'}}, {ran: ['stop']}, 'wait changing'],
  ['stop had no effect', {}, {ran: ['stop']}, 'unknown no-effect'],
  [
    'natural primary that receives',
    {here: {role: 'Secondary-Rev'}, there: {role: 'Primary-Rev'}},
    {},
    'run stop@remote',
  ],
  ['roles do not fit', {here: {role: 'Secondary-Rev'}}, {forced: true}, 'refused roles-conflict'],
  ['both secondary', {there: {role: 'Secondary'}}, {forced: true}, 'refused roles-conflict'],
  ['target of the other side is not us', {there: {target: 'c'}}, {}, 'refused roles-conflict'],
  ['other array silent', {there: 'unreadable'}, {}, 'unknown other-unreadable'],
  ['other array silent, forced', {there: 'unreadable'}, {forced: true}, 'unknown other-unreadable'],
  ['other array without it', {there: 'missing'}, {}, 'refused other-missing'],
  ['target not of the service', {here: {target: 'z'}}, {}, 'refused target-unknown'],
  ['this array silent', {here: 'unreadable'}, {forced: true}, 'unknown array-unreadable'],
  ['this array without it', {here: 'missing'}, {forced: true}, 'refused group-missing'],
  ['links not known', {link: 'unknown'}, {forced: true}, 'unknown links-unknown'],
  ['no volume', {here: {volumes: []}}, {forced: true}, 'refused no-volumes'],
  ['never copied', {here: {volumes: ['Synced', 'New']}}, {forced: true}, 'refused never-synced'],
  [
    'never copied, split',
    {here: {...stopped, volumes: ['NotSynced']}, link: 'split'},
    {forced: true},
    'refused never-synced',
  ],
  ['copying', {here: {volumes: ['Syncing']}}, {}, 'wait syncing'],
  ['stale', {here: {volumes: ['Stale']}}, {}, 'refused copy-stale'],
  ['stale, forced', {here: {volumes: ['Stale']}}, {forced: true}, 'run stop@remote'],
  ['odd word of a volume', {here: {volumes: ['Kaputt']}}, {forced: true}, 'unknown word-unknown'],
  ['split', {here: stopped, there: 'unreadable', link: 'split'}, {}, 'refused no-order'],
  [
    'split, forced',
    {here: stopped, there: 'unreadable', link: 'split'},
    {forced: true},
    'run failover@local',
  ],
  [
    'split, by configuration',
    {here: stopped, there: 'unreadable', link: 'split'},
    {autoTakeover: true},
    'run failover@local',
  ],
  [
    'split, natural primary',
    {here: {...stopped, role: 'Secondary-Rev'}, link: 'split'},
    {forced: true},
    'run promote@local',
  ],
  [
    'split, stale',
    {here: {...stopped, volumes: ['Stale']}, link: 'split'},
    {autoTakeover: true},
    'refused copy-stale',
  ],
  [
    'split, stale, forced',
    {here: {...stopped, volumes: ['Stale']}, link: 'split'},
    {forced: true},
    'run failover@local',
  ],
  ['split, not noticed yet', {link: 'split'}, {forced: true}, 'wait changing'],
];

const verbs: readonly Row[] = [
  ['update', {here: primary, there: {role: 'Secondary'}}, {intent: 'update'}, 'run sync@local'],
  ['update, done', {here: primary}, {intent: 'update', ran: ['sync']}, 'done reached'],
  [
    'update, synchronous',
    {here: {...primary, mode: 'Sync'}},
    {intent: 'update'},
    'done not-needed',
  ],
  ['update, secondary', {}, {intent: 'update'}, 'refused wrong-role'],
  ['update, secondary, by a schedule', {}, {intent: 'update', scheduled: true}, 'done wrong-role'],
  [
    'update, by a schedule',
    {here: primary},
    {intent: 'update', scheduled: true},
    'done not-needed',
  ],
  [
    'update, by a schedule, no period',
    {here: {...primary, options: 'auto_recover'}},
    {intent: 'update', scheduled: true},
    'run sync@local',
  ],
  ['update, stopped', {here: {...primary, ...stopped}}, {intent: 'update'}, 'refused wrong-status'],
  ['break, primary', {here: primary}, {intent: 'break'}, 'run stop@local'],
  ['break, promoted', {here: {role: 'Primary-Rev'}}, {intent: 'break'}, 'run stop@local'],
  ['break, secondary', {}, {intent: 'break'}, 'run stop@remote'],
  ['break, stopped', {here: stopped}, {intent: 'break'}, 'done reached'],
  ['break, no such target', {here: {target: 'z'}}, {intent: 'break'}, 'refused target-unknown'],
  ['quiesce is the same', {}, {intent: 'quiesce'}, 'run stop@remote'],
  [
    'resume',
    {here: {...primary, ...stopped}, there: {...stopped, role: 'Secondary'}},
    {intent: 'resume'},
    'run start@local',
  ],
  ['resume, started', {here: primary}, {intent: 'resume'}, 'done reached'],
  ['resume, secondary', {here: stopped}, {intent: 'resume'}, 'refused wrong-role'],
  [
    'resume, promoted',
    {here: {...stopped, role: 'Primary-Rev'}},
    {intent: 'resume'},
    'refused wrong-role',
  ],
  [
    'resume over a promoted side',
    {here: {...primary, ...stopped}, there: {...stopped, role: 'Primary-Rev'}},
    {intent: 'resume'},
    'refused roles-conflict',
  ],
  [
    'resume, other side silent',
    {here: {...primary, ...stopped}, there: 'unreadable'},
    {intent: 'resume'},
    'unknown other-unreadable',
  ],
  [
    'resume, links down',
    {here: {...primary, ...stopped}, there: {role: 'Secondary'}, link: 'split'},
    {intent: 'resume'},
    'refused split',
  ],
  [
    'resume, links unknown',
    {here: {...primary, ...stopped}, there: {role: 'Secondary'}, link: 'unknown'},
    {intent: 'resume'},
    'unknown links-unknown',
  ],
  ['swap', {}, {intent: 'swap'}, 'run stop@remote'],
  ['swap, stopped by us', bothStopped, {intent: 'swap', ran: ['stop']}, 'run reverse@local'],
  [
    'swap, turned',
    {here: {...primary, ...stopped}, there: {...stopped, role: 'Secondary'}},
    {intent: 'swap', ran: ['stop', 'reverse']},
    'run start@local',
  ],
  [
    'swap, turned, the other side as well',
    {here: {...primary, ...stopped}, there: stopped},
    {intent: 'swap', ran: ['stop', 'reverse']},
    'refused roles-conflict',
  ],
  [
    'swap of what receives against its nature',
    {here: {role: 'Secondary-Rev'}, there: {role: 'Primary-Rev'}},
    {intent: 'swap'},
    'refused wrong-role',
  ],
  [
    'swap, started',
    {here: primary},
    {intent: 'swap', ran: ['stop', 'reverse', 'start']},
    'done reached',
  ],
  ['swap on the primary', {here: primary}, {intent: 'swap'}, 'refused wrong-role'],
  ['swap, broken off', {here: {...primary, ...stopped}}, {intent: 'swap'}, 'refused wrong-role'],
  ['swap, split', {here: stopped, link: 'split'}, {intent: 'swap', forced: true}, 'refused split'],
  [
    'revert',
    {here: {...stopped, role: 'Primary-Rev'}, there: stopped},
    {intent: 'revert'},
    'run revert@local',
  ],
  [
    'start in failsafe',
    {here: {...primary, status: 'Failsafe'}},
    {forced: true},
    'refused failsafe',
  ],
  [
    'revert, the other side has turned',
    {here: {...stopped, role: 'Primary-Rev'}, there: {...stopped, role: 'Secondary-Rev'}},
    {intent: 'revert'},
    'run revert-both@local',
  ],
  [
    'recover',
    {here: {...stopped, role: 'Primary-Rev'}, there: {status: 'Failsafe'}},
    {intent: 'recover'},
    'run recover@local',
  ],
  [
    'recover on the old side',
    {here: {...stopped, role: 'Secondary-Rev'}, there: {role: 'Primary-Rev'}},
    {intent: 'recover'},
    'refused wrong-role',
  ],
  [
    'restore before recover',
    {here: {...stopped, role: 'Primary-Rev'}, there: stopped},
    {intent: 'restore'},
    'refused wrong-status',
  ],
  [
    'restore',
    {here: {role: 'Primary-Rev'}, there: {role: 'Secondary-Rev'}},
    {intent: 'restore', ran: ['sync']},
    'run restore@local',
  ],
  ['revert, done', {here: stopped}, {intent: 'revert', ran: ['revert']}, 'done reached'],
  ['revert, not promoted', {here: primary}, {intent: 'revert'}, 'refused wrong-role'],
  [
    'revert, the other side follows',
    {here: {role: 'Primary-Rev'}, there: {role: 'Secondary-Rev'}},
    {intent: 'revert'},
    'refused roles-conflict',
  ],
  [
    'revert, the other side is silent',
    {here: {...stopped, role: 'Primary-Rev'}, there: 'unreadable'},
    {intent: 'revert'},
    'unknown other-unreadable',
  ],
];

describe('a start', () => {
  test.each(start)('%s', (_name, situation, changes, expected) => {
    expect(shortOf(decideCopy(sight(situation), order(changes)))).toBe(expected);
  });

  test('without an order says what would be lost', () => {
    const {text} = decideCopy(sight({here: stopped, there: 'unreadable', link: 'split'}), order());
    expect(text).toMatchSnapshot();
  });

  test('sends the words that the arrays know', () => {
    const decision = decideCopy(sight(bothStopped), order({ran: ['stop']}));
    expect(decision.kind === 'run' && decision.command.words.join(' ')).toBe(
      'setrcopygroup reverse -f -waittask RCG.b',
    );
  });
});

describe('a verb', () => {
  test.each(verbs)('%s', (_name, situation, changes, expected) => {
    expect(shortOf(decideCopy(sight(situation), order(changes)))).toBe(expected);
  });
});

const words = {
  role: fc.constantFrom('Primary', 'Secondary', 'Primary-Rev', 'Secondary-Rev', 'Haupt'),
  status: fc.constantFrom('Started', 'Stopped', 'Starting', 'Stopping', 'Aus'),
  mode: fc.constantFrom('Sync', 'Periodic', 'Other'),
  volumes: fc.array(
    fc.constantFrom('New', 'NotSynced', 'Syncing', 'Synced', 'Stale', 'Stopped', 'Kaputt'),
    {maxLength: 3},
  ),
};
const anySide = fc.oneof(
  {weight: 8, arbitrary: fc.record(words)},
  {weight: 1, arbitrary: fc.constantFrom('missing' as const, 'unreadable' as const)},
);
const anySituation = fc.record({
  here: anySide,
  there: anySide,
  link: fc.constantFrom('joined' as const, 'split' as const, 'unknown' as const),
});
const kinds: readonly CopyCommandKind[] = ['sync', 'stop', 'reverse', 'failover', 'start'];
const anyOrder = fc.record({
  intent: fc.constantFrom(...copyIntents),
  forced: fc.boolean(),
  autoTakeover: fc.boolean(),
  finalSync: fc.boolean(),
  scheduled: fc.boolean(),
  ran: fc.subarray([...kinds]),
});

describe('whatever the arrays say', () => {
  const turning: readonly CopyCommandKind[] = ['reverse', 'failover', 'promote'];

  test('nothing is sent on a word, a side or a link that is not known', () => {
    fc.assert(
      fc.property(anySituation, anyOrder, (situation, changes) => {
        const decision = decideCopy(sight(situation), order(changes));
        if (decision.kind !== 'run') return;
        const {here, there, link} = situation;
        expect(typeof here).toBe('object');
        expect(JSON.stringify(here)).not.toMatch(
          /Haupt|Aus|Other|Kaputt|"status":"(?:Starting|Stopping)"/,
        );
        if (turning.includes(decision.command.kind)) expect(link).not.toBe('unknown');
        if (decision.command.kind === 'reverse' || decision.command.kind === 'start') {
          expect(JSON.stringify(there)).not.toMatch(/Haupt|Aus|Other|Kaputt/);
          expect(typeof there).toBe('object');
        }
      }),
      {numRuns: 4_000},
    );
  });

  test('only a side that receives is turned, only a whole copy without an order', () => {
    fc.assert(
      fc.property(anySituation, anyOrder, (situation, changes) => {
        const decision = decideCopy(sight(situation), order(changes));
        if (decision.kind !== 'run' || !turning.includes(decision.command.kind)) return;
        const here = situation.here as {role: string; status: string; volumes: readonly string[]};
        expect(here.role).toMatch(/^Secondary/);
        expect(here.status).toBe('Stopped');
        expect(here.volumes.length).toBeGreaterThan(0);
        for (const one of here.volumes) expect(one).not.toMatch(/^(?:New|NotSynced)$/);
        if (changes.forced) return;
        for (const one of here.volumes) expect(one).toMatch(/^(?:Synced|Stopped)$/);
        if (decision.command.kind !== 'reverse') expect(changes.autoTakeover).toBe(true);
        else expect(changes.ran).toContain('stop');
      }),
      {numRuns: 4_000},
    );
  });

  test('no command is sent twice in one run', () => {
    fc.assert(
      fc.property(anySituation, anyOrder, (situation, changes) => {
        const decision = decideCopy(sight(situation), order(changes));
        if (decision.kind === 'run') expect(changes.ran).not.toContain(decision.command.kind);
        expect(decision.text).not.toBe('');
      }),
    );
  });
});
