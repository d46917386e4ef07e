/** Whether a child stops without its parent is decided by its key `parents_down`. */

import {describe, expect, it} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import type {ClusterConfig} from '../../../src/config/types.ts';
import {Stage} from '../../sim/stage.ts';
import {after, running} from './order-stage.ts';

const far = 'web nodes=2+1 parents=db';
const web = serviceName('web');

describe('a child with parents_down = keep', () => {
  it.each([
    ['ha node1 switch db', 2],
    ['ha node1 restart db', 1],
    ['die node1 db', 2],
  ])('keeps running, and holds nothing back, after: %s', (line, to) => {
    expect(after(running(['db', `${far} down=keep`]), line, 15)).toMatch(
      new RegExp(`^-db@1 \\+db@${to}$`),
    );
  });

  it('stops first if both stop anyway, and starts after its parent', () => {
    const stage = running(['db', 'web parents=db down=keep']);
    expect(after(stage, 'ha node1 shutdown', 10)).toBe('-web@1 -db@1 +db@2 +web@2');
  });
});

describe('without the key', () => {
  const change = (config: ClusterConfig): ClusterConfig => ({
    ...config,
    services: config.services.map(({parentsDown: _written, ...rest}) => rest),
  });
  const stageOf = (...services: readonly string[]): Stage => {
    const lines = [...services.map((one) => `service ${one}`), 'boot node1', 'boot node2'];
    return new Stage(['cluster links=1 nodes=2', ...lines, 'run 15s'].join('\n'), {change});
  };
  const meanings = (stage: Stage): readonly unknown[] =>
    ['node1', 'node2'].map(
      (node) => stage.view(node)!.services.find(({name}) => name === web)!.parentsDown,
    );

  it('a child keeps running', () => {
    const stage = stageOf('db', far);
    expect(after(stage, 'ha node1 switch db', 15)).toBe('-db@1 +db@2');
    expect(meanings(stage)).toEqual(['keep', 'keep']);
  });

  it('a child reports the flag without which release 0.6 would stop it', () => {
    const {lastReport} = stageOf('db', far).engine('node1').byName.get(web)!;
    expect(lastReport).toMatchObject({keeps: true});
  });
});
