/** Adds the data from other parts of the daemon to the engine's status. */

import {alarmOf} from '../../base/common/problem-codes.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {readFileSync} from 'node:fs';
import {gradeOf} from '../../config/times/takeover.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {AlarmView, EngineView} from '../../state/view.ts';
import {isPresent} from '../../operator/status/running.ts';
import type {LoopLag} from '../loop/lag.ts';
import type {ResourceLabels} from '../node/resource-labels.ts';
import {hostIdAlarms, type KnownHostIds} from '../peers/host-ids.ts';
import type {Work} from '../../state/work.ts';
import type {Reported} from '../peers/news.ts';
import {lateCopies} from '../sync/late-copies.ts';
import type {CopyView} from '../../base/common/copy-view.ts';
import type {PatchView} from '../../base/common/patch.ts';
import type {TaskView} from '../../base/common/schedule/types.ts';

/** Data that does not change while the daemon runs. */
export interface DaemonIdentity {
  readonly version: string;
  readonly pid: number;
  /** When the daemon was started, RFC 3339. */
  readonly startedAt: string;
  readonly configDirectory: string;
}

/** Called only once, at the start of the daemon, so it may block the event loop. */
export function readVersion(): string {
  const text = readFileSync(new URL('../../../package.json', import.meta.url), 'utf8');
  return (JSON.parse(text) as {readonly version: string}).version;
}

const noHostIds: KnownHostIds = {own: undefined, others: new Map()};

export function daemonView(
  view: EngineView,
  shell: {
    readonly identity: DaemonIdentity;
    readonly config: ClusterConfig;
    readonly wallMs: number;
    readonly loopLag: LoopLag;
    /** Counters from other parts of the daemon: dropped inputs, and failed handshakes. */
    readonly drops: Readonly<Record<string, number>>;
    readonly mediaPids: Readonly<Record<string, number>>;
    readonly resources: ResourceLabels;
    readonly tasks: readonly TaskView[];
    readonly faultCount: number;
    readonly copies: readonly CopyView[];
    readonly differences: Readonly<Record<string, readonly string[]>>;
    readonly news?: Reported;
    /** The `ha apply` for which this node is locked, if any. */
    readonly applying?: readonly Work[];
    /** Alarms about TCP connections, side processes and tasks. Default: none. */
    readonly alarms?: readonly AlarmView[];
    /** The known host ids of the nodes. If absent, there are no alarms about host ids. */
    readonly hostIds?: KnownHostIds;
    readonly patch?: PatchView | null;
    readonly knownConnections?: DaemonView['knownConnections'];
  },
): DaemonView {
  const {identity, config, wallMs, loopLag, mediaPids, resources, tasks} = shell;
  const {copies, differences, faultCount, hostIds = noHostIds, news, applying = []} = shell;
  // What a node said before it fell silent is no longer known to be true.
  const isHeard = ({node}: {readonly node?: string}): boolean =>
    view.nodes.some((one) => one.name === node && isPresent(one));
  const at = new Date(wallMs).toISOString();
  const drops = {...view.drops, ...shell.drops};
  return {
    ...view,
    ...identity,
    at,
    grade: gradeOf(config),
    loopLag,
    mediaPids,
    drops,
    resources,
    tasks,
    copies,
    alarms: [
      ...view.alarms,
      ...(shell.alarms ?? []),
      ...hostIdAlarms(config, view.node, hostIds),
      ...lateCopies(copies),
      ...(news?.alarms ?? []).filter(isHeard),
      ...patchAlarms(shell.patch ?? null),
    ],
    ...(news && {
      work: [...news.work.filter((one) => one.forMs !== undefined || isHeard(one)), ...applying],
    }),
    ...(shell.patch && {patch: shell.patch}),
    ...(shell.knownConnections && {knownConnections: shell.knownConnections}),
    differences,
    faultCount,
  };
}

function patchAlarms(patch: PatchView | null): readonly AlarmView[] {
  if (patch?.isStopped !== true) return [];
  const {text, ageMs} = patch;
  return [{...alarmOf('PATCH_STOPPED', text, ['ha patch']), ageMs}];
}
