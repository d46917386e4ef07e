/**
 * Small clusters of the simulator in which something of everything happens, for what a daemon says
 * of itself: its view at many moments, and the records that it writes.
 */

import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {daemonView} from '../../src/daemon/requests/daemon-view.ts';
import {view, type Engine, type EngineView, type RecordEntry} from '../../src/engine/index.ts';
import type {CopyView} from '../../src/base/common/copy-view.ts';
import type {NodeName} from '../../src/base/common/ids.ts';
import type {TaskView} from '../../src/base/common/schedule/types.ts';
import {parseScenario} from '../../src/tools/sim/scenario.ts';
import {World} from '../../src/tools/sim/world.ts';

const texts: readonly string[] = [
  `cluster watchdog=3s ping=yes
service web class=data stoplimit=60s
service db class=address
boot node1
boot node2
run 20s
ha node1 switch web
run 1s
run 10s
ha node1 freeze web
run 2s
ha node1 unfreeze web
run 2s
ha node1 freeze --node
run 2s
ha node1 unfreeze --node
run 2s
script node2 web stop hang
cut * *>*
run 6s
disk node2 * hang
run 30s`,
  `cluster disks=0 fence=off
service web class=data
service db class=exclusive
boot node1
run 2s
boot node2
run 20s
ha node2 drain
run 5s
crash node1
run 3s
run 20s`,
  `cluster nodes=3 links=2 disks=0 etcd=yes
service web class=exclusive
boot node1
boot node2
boot node3
run 20s
crash node1
run 8s
run 32s
etcd node2 hang
run 10s`,
  `cluster links=1 disks=0
service web class=data monitor=2s
boot node1
boot node2
run 20s
kill-daemon node2
appear node2 web
start-daemon node2
run 10s
skew node2
run 10s
pause node1
run 10s
resume node1
run 5s`,
];

interface Played {
  readonly views: readonly DaemonView[];
  readonly entries: readonly (RecordEntry & {readonly node: string; readonly atMs: number})[];
}

/** What the simulator has no part in. */
const tasks: readonly TaskView[] = [
  {
    service: 'web',
    rid: 'task#1',
    schedule: ['@10'],
    running: false,
    last: {begunMs: 1_000, endedMs: 2_000, ok: true, detail: 'exited 0'},
    nextMs: 601_000,
    held: 'node2 copies',
  },
];
const copies: readonly CopyView[] = [
  {
    service: 'web',
    rid: 'sync#1',
    label: 'zfs of tank/web to nodes',
    state: 'warn',
    logs: ['node2 has no copy'],
    optional: false,
    disabled: false,
    lags: [
      {
        node: 'node2',
        ageMs: 900_000,
        maxMs: 600_000,
        fault: 'no route',
        datasets: [
          {name: 'tank/web', ageMs: 900_000},
          {name: 'tank/web/db', ageMs: 100_000},
        ],
      },
    ],
  },
];

function asDaemon(seen: EngineView, config: World['config']): DaemonView {
  const label = {rid: 'app#1', label: 'app', optional: false, disabled: false, monitored: true};
  return daemonView(seen, {
    identity: {
      version: '0.1.0',
      pid: 1,
      startedAt: new Date(0).toISOString(),
      configDirectory: '/x',
    },
    config,
    wallMs: 1_000_000 + seen.nowMs,
    loopLag: {p99Ms: 1, maxMs: 2},
    drops: {},
    mediaPids: {},
    resources: Object.fromEntries(seen.services.map(({name}) => [name, [label]])),
    tasks,
    copies,
    faultCount: 0,
    differences: {node2: ['web.conf differs']},
  });
}

function play(text: string): Played {
  const scenario = parseScenario(text);
  if (!scenario.ok) throw new Error(scenario.error);
  const engines = new Map<NodeName, Engine>();
  const entries: Played['entries'][number][] = [];
  const views: DaemonView[] = [];
  const world = new World({
    shape: scenario.value.shape,
    seed: 1,
    noise: false,
    observers: () => [
      {
        onEffects({node, engine, effects, atMs}) {
          engines.set(node, engine);
          for (const effect of effects) {
            if (effect.type === 'record') entries.push({...effect.entry, node, atMs});
          }
        },
      },
    ],
  });
  for (const {step} of scenario.value.lines) {
    if (step.kind === 'do') world.apply(step.action);
    else world.runUntil(world.clock.nowMs() + step.ms);
    if (step.kind === 'do') continue;
    for (const engine of engines.values()) {
      views.push(asDaemon(view(engine, engine.nowMs), world.config));
    }
  }
  return {views, entries};
}

let played: Played | null = null;

export function playAll(): Played {
  if (played === null) {
    const all = texts.map(play);
    played = {
      views: all.flatMap(({views}) => views),
      entries: all.flatMap(({entries}) => entries),
    };
  }
  return played;
}
