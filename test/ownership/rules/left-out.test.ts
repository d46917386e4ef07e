/** How a node finds out, and remembers, that it may have been removed while it was off. */

import {forgetSuperseded, hasSuperseded} from '../../../src/ownership/left-out.ts';
import {savedStanding, saveLeftOut} from '../../../src/ownership/left-out.ts';
import {refuseIfConfigMayBeStale} from '../../../src/ownership/listening.ts';
import {cases, having, node2, node3, type Scene, type Twist} from './scene.ts';
import {confirmed, peer, saved, silent, three} from './twists.ts';

const standing = ({engine}: Scene) => savedStanding(engine, node2);
const met = saved({peers: [{node: node3}, {node: node2}]});

cases('a new daemon reads from the saved state', standing, [three, met], {
  'that a known peer had the same configuration': [{greeting: null, hadSameConfig: true}],
  'that a peer had a different configuration': [
    {greeting: null, hadSameConfig: false},
    saved({skewed: [node2]}),
  ],
  'nothing about a peer that it has never met': [
    {greeting: null, hadSameConfig: false},
    saved({peers: [{node: node3}]}),
  ],
  'that a peer has refused this node': [
    {greeting: 'turned-away', hadSameConfig: true},
    saved({refusedBy: [node2]}),
  ],
  'nothing against a peer from the entries about another node': [
    {greeting: null, hadSameConfig: true},
    saved({skewed: [node3], refusedBy: [node3]}),
  ],
});

/** The peer once had our configuration, and has never acknowledged this daemon's heartbeats. */
const unconnected: Twist = [silent(), peer({wasEverConnected: false, hadSameConfig: true})];
/** The peer's slot on the disk shows a different configuration. */
const changed = peer({isSkewed: true, configReport: {digest: 'theirs'}});
const unreported = peer({configReport: null, isSkewed: false});
const remembered = saved({supersededBy: [node2]});
const proposed =
  (digest: string): Twist =>
  ({engine}) =>
    Object.assign(engine.change, {proposal: {config: {digest}}});
const superseded = (scene: Scene) => hasSuperseded(scene.engine, scene.peer);

cases('a peer may have removed this node', superseded, [unconnected, changed], {
  'if the disk shows that it has changed the configuration': [true],
  'if the saved state says so and nothing shows its configuration': [true, unreported, remembered],
  'if the saved state says so and the configurations still differ': [
    true,
    peer({hadSameConfig: false}),
    remembered,
  ],
  'if this node has proposed a different change': [true, proposed('another')],
});

cases('a peer has not removed this node', superseded, [unconnected, changed], {
  'if it has acknowledged the heartbeats of this daemon': [
    false,
    remembered,
    peer({wasEverConnected: true}),
  ],
  'if the configurations differed before': [false, peer({hadSameConfig: false})],
  'if nothing shows its configuration and nothing is saved': [false, unreported],
  'if the saved sign is about another node': [false, unreported, saved({supersededBy: [node3]})],
  'if the disk shows our configuration again': [
    false,
    remembered,
    peer({isSkewed: false, configReport: {digest: 'ours'}}),
  ],
  'if it has applied the change that this node has proposed': [false, proposed('theirs')],
  'if it has committed to the change that this node has proposed': [
    false,
    proposed('next'),
    peer({configReport: {digest: 'ours', hasDecided: true, proposal: {digest: 'next'}}}),
  ],
});

const start = ({engine, service}: Scene) => refuseIfConfigMayBeStale(engine, service);

cases('on a node that may have been removed, a start', start, [unconnected, changed], {
  'is refused': ['config-skew'],
  'is allowed once an operator has confirmed that the peer is off': [null, confirmed()],
});

/** Returns the state of each write that the engine has queued. */
const writesOf = ({engine}: Scene): unknown[] =>
  engine.out.flatMap((effect) => (effect.type === 'persist-node' ? [effect.facts] : []));
function savedSigns(scene: Scene): unknown {
  saveLeftOut(scene.engine);
  return writesOf(scene);
}
const refusing = peer({greeting: 'turned-away'}, node3);

cases('the signs of a removal', savedSigns, three, {
  'cause no write while there are none': [[]],
  'are saved when a peer has changed the configuration': [
    [having({supersededBy: [node2], refusedBy: []})],
    unconnected,
    changed,
  ],
  'are saved when a peer refuses this node': [
    [having({supersededBy: [], refusedBy: [node3]})],
    refusing,
  ],
  'are not written again while they stay the same': [
    [],
    unconnected,
    changed,
    refusing,
    saved({supersededBy: [node2], refusedBy: [node3]}),
  ],
  'are erased when the peers accept this node again': [
    [having({supersededBy: [], refusedBy: []})],
    saved({supersededBy: [node2], refusedBy: [node3]}),
  ],
});

function afterApply(scene: Scene): unknown {
  forgetSuperseded(scene.engine);
  return {isSuperseded: superseded(scene), writes: writesOf(scene)};
}

cases('a node that has applied a new configuration', afterApply, [unconnected, changed], {
  'treats a differing peer as outdated, and needs no write': [{isSuperseded: false, writes: []}],
  'erases the saved change of a peer, but not its refusal': [
    {isSuperseded: false, writes: [having({supersededBy: [], refusedBy: [node2]})]},
    saved({supersededBy: [node2], refusedBy: [node2]}),
  ],
});
