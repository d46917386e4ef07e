/** The order between services, in simulated clusters. */

import {describe, expect, it} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import {rehearse} from '../../../src/engine/rehearse.ts';
import {actions, after, running} from './order-stage.ts';

const far = 'web nodes=2+1 parents=db';
const slow = `${far} stop=50s stoplimit=60s`;

describe('a child stops first and comes back', () => {
  it.each([
    ['ha node1 switch db', 2],
    ['ha node1 restart db', 1],
    ['ha node1 drain', 2],
    ['ha node1 shutdown', 2],
    ['die node1 db', 2],
  ])('on another node, after: %s', (line, to) => {
    expect(after(running(['db', far]), line, 15)).toBe(`-web@2 -db@1 +db@${to} +web@2`);
  });

  it.each(['drain', 'shutdown'])('with its own child, at a %s of their node', (verb) => {
    const stage = running(['db', 'app parents=db', 'web parents=app']);
    expect(after(stage, `ha node1 ${verb}`, 10)).toBe('-web@1 -app@1 -db@1 +db@2 +app@2 +web@2');
  });

  it('in a move of several', () => {
    const stage = running(['db', 'app parents=db', 'web affinity=app stop=8s stoplimit=9s']);
    expect(after(stage, 'ha node1 drain', 20)).toBe('-web@1 -app@1 -db@1 +db@2 +app@2 +web@2');
  });

  it('although it takes far longer than its parent may', () => {
    const stage = running(['db', `${far} stop=150s stoplimit=160s`]);
    expect(stage.order('node1', 'switch db')?.exit).toBe(exitCodes.done);
    stage.run(5_000);
    expect(after(stage, 'ha node2 shutdown', 160)).toBe('-web@2 -db@2 +db@1 +web@1');
  });

  it('without orchestration, unless an operator stops it meanwhile', () => {
    const stage = running(['db start=4s', `${far} orchestrate=start`]);
    expect(after(stage, 'ha node1 restart db', 10)).toBe('-web@2 -db@1 +db@1 +web@2');
    expect(after(stage, 'ha node1 restart db', 2, 'ha node2 stop web', 10)).toBe(
      '-web@2 -db@1 +db@1',
    );
  });

  it('in the middle of its start', () => {
    const stage = running(['db', `${far} start=8s`]);
    expect(after(stage, 'ha node2 restart web', 2, 'ha node1 restart db', 3)).toBe(
      '-web@2 +web@2 -db@1 +db@1 +web@2',
    );
  });

  it('in a dry run, which leaves the other nodes out', () => {
    const stage = running(['db', 'app parents=db', far]);
    const command = {verb: 'restart', service: serviceName('db')} as const;
    const {plans} = rehearse(stage.engine('node1'), {command, handed: [], handedBy: null});
    expect(plans.map(({kind, service}) => `${kind} ${service}`)).toEqual([
      'stop app',
      'stop db',
      'start db',
      'start app',
    ]);
  });
});

describe('when the node of the parent is silent, the child', () => {
  it('is restarted with the takeover', () => {
    expect(after(running(['db', far]), 'crash node1', 20)).toMatch(
      /^(\+db@2 &-web@2|-web@2 &\+db@2) \+web@2$/,
    );
  });

  it.each(['disks=1', 'disks=0 etcd=yes'])('stops on the proof alone: %s', (proof) => {
    expect(after(running(['db nodes=1', far], `nodes=2 ${proof}`), 'crash node1', 40)).toBe(
      '-web@2',
    );
  });

  it('runs on without a proof', () => {
    expect(after(running(['db', far], 'nodes=2 disks=0'), 'crash node1', 40)).toBe('');
  });

  it.each(['kill-daemon node1', 'ha node1 shutdown --keep'])('runs on after: %s', (line) => {
    expect(after(running(['db', far]), line, 1, 'start-daemon node1', 20)).toBe('');
  });
});

describe('a parent does not wait', () => {
  it.each(['ha node2 freeze web', 'ha node2 freeze --node'])('after: %s', (line) => {
    expect(after(running(['db', far]), line, 1, 'ha node1 restart db', 2)).toBe('-db@1 +db@1');
  });

  it('long for a child that does not react', () => {
    const stage = running(['db nodes=1', slow]);
    expect(after(stage, 'pause node2', 'ha node1 restart db', 4)).toBe('');
    expect(after(stage, 2)).toBe('-db@1 +db@1');
  });

  it('for ever for a child that is stuck', () => {
    const stage = running(['db', far]);
    expect(after(stage, 'script node2 web stop stuck', 'ha node1 restart db', 3)).toBe('-web@2');
    expect(after(stage, 12)).toBe('-db@1 +db@1');
  });

  const dangers = [
    ['its lease', ['cut * *>*', 'disk node1 hb#2 eio']],
    ['a resource', ['probe-answers node1 db lost']],
  ] as const;
  const near = 'web class=none nodes=1 parents=db stop=50s stoplimit=60s';

  it.each(dangers)('when it has lost %s', (_, lines) => {
    expect(after(running(['db suspend=0', near]), ...lines, 10)).toMatch(/^-db@1 &-web@1/);
  });

  it.each(dangers)('any longer when it loses %s', (_, lines) => {
    const stage = running(['db', near]);
    expect(after(stage, 'ha node1 restart db', 2, ...lines, 10)).toMatch(/^-web@1 &-db@1/);
  });

  it('any longer when a rival appears', () => {
    const stage = running(['db', near]);
    expect(after(stage, 'ha node1 restart db', 2, 'appear node2 db', 'ha node2 probe db', 2)).toBe(
      '-web@1 &-db@1',
    );
  });

  it('beyond its lease when its daemon dies: the guard runs its stop', () => {
    const stage = running(['db loose=1', near]);
    expect(after(stage, 'ha node1 restart db', 2, 'kill-daemon node1', 20)).toBe('-web@1 &+db@2');
    expect(stage.view('node1')).toBeNull();
    expect(stage.transcript.match(/\(power-\w+\)/g)).toEqual(['(power-on)', '(power-on)']);
  });
});

describe('a clone', () => {
  const dns = 'dns class=none flex=1+2+2';

  it('is up as a parent until its last instance stops', () => {
    const stage = running([`${dns} memory=0s`, 'web parents=dns']);
    expect(after(stage, 'die node1 dns', 12)).toBe('-dns@1');
    expect(after(stage, 'die node2 dns', 12)).toBe('-web@1 -dns@2');
  });

  it('is a parent on the node that is named', () => {
    expect(after(running([dns, 'web parents=dns@node2']), 'die node2 dns', 6)).toMatch(
      /^-web@1 -dns@2/,
    );
  });

  it.each(['ha node1 restart dns', 'ha node1 shutdown', 'die node1 dns'])(
    'lets what needs its instance leave first: %s',
    (line) => {
      const done = after(running([dns, 'web affinity=dns']), line, 12);
      expect(done).toMatch(/^-web@1 -dns@1 &\+web@2/);
    },
  );

  it('stops everywhere before its parent', () => {
    expect(after(running(['db', `${dns} parents=db`]), 'ha node1 restart db', 5)).toMatch(
      /^-dns@1 &-dns@2 -db@1 \+db@1 \+dns@\d &\+dns@\d$/,
    );
  });
});

describe('a soft parent', () => {
  const soft = ['web soft=db', 'db start=8s'];

  it.each(['drain', 'shutdown'])('starts first, and stops last at a %s', (verb) => {
    const stage = running(soft);
    expect(actions(stage)).toBe('+db@1 +web@1');
    expect(after(stage, `ha node1 ${verb}`, 15)).toBe('-web@1 -db@1 +db@2 +web@2');
  });

  it('is taken over first', () => {
    expect(after(running(soft), 'crash node1', 25)).toBe('+db@2 +web@2');
  });

  it('is waited for while its own parent starts', () => {
    expect(actions(running(['web soft=db', 'db parents=disk', 'disk start=8s']))).toBe(
      '+disk@1 +db@1 +web@1',
    );
  });

  it('stops alone, and then holds no start back', () => {
    expect(after(running(soft), 'ha-all node1 stop db', 3, 'ha node1 restart web', 1)).toBe(
      '-db@1 -web@1 +web@1',
    );
  });

  it('is given up if it does not start', () => {
    expect(actions(running(['web soft=db', 'db parents=disk', 'disk orchestrate=no']))).toBe(
      '+web@1',
    );
  });
});
