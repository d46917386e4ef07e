/** What the simulator tells its daemons, and what it checks at the end of a run. */

import {describe, expect, it} from 'vitest';
import {view} from '../../src/engine/index.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import type {Action} from '../../src/tools/sim/actions.ts';
import {checkLiveness} from '../../src/tools/sim/checks/liveness.ts';
import {parseAction} from '../../src/tools/sim/parse-action.ts';
import {defaultService, defaultShape} from '../../src/tools/sim/shape.ts';
import type {ClusterShape} from '../../src/tools/sim/shape.ts';
import {World} from '../../src/tools/sim/world.ts';
import {naming} from '../naming.ts';

/** Two nodes that have run for a minute. */
function running(more: Partial<ClusterShape> = {}): {
  readonly world: World;
  readonly act: (line: string) => void;
} {
  const shape = {...defaultShape, services: [defaultService], ...more};
  const world = new World({shape, seed: 1, noise: false, observers: () => []});
  const act = (line: string): void => {
    const action: Action | null = parseAction(line);
    if (action === null) throw new Error(`no action: ${line}`);
    world.apply(action);
  };
  act('boot node1');
  act('boot node2');
  world.runUntil(60_000);
  return {world, act};
}

describe('a cable that is unplugged', () => {
  const faultOf = (world: World): string | null => {
    const daemon = world.daemon(nodeName('node1'))!;
    const {media} = view(daemon.engine, daemon.nowMs());
    return media.find(({id}) => id === 'hb#1')!.fault;
  };

  it('is known to a daemon that starts later, and after a new configuration', () => {
    const {world, act} = running();
    act('kill-daemon node1');
    act('unplug node1 hb#1');
    act('start-daemon node1');
    expect(faultOf(world)).toBe('no carrier');
    act('skew node1 times');
    expect(faultOf(world)).toBe('no carrier');
    act('plug node1 hb#1');
    expect(faultOf(world)).toBeNull();
  });
});

describe('the checks at the end', () => {
  const faultsOf = (world: World): readonly string[] => {
    const texts: string[] = [];
    checkLiveness(world, ({rule, text}) => texts.push(`${rule}: ${text}`));
    return texts;
  };

  it('concern the running nodes if another one was fenced', () => {
    const {world, act} = running({fence: 'off'});
    act('crash node2');
    world.runUntil(180_000);
    expect(faultsOf(world)).toEqual([]);
    act('die node1 web');
    expect(faultsOf(world)).toEqual([naming(/^L4: /, 'STARTED', 'down')]);
  });
});
