/** How far this node relies on its shared disk, which is hb#2 in these scenes. */

import {disqualifiedFor, distrustOf} from '../../../src/ownership/store-trust.ts';
import {isUnbrokenSince, whyNoLease} from '../../../src/ownership/store-trust.ts';
import {naming} from '../../naming.ts';
import {cases, node2, node3, type Scene, type Twist} from './scene.ts';
import {ago, cluster, own, peer, three, trusted} from './twists.ts';

const id = 'hb#2';
const reset = `ha hb --reset ${id}`;
const disqualified = trusted({disqualified: 'it lags'});
const replaced = trusted({replaced: 'a new serial number'});
const unknownMedium = own({trust: new Map()});
/** The node's last heartbeat had this receipt for the disk. */
const receipt = (reported: object | null, node = node2): Twist =>
  trusted({peers: new Map([[node, {reported}]])});

cases('a disk', ({engine}) => whyNoLease(engine, id), [], {
  'grants a lease while nothing speaks against it': [null],
  'grants no lease after it was disqualified': [naming('it lags', reset), disqualified],
  'grants no lease after it was replaced': [naming('a new serial number', reset), replaced],
});

const disqualification = (scene: Scene) => disqualifiedFor(scene.engine, id, scene.peer);

cases('between this node and a peer, a disk', disqualification, [], {
  'is disqualified if this node says so': [naming('it lags', reset), disqualified],
  'is disqualified if the peer says so': [naming(node2, reset), receipt({isDisqualified: true})],
  'is not disqualified by an ordinary receipt': [null, receipt({})],
  'is not disqualified by a heartbeat without a receipt': [null, receipt(null)],
  'is not disqualified by a third node': [null, three, receipt({isDisqualified: true}, node3)],
});

const distrust = (scene: Scene) => distrustOf(scene.engine, id, scene.peer);
const untested: Twist = trusted({isFirstUse: false, verified: new Set()});
const verified = trusted({verified: new Set([node2])});
const firstUse = trusted({isFirstUse: true});
const neverConnected = peer({wasEverConnected: false});

cases('a disk is evidence about a peer', distrust, untested, {
  'after it has passed the test with that peer': [null, verified],
  'without a test if the cluster has no network link': [null, cluster({links: []})],
  'without a test if a reinstalled node finds its peer dead': [null, firstUse, neverConnected],
});

cases('a disk proves nothing about a peer', distrust, untested, {
  'before the test': [naming(node2)],
  'before the test if a reinstalled node has reached the peer': [naming(node2), firstUse],
  'before the test if this node has only restarted': [naming(node2), neverConnected],
  'if it was disqualified after the test': [naming('it lags', reset), verified, disqualified],
});

const unbrokenSince = (sinceMs: number) => (scene: Scene) =>
  isUnbrokenSince(scene.engine, id, sinceMs);

cases('the whole history of a disk', unbrokenSince(-Infinity), [], {
  'is unbroken if no break was ever found': [true, trusted({brokenMs: -Infinity})],
  'is broken by a restore at any time': [false, trusted({brokenMs: ago(90_000)})],
  'counts as broken if nothing is known about the disk': [false, unknownMedium],
});
