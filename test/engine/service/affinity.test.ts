import {describe, expect, it} from 'vitest';
import {parseScenario, playScenario} from '../../../src/tools/sim/scenario.ts';

/** The starts and stops after the first 20 s, as `node1 stop web affinity`. */
function moves(services: readonly string[], actions: readonly string[]): readonly string[] {
  const head = ['cluster nodes=2 disks=1', ...services.map((one) => `service ${one}`)];
  const lines = [...head, 'boot node1', 'boot node2', 'run 20s', ...actions, 'run 120s'];
  const scenario = parseScenario(lines.join('\n'));
  if (!scenario.ok) throw new Error(scenario.error);
  const played = playScenario(scenario.value);
  expect(played).not.toMatch(/BROKEN [A-Z]\d/);
  const changes = played.matchAll(/([\d.]+) s (\w+) (\w+) \w+ -> (STARTING|STOPPING) +([\w-]+)/g);
  return [...changes]
    .filter(([, at]) => Number(at) >= 20)
    .map(([, , node, name, to, reason]) =>
      to === 'STARTING' ? `${node} start ${name}` : `${node} stop ${name} ${reason}`,
    );
}

describe('hard_affinity', () => {
  const pair = ['db class=exclusive restarts=0', 'web class=exclusive affinity=db'];

  it('takes a service after a partner that has failed', () => {
    expect(moves([...pair, 'app class=exclusive affinity=web'], ['die node1 db'])).toEqual([
      'node1 stop db resource-failed',
      'node1 stop web affinity',
      'node1 stop app affinity',
      'node2 start db',
      'node2 start web',
      'node2 start app',
    ]);
  });

  it('leaves it alone while the partner is restarted or repaired', () => {
    const services = ['db class=exclusive restarts=1', pair[1]!];
    expect(moves(services, ['die node1 db', 'run 60s', 'ha node1 restart db'])).toEqual([
      'node1 stop db operator-order',
      'node1 start db',
    ]);
  });

  it('leaves it alone while it is frozen, and not longer', () => {
    const frozen = ['ha node1 freeze web', 'die node1 db'];
    const first = ['node1 stop db resource-failed', 'node2 start db'];
    expect(moves(pair, frozen)).toEqual(first);
    expect(moves(pair, [...frozen, 'run 60s', 'ha node1 unfreeze web'])).toEqual([
      ...first,
      'node1 stop web affinity',
      'node2 start web',
    ]);
  });
});

describe('hard_anti_affinity', () => {
  it('sends a service away when the other one comes', () => {
    const services = ['db class=exclusive', 'web class=exclusive anti=db'];
    expect(moves(services, ['ha node1 switch db --to node2'])).toEqual([
      'node1 stop db operator-order',
      'node2 stop web affinity',
      'node2 start db',
      'node1 start web',
    ]);
  });

  it('sends only the later of two away that forbid each other', () => {
    const services = ['db class=exclusive anti=web', 'web class=exclusive anti=db'];
    const byHand = [
      'ha node2 freeze-stop web',
      'ha node1 freeze web',
      'run 10s',
      'appear node1 web',
    ];
    const thaw = ['run 90s', 'ha node1 unfreeze web', 'ha node2 unfreeze web'];
    expect(moves(services, [...byHand, ...thaw])).toEqual([
      'node2 stop web frozen-by-operator',
      'node1 stop web affinity',
      'node2 start web',
    ]);
  });

  it('lets no circle of rules push services out for ever', () => {
    expect(moves(['a anti=b', 'b anti=c', 'c anti=a'], [])).toEqual([]);
    expect(moves(['a anti=b', 'b affinity=a'], [])).toEqual([]);
  });
});
