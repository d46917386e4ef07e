/** Whether a child stops without its parent: by its key, or else by the past of the service. */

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
  /** Its claims are then those of a node of 0.3. */
  const givePast = (stage: Stage): void => {
    stage.engine('node1').byName.get(web)!.isOf03 = true;
    stage.run(3_000);
  };

  it('a new service keeps running', () => {
    const stage = stageOf('db', far);
    expect(after(stage, 'ha node1 switch db', 15)).toBe('-db@1 +db@2');
    expect(meanings(stage)).toEqual(['keep', 'keep']);
  });

  it('it stops on each node if one knows that 0.3 has run it', () => {
    const stage = stageOf('db', far);
    givePast(stage);
    expect(after(stage, 'ha node1 switch db', 15)).toBe('-web@2 -db@1 +db@2 +web@2');
  });

  it('a node saves what it has heard, and tells it to one that was reinstalled', () => {
    const stage = stageOf('db', far);
    givePast(stage);
    after(stage, 'crash node1', 'kill-daemon node2', 'reinstall node1', 'start-daemon node2', 5);
    after(stage, 'boot node1', 15);
    expect(meanings(stage)).toEqual(['stop', 'stop']);
  });

  it('the past goes with a service to its new name', () => {
    const stage = stageOf('web');
    givePast(stage);
    after(stage, 'write node1 rename web shop', 'apply node1', 10);
    after(stage, 'kill-daemon node1', 'start-daemon node1', 5);
    expect(stage.engine('node1').byName.get(serviceName('shop'))?.isOf03).toBe(true);
  });
});
