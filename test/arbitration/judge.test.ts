import {describe, expect, it} from 'vitest';
import {judge} from '../../src/judge/judge.ts';
import {proofClasses, proofNeeded, proofRank} from '../../src/judge/types.ts';
import {serviceClasses} from '../../src/config/types.ts';
import {serviceName} from '../../src/base/common/ids.ts';
import {naming} from '../naming.ts';
import {ask, expiredDisk, freshLink, own, peer, silentLink, verdictOn} from './question.ts';
import {rows} from './situations.ts';

describe('judge', () => {
  it.each(rows)('%s', (_title, change, expected) => {
    expect(ask(change)).toBe(expected);
  });

  it('says in each of these a sentence of its own, and for how long it waits', async () => {
    const said = rows.map(([title, change]) => {
      const {cause, waitMs, evidence} = verdictOn(change);
      const seen = evidence.map(({medium, says, ageMs}) => `${medium} ${says} ${String(ageMs)}`);
      const wait = waitMs === null ? '' : ` [${waitMs} ms]`;
      return `${title}\n  ${cause.detail}${wait}\n  ${seen.join(', ')}\n`;
    });
    await expect(said.join('')).toMatchFileSnapshot('judge-sentences.txt');
  });

  it('names what it looked at, with ages', () => {
    const verdict = judge({
      service: serviceName('web'),
      serviceClass: 'exclusive',
      takeover: 'proven',
      peer: {...peer, disks: [expiredDisk]},
      own,
    });
    expect(verdict.evidence).toEqual([
      {medium: 'hb#1', says: 'silent', ageMs: 6_000},
      {medium: 'hb#9', says: 'unchanged', ageMs: 12_000},
    ]);
    expect(verdict.cause.detail).toEqual(naming('node1', 'hb#9', '12 s'));
  });

  it('says how long a wait will last', () => {
    const disks = [{...expiredDisk, changeAgeMs: 8_500}];
    const verdict = judge({
      service: serviceName('web'),
      serviceClass: 'exclusive',
      takeover: 'proven',
      peer: {...peer, disks},
      own,
    });
    expect(verdict.waitMs).toBe(510);
  });

  it('gives a holder by promise the time to stop after the links fell silent', () => {
    // Its disk died long ago; it ran on because we answered, and begins to stop only now.
    const disks = [{...expiredDisk, changeAgeMs: 120_000, stopMs: 4_000}];
    const verdict = judge({
      service: serviceName('web'),
      serviceClass: 'exclusive',
      takeover: 'proven',
      peer: {...peer, disks},
      own,
    });
    expect(verdict.decision).toBe('wait');
    expect(verdict.waitMs).toBe(3_000);
  });

  it('counts a slot as unchanged only up to the last time that it was read', () => {
    // Its reads began to fail: what the owner wrote since then, nobody here has seen.
    const disks = [{...expiredDisk, changeAgeMs: 9_100, readAgeMs: 6_000}];
    const verdict = judge({
      service: serviceName('web'),
      serviceClass: 'exclusive',
      takeover: 'proven',
      peer: {...peer, disks},
      own,
    });
    expect(verdict.decision).toBe('wait');
    expect(verdict.waitMs).toBeNull();
  });

  it('never takes on less proof than the class needs', () => {
    const links = [silentLink, freshLink, {...freshLink, proven: false}];
    const disks = [
      null,
      expiredDisk,
      {...expiredDisk, changeAgeMs: 100},
      {...expiredDisk, watchdogMs: 9},
    ];
    const cases = serviceClasses.flatMap((serviceClass) =>
      links.flatMap((link) => disks.map((disk) => ({serviceClass, link, disk}))),
    );
    for (const {serviceClass, link, disk} of cases) {
      const verdict = judge({
        service: serviceName('web'),
        serviceClass,
        takeover: 'proven',
        peer: {...peer, links: [link], disks: disk === null ? [] : [disk]},
        own,
      });
      const enough = proofRank(verdict.proof) >= proofRank(proofNeeded[serviceClass]);
      expect(verdict.decision !== 'take' || enough).toBe(true);
      expect(proofClasses).toContain(verdict.proof);
    }
  });
});
