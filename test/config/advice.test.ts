/** `ha check` accepts each time that it advises. */

import fc from 'fast-check';
import {describe, expect, it} from 'vitest';
import {parse, twoLinks, webService} from './support.ts';

type Keys = Readonly<Record<string, string | undefined>>;
type Sections = Readonly<Record<string, Keys | undefined>>;

const fixed: Sections = {
  'cluster': {nodes: 'node1 node2'},
  'hb#1': {type: 'multicast'},
  'hb#2': {type: 'multicast'},
  'hb#3': {type: 'disk', device: '/dev/shared'},
  'arbitrator#1': {type: 'etcd', endpoints: 'https://192.0.2.9:2379'},
  'ping': {targets: '192.0.2.1'},
};

const maybe = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, {nil: undefined, freq: 2});

/** Short and long times are equally likely. */
const ms = (least: number, most: number) =>
  maybe(fc.nat(1_000).map((at) => `${Math.round(least * (most / least) ** (at / 1_000))}ms`));

/** With a `spread` above 1, times are also outside of their ranges. */
function files(spread: number): fc.Arbitrary<Sections> {
  const time = (least: number, most: number) => ms(least / spread, most * spread);
  const link = fc.record({dead: time(200, 8_000)});
  return fc.record({
    'cluster': fc.record({
      profile: maybe(fc.constant('fast')),
      dead: time(200, 8_000),
      beat: time(50, 60_000),
      stall: time(20, 3_000),
      delay: time(1, 2_000),
      grace: time(50, 5_000),
    }),
    'hb#1': link,
    'hb#2': link,
    'hb#3': maybe(
      fc.record({
        io: time(50, 60_000),
        renew: time(50, 9_000),
        lease: time(200, 60_000),
        dead: time(200, 60_000),
      }),
    ),
    'watchdog': maybe(fc.record({timeout: time(1_000, 3_000)})),
    'arbitrator#1': maybe(fc.record({ttl: time(2_000, 60_000), timeout: time(100, 60_000)})),
    'ping': maybe(fc.record({interval: time(50, 60_000)})),
  });
}

interface Advice {
  /** The rule or code, and the section. */
  readonly about: string;
  readonly section: string;
  readonly hint: string;
  readonly isError: boolean;
}

function adviceFor(sections: Sections): readonly Advice[] {
  const lines = Object.entries(sections).flatMap(([section, keys]) => {
    if (keys === undefined) return [];
    const entries = Object.entries({...fixed[section], ...keys}).filter(([, value]) => value);
    const texts = [`[${section}]`, ...entries.map(([key, value]) => `${key} = ${value}`)];
    return texts.map((text) => ({section, text}));
  });
  const conf = lines.map(({text}) => `${text}\n`).join('');
  const {findings, inequalities} = parse({'cluster.conf': conf, 'web.conf': webService});
  const errors = findings.filter(({severity}) => severity === 'error');
  return [
    ...errors.map(({code, line, hint}) => {
      const {section, text} = lines[line - 1]!;
      const key = /RANGE|POSITIVE/.test(code) ? text.split(' ')[0]! : '';
      const named = hint.replace(/^Write (?=\d)/, `Write ${key} = `);
      return {about: `${code} ${section} ${key}`, section, hint: named, isError: true};
    }),
    ...inequalities
      .filter(({status}) => status === 'WARN')
      .map(({id, subject, remedy: hint}) => {
        return {about: `${id} ${subject}`, section: '', hint, isError: false};
      }),
  ];
}

/** The files after each of the ways that a hint offers. */
function followed(sections: Sections, {hint, section}: Advice): readonly Sections[] {
  const setting = /(\w+) = (\d[\w.]*\w)(?: in (\[\S+\](?: and \[\S+\])*))?/g;
  return hint.split(', or ').flatMap((way) => {
    const after = {...sections};
    const settings = [...way.matchAll(setting)];
    for (const [, key, value, where = `[${section}]`] of settings) {
      for (const one of where.split(' and ').map((name) => name.slice(1, -1))) {
        after[one] = {...after[one], [key!]: value};
      }
    }
    return settings.length === 0 ? [] : [after];
  });
}

const errorsOf = (all: readonly Advice[]): readonly string[] =>
  all.filter(({isError}) => isError).map(({about}) => about);

describe('the advised time', () => {
  it('mends its rule, and breaks no other', () => {
    const seen = new Set<string>();
    const property = fc.property(files(1), (sections) => {
      const before = adviceFor(sections);
      for (const one of before) {
        for (const after of followed(sections, one).map(adviceFor)) {
          seen.add(/I\d+|PING/.exec(one.about)![0]);
          expect(
            after.map(({about}) => about),
            one.hint,
          ).not.toContain(one.about);
          expect(errorsOf(before), one.hint).toEqual(expect.arrayContaining([...errorsOf(after)]));
        }
      }
    });
    fc.assert(property, {numRuns: 150, seed: 1});
    expect(seen).toEqual(new Set(['I1', 'I2', 'I3', 'I4', 'I6', 'I7', 'I12', 'I13', 'PING']));
  });

  it.each([
    ['cluster', 'dead', ['0', '100ms', '200ms', '300ms', '340ms', '485ms', '2h']],
    ['cluster', 'beat', ['10ms', '2s', '2m']],
    ['cluster', 'grace', ['0', '10ms', '1s']],
    ['hb#1', 'dead', ['100ms', '300ms']],
    ['hb#3', 'lease', ['100ms', '1s']],
    ['hb#3', 'dead', ['100ms', '1s']],
    ['watchdog', 'timeout', ['500ms', '1s']],
    ['arbitrator#1', 'timeout', ['10ms', '9s', '2m']],
    ['ping', 'interval', ['3s', '2m']],
  ])('is accepted at once where only [%s] has %s', (section, key, values) => {
    for (const value of values) {
      const sections = {'cluster': {}, 'hb#1': {}, 'hb#2': {}, [section]: {[key]: value}};
      const ways = adviceFor(sections)
        .filter(({isError}) => isError)
        .flatMap((one) => followed(sections, one));
      expect(ways, value).not.toEqual([]);
      expect(ways.map(adviceFor).flatMap(errorsOf), value).toEqual([]);
    }
  });

  it('leads to accepted files from any times, and is never given twice', () => {
    const property = fc.property(files(3), (start) => {
      const given: string[] = [];
      // For a very short dead time no ping interval fits, so none is advised.
      let sections: Sections = {...start, ping: undefined};
      for (let one; (one = adviceFor(sections).findLast(({isError}) => isError));) {
        expect(given).not.toContain(`${one.about} ${one.hint}`);
        expect(given.length).toBeLessThan(30);
        given.push(`${one.about} ${one.hint}`);
        sections = followed(sections, one)[0]!;
      }
    });
    fc.assert(property, {numRuns: 60, seed: 1});
  });

  it('is round if only the dead time is written', () => {
    const conf = twoLinks.replace('name = blue', 'dead = 300ms');
    const values = parse({'cluster.conf': conf})
      .findings.filter(({severity}) => severity === 'error')
      .map(({hint}) => hint.match(/\w+ = \w+/g)?.join());
    expect(new Set(values)).toEqual(new Set(['dead = 500ms,beat = 50ms']));
  });

  it("is in whole seconds for OpenHA's file", () => {
    const texts = (timeout: string) => ({
      'cluster.conf': '[cluster]\nnodes = node1 node2\ndelay = 700ms\n',
      'monitor': ['node1', 'node2']
        .map((node, at) => `${node} net eth0 239.1.1.1 ${1_780 + at} ${timeout}\n`)
        .join(''),
    });
    const {hint} = parse(texts('2')).findings.find(({code}) => code === 'HA_CONF_I13_PROMISE')!;
    expect(parse(texts(/dead = (\d+)s /.exec(hint)![1]!)).config).not.toBeNull();
  });
});
