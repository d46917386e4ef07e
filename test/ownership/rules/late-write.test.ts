/** Since when a write of a peer to a shared disk may be a delayed one, and no sign of life. */

import {outSince} from '../../../src/ownership/late-write.ts';
import {cases, db, node2, type Scene, type Twist} from './scene.ts';
import {ago, report, fenced, here, left, noClaim, peer, says, silent} from './twists.ts';

const out = (scene: Scene) => outSince(scene.engine, scene.peer);
const notOut = {};
const since = (ms: number) => ({outSinceMs: ago(ms)});
/** The peer has been in its present state for 20 s. */
const inState = peer({stateSinceMs: ago(20_000)});
/** This node last began a takeover from the peer so many ms ago. */
const takeover = (ms: number): Twist => peer({passedMs: ago(ms)});

cases('a write may be a delayed one', out, [silent(), inState], {
  'from the moment at which the peer was fenced': [since(20_000), fenced, inState],
  'from the moment at which this node began a takeover': [since(5_000), takeover(5_000)],
  'if the takeover began just as the peer became unreachable': [since(20_000), takeover(20_000)],
  'from the fencing, if that came after the takeover': [
    since(20_000),
    fenced,
    inState,
    takeover(30_000),
  ],
  'if another node has started a service that the peer last ran': [
    since(20_000),
    says('STARTED'),
    here({epoch: 2}),
  ],
  'if only one of two services was taken over': [
    since(20_000),
    {db: {}},
    says('STARTED', node2, db),
    here({epoch: 2}, db),
  ],
});

cases('every write is a sign of life', out, [silent(), inState], {
  'if the peer is merely unreachable': [notOut],
  'if the peer is reachable again after a takeover': [
    notOut,
    peer({state: 'alive'}),
    takeover(5_000),
  ],
  'if the peer has announced its shutdown': [notOut, left(), takeover(5_000)],
  'if the last takeover belongs to an earlier outage': [notOut, takeover(20_001)],
  'if nobody has started the service after the peer': [notOut, says('STARTED')],
  'if the peer has started the service with a higher epoch': [
    notOut,
    report({state: 'STARTED', epoch: 2}),
  ],
  'if the peer did not run the service that was started': [notOut, here({epoch: 2})],
  'if the peer has never reported on that service': [notOut, noClaim, here({epoch: 2})],
});
