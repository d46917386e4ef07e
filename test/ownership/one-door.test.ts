/** There is one way to start a resource, and little enough of it for one person to read. */

import {describe, expect, it} from 'vitest';
import {buildPlan} from '../../src/failover/plan.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {TurnEvidence} from '../../src/ownership/evidence.ts';
import {issuePermit} from '../../src/ownership/permit.ts';
import {StartRequest} from '../../src/ownership/start-request.ts';
import {clusterConfig, Desk, freeze, node2, run, web} from '../engine/rig.ts';
import {readFiles} from '../tidy/files.ts';
import {rulesOf} from '../../src/fsm/service-machine.ts';
import type {Rule} from '../../src/fsm/types.ts';

const sources = ['engine', 'ownership', 'fsm', 'state'].flatMap((room) => readFiles(`src/${room}`));
const filesWith = (pattern: RegExp): readonly string[] =>
  sources.filter(({text}) => pattern.test(text)).map(({path}) => path);

describe('the source', () => {
  it('has one place each that makes, asks for and spends a permit', () => {
    expect(filesWith(/new Permit\(/)).toEqual(['src/ownership/permit.ts']);
    expect(filesWith(/import \{[^}]*issuePermit/)).toEqual(['src/engine/service/permits.ts']);
    expect(filesWith(/\(\{type: 'run-plan'/)).toEqual(['src/engine/service/plans.ts']);
  });

  it('has one place for each read-only field of the state that may write it', () => {
    expect(filesWith(/\.(?:epoch|owner|freeze|facts) (?:\+|\?\?)?= /)).toEqual([
      'src/ownership/epoch.ts',
    ]);
    const opened = sources.flatMap(({path, text}) =>
      [...text.matchAll(/\bwritable\((?:service\.)?(\w+)\)/g)].map(
        ([, what]) => `${what}: ${path}`,
      ),
    );
    expect([...new Set(opened)].toSorted()).toEqual([
      'engine: src/ownership/epoch.ts',
      'failback: src/engine/service/failback.ts',
      'peer: src/ownership/endings.ts',
      'reach: src/engine/placement/client-reach.ts',
      'retry: src/engine/service/failed-start.ts',
      'retry: src/engine/service/retry.ts',
      'service: src/ownership/epoch.ts',
    ]);
  });
});

describe('a permit', () => {
  const config = clusterConfig({});
  const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
  desks[0].probe('up');
  desks[1].probe('down');
  run(desks, 6_000);
  const {engine} = desks[0];
  const service = engine.services[0]!;
  const after = (rules: readonly Rule[]): StartRequest => {
    const request = new StartRequest(engine, service, new TurnEvidence(engine));
    expect(rules.filter((rule) => !request.passes(rule))).toEqual([]);
    return request;
  };
  const planOf = (epoch: number) => {
    const built = buildPlan(service.config, {kind: 'start', epoch, count: 1});
    if (!built.ok) throw new Error(built.error.message);
    return built.value;
  };

  it('covers one plan of its epoch', () => {
    const permit = issuePermit(after(rulesOf.repair), 'repair');
    expect(() => permit.spend(planOf(service.epoch + 1))).toThrow(/permit/);
    permit.spend(planOf(service.epoch));
    expect(() => permit.spend(planOf(service.epoch))).toThrow(/permit/);
  });

  it('for standby resources covers no others', () => {
    const permit = issuePermit(after(rulesOf.standby), 'standby');
    expect(() => permit.spend(planOf(service.epoch))).toThrow(/permit/);
  });

  it.each(['service', 'resume', 'repair', 'part', 'standby', 'recovery'] as const)(
    'for the scope %s is not made if no rule was checked',
    (scope) => {
      const {epoch} = service;
      expect(() => issuePermit(after([]), scope)).toThrow(/permit/);
      expect(service.epoch).toBe(epoch);
    },
  );

  it.each(rulesOf.repair)('for a repair is not made without the rule %s', (missing) => {
    const request = after(rulesOf.repair.filter((rule) => rule !== missing));
    expect(() => issuePermit(request, 'repair')).toThrow(/permit/);
  });

  it('is not made for a start request that a rule has refused', () => {
    const refused = after(rulesOf.standby);
    expect(refused.passes('untaken')).toBe(false);
    expect(() => issuePermit(refused, 'standby')).toThrow(/permit/);
  });
});

describe('the start of a part', () => {
  const select = {rid: 'script', subset: null, tags: null, upto: null, downto: null};

  it.each(['start', 'restart'] as const)('by %s is refused beside another owner', (verb) => {
    const config = clusterConfig({serviceClass: 'data'});
    const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
    for (const desk of desks) {
      desk.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze});
      desk.probe('up');
    }
    run(desks, 6_000);
    const [one] = desks;
    one.take();
    one.command({verb, service: web, select});
    const done = one.effects.filter(({type}) => type === 'reply' || type === 'run-plan');
    expect(done).toMatchObject([{type: 'reply', answer: {exit: exitCodes.failed}}]);
    expect(one.state()).toBe('FROZEN_START');
  });
});
