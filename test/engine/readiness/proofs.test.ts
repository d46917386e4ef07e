/** The disks, etcd and the guard as checks of readiness, in simulated clusters. */

import {expect, it} from 'vitest';
import {view} from '../../../src/engine/index.ts';
import {Stage} from '../../sim/stage.ts';
import {web} from '../rig.ts';

/** node1 runs the service. The lines happen when all is calm. */
function after(cluster: string, lines: string, service = 'class=exclusive'): Stage {
  const calm = `cluster ${cluster}\nservice web ${service}\nboot node1\nboot node2\nrun 30s`;
  return new Stage(`${calm}\n${lines}\nrun 20s`);
}

function seen(stage: Stage) {
  const engine = stage.engine('node2');
  const {word, checks} = view(engine, engine.nowMs, web).services[0]!.instances[1]!.readiness!;
  const proofs = checks.filter(({isProof}) => isProof === true);
  return {
    word,
    proofs: proofs.map((one) => `${one.about} ${one.word}`),
    promised: ['node1', 'node2'].map((node) => stage.view(node)!.takeover.possible),
  };
}

const disk = 'disks=1';
const etcd = 'disks=0 etcd=yes';
const fenced = 'disks=1 fence=off';
const noGuard = 'guard node1 broken\nguard node1 kill';

it.each([
  [disk, 'run 1s', 'ready', ['hb#3 ready', 'guard ready']],
  [disk, 'disk node2 hb#3 eio', 'not-ready', ['hb#3 not-ready', 'guard ready']],
  [disk, noGuard, 'not-ready', ['hb#3 ready', 'guard not-ready']],
  [etcd, 'etcd node2 hang', 'not-ready', ['arbitrator#1 not-ready', 'guard ready']],
  // The passive node does not need what the active one has lost.
  [etcd, 'etcd node1 hang', 'ready', ['arbitrator#1 ready', 'guard ready']],
  // One proof replaces the other.
  [fenced, noGuard, 'ready', ['hb#3 ready', 'fence#node1 ready', 'guard not-ready']],
  [
    fenced,
    'bmc node1 refuse\nrun 5m',
    'ready',
    ['hb#3 ready', 'fence#node1 not-ready', 'guard ready'],
  ],
  // A node without its disk may be the one that is cut off, so it does not fence.
  [
    fenced,
    'disk node2 hb#3 eio',
    'not-ready',
    ['hb#3 not-ready', 'fence#node1 ready', 'guard ready'],
  ],
])('with %s, after %j the passive node is %s, and that is true', (cluster, lines, word, proofs) => {
  const stage = after(cluster, lines);
  const isReady = word === 'ready';
  expect(seen(stage)).toEqual({word, proofs, promised: [isReady, isReady]});
  stage.do('crash node1');
  stage.run(60_000);
  expect(stage.view('node2')!.services[0]!.owner).toBe(isReady ? 'node2' : null);
});

it('the node that has taken a service over says how long damping delays the next time', () => {
  const taken = 'crash node1\nrun 20s\nboot node1\nrun 20s';
  const back = 'script node2 web start refuse\ndie node2 web\nrun 5s\nscript node2 web start ok';
  const service = 'class=address monitor=5s restarts=0';
  const stage = after('disks=0 ping=yes damping=2m', `${taken}\n${back}`, service);
  const {services, takeover} = stage.view('node2')!;
  expect([services[0]!.owner, takeover.damping?.delays]).toEqual(['node1', 'takeover']);
  const {leftMs} = takeover.damping!;
  stage.run(leftMs - 1_000);
  expect(stage.view('node2')!.takeover.worstMs).toBeCloseTo(takeover.worstMs! - leftMs + 1_000, -2);
  stage.run(2_000);
  expect(stage.view('node2')!.takeover).not.toHaveProperty('damping');
});

it('a service that needs no lease does not depend on the disk', () => {
  const stage = after(disk, 'disk node2 hb#3 eio', 'class=address');
  expect(seen(stage)).toEqual({word: 'ready', proofs: [], promised: [true, true]});
});
