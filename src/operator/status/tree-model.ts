/**
 * The content of a service's status tree: each resource of this node with its flags, state and log
 * lines, and the combined states `avail`, `sync`, `hb` and `overall`. The text and JSON outputs
 * both use it.
 */

import type {DaemonView, ResourceLabel} from '../control/daemon-view.ts';
import type {LocalInstanceView} from '../../state/view-local-instance.ts';
import type {MediumView} from '../../state/view-nodes.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {formatAge} from '../../base/common/duration.ts';
import {mergeStates, overallState, type TreeState} from './merge.ts';
import {isRunning, peerWorks} from './model.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import {primaryRid} from '../../replica/roles.ts';

export interface Leaf {
  readonly rid: string;
  /**
   * One character per flag, or a dot if the flag is not set. The flags are M (monitored), D
   * (disabled), O (optional), E (encapsulated), S (standby) and X (stopped by an operator).
   * Replication resources and heartbeat links have only the first four.
   */
  readonly flags: string;
  readonly state: TreeState;
  readonly label: string;
  readonly logs: readonly string[];
  /** The resources inside a container. */
  readonly inside: readonly Leaf[];
}

export interface ServiceTree {
  readonly overall: TreeState;
  readonly avail: TreeState;
  readonly sync: TreeState;
  readonly hb: TreeState;
  readonly leaves: {
    readonly avail: readonly Leaf[];
    readonly sync: readonly Leaf[];
    readonly hb: readonly Leaf[];
  };
}

/**
 * Resource families in the order in which OpenSVC lists them. `lateOrder` continues the list. A
 * family that is in neither list gets the place of `other`, just before `app`.
 */
const printOrder = ['container', 'drbd', 'loop', 'disk', 'pr', 'vg', 'lv', 'pool', 'share', 'fs'];
const lateOrder = ['ip', 'other', 'app', 'task'];
const rankOf = new Map([...printOrder, ...lateOrder].map((family, index) => [family, index]));
const aliases: Readonly<Record<string, string>> = {zpool: 'pool', md: 'disk', raw: 'disk'};

export function treeOf(view: DaemonView, service: ServiceView): ServiceTree {
  const copies = copyLeaves(view, service);
  const copied = new Set(copies.map(({rid}) => rid));
  const all = resourceLeaves(view, service).filter(({rid}) => !copied.has(rid));
  const leaves = {
    avail: all.filter(({rid}) => familyOf(rid) !== 'sync'),
    sync: [...copies, ...all.filter(({rid}) => familyOf(rid) === 'sync')],
    hb: view.media.map(mediumLeaf),
  };
  const sum = (group: readonly Leaf[]): TreeState =>
    mergeStates(group.flatMap(({state, inside}) => [state, ...inside.map((one) => one.state)]));
  const states = {avail: sum(leaves.avail), sync: sum(leaves.sync), hb: sum(leaves.hb)};
  return {...states, overall: overallState(states), leaves};
}

/**
 * Returns the tree entries for the `sync#` resources. These are not probed: the daemon runs the
 * replication itself, and so knows their state.
 */
function copyLeaves(view: DaemonView, service: ServiceView): readonly Leaf[] {
  return (view.copies ?? [])
    .filter((copy) => copy.service === service.name)
    .map(({rid, label, state, logs, optional, disabled}) => ({
      rid,
      flags: `.${disabled ? 'D' : '.'}${optional ? 'O' : '.'}.`,
      state,
      label,
      logs,
      inside: [],
    }));
}

/**
 * Returns the family of a resource id, such as `fs` for `fs#1`. SCSI reservations have the family
 * `pr`. Their ids end in `pr`: for example, `vg#1pr` reserves the disks of `vg#1`.
 */
function familyOf(rid: string): string {
  const name = rid.split('#')[0] ?? '';
  if (/#.*\dpr$/.test(rid)) return 'pr';
  return aliases[name] ?? name;
}

function rankOfLabel({rid}: ResourceLabel): number {
  return rankOf.get(familyOf(rid)) ?? rankOf.get('other') ?? 0;
}

interface Seen {
  readonly local: LocalInstanceView;
  readonly running: boolean;
  readonly labels: readonly ResourceLabel[];
}

function resourceLeaves(view: DaemonView, service: ServiceView): readonly Leaf[] {
  const instance = service.instances.find((candidate) => candidate.local !== null);
  const local = instance?.local ?? null;
  if (instance === undefined || local === null) return [];
  const labels = view.resources?.[service.name] ?? labelsFromProbe(local);
  const seen = {local, running: isRunning(instance), labels};
  const ordered = labels.toSorted((left, right) => rankOfLabel(left) - rankOfLabel(right));
  return underContainers(ordered, (label) => leafOf(label, seen));
}

/** Puts encapsulated resources under their container, if there is one. */
function underContainers(
  labels: readonly ResourceLabel[],
  leaf: (label: ResourceLabel) => Leaf,
): readonly Leaf[] {
  const containers = labels.filter(({rid}) => familyOf(rid) === 'container');
  const containerOf = ({encap, inside}: ResourceLabel): ResourceLabel | undefined =>
    encap === true ? containers.find(({rid}) => inside === undefined || rid === inside) : undefined;
  return labels
    .filter((label) => containerOf(label) === undefined)
    .map((label) => ({
      ...leaf(label),
      inside: labels.filter((one) => containerOf(one) === label).map(leaf),
    }));
}

/**
 * Builds the list of resources from the last probe result. This is the fallback if the daemon has
 * sent no resource labels.
 */
function labelsFromProbe(local: LocalInstanceView): readonly ResourceLabel[] {
  const probed = local.probe?.resources ?? [];
  return probed.map(({rid}) => ({
    rid,
    label: rid,
    optional: false,
    disabled: false,
    monitored: false,
  }));
}

function leafOf(label: ResourceLabel, seen: Seen): Leaf {
  const flags = [
    label.monitored ? 'M' : '.',
    label.disabled ? 'D' : '.',
    label.optional ? 'O' : '.',
    label.encap === true ? 'E' : '.',
    label.standby === true ? 'S' : '.',
    isHeld(label, seen) ? 'X' : '.',
  ].join('');
  const {state, logs: own} = stateOf(label, seen);
  const older = seen.local.older?.find(({rid}) => rid === label.rid);
  const logs = older === undefined ? own : [...(label.disabled ? [] : own), older.detail];
  // "stdby" beside the instance of a primary would be read as its role.
  const isPromoted =
    seen.running && seen.labels.some(({rid}) => rid === primaryRid(label.rid as ResourceId));
  const shown = label.standby === true && !isPromoted ? standbyState(state) : state;
  return {rid: label.rid, flags, state: shown, label: label.label, logs, inside: []};
}

function isHeld({rid}: ResourceLabel, {local}: Seen): boolean {
  return local.held?.some((held) => held === rid) === true;
}

function standbyState(state: TreeState): TreeState {
  if (state === 'up') return 'stdby up';
  return state === 'down' ? 'stdby down' : state;
}

interface Said {
  readonly state: TreeState;
  readonly logs: readonly string[];
}

function stateOf(label: ResourceLabel, seen: Seen): Said {
  if (label.disabled) return {state: 'n/a', logs: ['disabled']};
  const probe = seen.local.probe?.resources.find(({rid}) => rid === label.rid);
  if (probe === undefined) return {state: 'n/a', logs: ['not checked yet']};
  if (probe.state === 'n/a') {
    return {state: 'n/a', logs: probe.impaired === true ? [probe.detail] : []};
  }
  if (!probe.verifiable) return unverified(probe.detail, seen);
  if (probe.state !== 'up' && isBeforeItsTurn(label, seen)) return {state: 'n/a', logs: []};
  if (probe.state === 'unknown') return {state: 'warn', logs: [probe.detail]};
  // Work out which state is expected, because the probe's details are shown only for an unexpected
  // state or an impaired resource. Replication and standby resources should be up on every node,
  // even where the service is stopped.
  const isKept = familyOf(label.rid) === 'sync' || label.standby === true;
  const wanted = isKept || seen.running ? 'up' : 'down';
  const held = isHeld(label, seen) ? ['stopped by command, not monitored until it is started'] : [];
  const isNews = probe.state !== wanted || probe.impaired === true;
  const surprising = isNews && probe.detail !== '' && held.length === 0;
  return {state: probe.state, logs: surprising ? [probe.detail] : held};
}

/**
 * Returns the state to show for a resource that can not be probed. Normally this is `n/a`, so that
 * the other resources determine the state of the service. If no resource of the service can be
 * probed, the state is assumed from the last start or stop.
 */
function unverified(detail: string, {local, running}: Seen): Said {
  const probes = local.probe?.resources ?? [];
  const others = probes.some(({verifiable, state}) => verifiable && state !== 'n/a');
  const [why] = detail.split('; ', 1);
  if (others && why !== undefined && why !== '') return {state: 'n/a', logs: [why]};
  return {state: running ? 'up' : 'down', logs: ['no check; state assumed from last start/stop']};
}

/**
 * True if `label` is an `app` resource of a stopped service, and some of the service's disks or
 * addresses are not up. The application depends on them, so its probe result means little. The
 * caller then shows any result other than "up" as `n/a`.
 */
function isBeforeItsTurn(label: ResourceLabel, {local, labels, running}: Seen): boolean {
  if (running || label.standby === true || familyOf(label.rid) !== 'app') return false;
  const below = labels.filter(
    ({rid, disabled}) => !disabled && !['app', 'sync', 'task'].includes(familyOf(rid)),
  );
  const states = below.map(
    ({rid}) => local.probe?.resources.find((probe) => probe.rid === rid)?.state,
  );
  return states.some((state) => state !== 'up' && state !== 'n/a');
}

function mediumLeaf(medium: MediumView): Leaf {
  const logs = medium.peers
    .filter((peer) => !peerWorks(peer))
    .map((peer) => {
      const heard = peer.ageMs === null ? 'never heard' : `heard ${formatAge(peer.ageMs)} ago`;
      return `${peer.node} ${peer.state}, ${heard}`;
    });
  const all = medium.fault === null ? logs : [medium.fault, ...logs];
  return {
    rid: medium.id,
    flags: '....',
    state: all.length === 0 ? 'up' : 'warn',
    label: medium.label,
    logs: all,
    inside: [],
  };
}

/**
 * Returns the value of the key `tree` in `ha status SVC --json`, in the format of OpenSVC's
 * `json status`.
 */
export function treeJson(view: DaemonView, service: ServiceView): Record<string, unknown> {
  const {leaves, ...states} = treeOf(view, service);
  const all = [...leaves.avail, ...leaves.sync, ...leaves.hb];
  const entries = all.flatMap((leaf) => [leaf, ...leaf.inside]).map(leafEntry);
  return {...states, resources: Object.fromEntries(entries)};
}

function leafEntry({rid, flags, state, label, logs}: Leaf): readonly [string, unknown] {
  const has = (letter: string): boolean => flags.includes(letter);
  return [
    rid,
    {
      status: state,
      label,
      log: logs,
      monitor: has('M'),
      disable: has('D'),
      optional: has('O'),
      encap: has('E'),
      ...(has('S') ? {standby: true} : {}),
      ...(has('X') ? {stopped: true} : {}),
    },
  ];
}
