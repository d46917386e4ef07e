/**
 * Builds the engine's status as plain data, for `ha status` and the other readers. The other files
 * in this directory build its parts. If `about` names a service, only that service is included.
 *
 * `media` are the network links and heartbeat disks, and `orders` are the stored directives, such
 * as freezes.
 */

import {alarmViews} from './alarms.ts';
import {pingView} from '../placement/ping.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Engine} from '../../state/state.ts';
import {forecastsOf, forecastView, takeoverView} from './takeover-view.ts';
import {fencesFailedStops} from '../fencing/automatic-fencing.ts';
import {fencesOf} from '../../state/fences.ts';
import type {EngineView} from '../../state/view.ts';
import {pendingAlarms, proposalView} from './change-view.ts';
import {workOf} from './work-view.ts';
import {nodeView, mediumView} from './node-view.ts';
import {guardView, watchdogView, witnessView} from './protection-view.ts';
import {serviceView, directiveViews} from './service-view.ts';
import {listedMedia} from './link-losses.ts';

/** Returns the status of the cluster as this node sees it. */
export function buildView(engine: Engine, about?: ServiceName): EngineView {
  const {nowMs} = engine;
  const asked = about === undefined ? engine.services : [engine.byName.get(about) ?? []].flat();
  const witness = witnessView(engine);
  const forecasts = forecastsOf(engine);
  return {
    cluster: engine.config.name,
    node: engine.node,
    nowMs,
    incarnation: engine.incarnation,
    configDigest: engine.config.digest,
    ...proposalView(engine),
    takeover: takeoverView(engine, forecasts),
    fencedIfStuck: engine.config.nodes.filter(
      (node) => fencesFailedStops(engine) && fencesOf(engine, node).length > 0,
    ),
    nodes: engine.config.nodes.map((name) => nodeView(engine, name)),
    media: listedMedia(engine).map((medium) => mediumView(engine, medium)),
    services: asked.map((service) => ({
      ...serviceView(engine, service, about !== undefined),
      ...forecastView(engine, service, forecasts.get(service)),
    })),
    alarms: [...alarmViews(engine), ...pendingAlarms(engine)],
    drops: {...engine.peerView.drops},
    stalls: {
      count: engine.stall.history.count,
      lastAgeMs: engine.stall.history.lastMs === null ? null : nowMs - engine.stall.history.lastMs,
      worstMs: engine.stall.history.worstMs,
    },
    watchdog: watchdogView(engine),
    ...guardView(engine),
    ping: pingView(engine),
    ...(witness === null ? {} : {arbiter: witness}),
    clusterFrozen: engine.facts.clusterFrozen,
    nodeFrozen: engine.facts.frozen,
    orders: directiveViews(engine, null),
    joining: [...engine.peers.values()].some((peer) => peer.state === 'joining'),
    work: workOf(engine),
  };
}
