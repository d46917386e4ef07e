/** The variables `OCF_RESKEY_CRM_meta_*` that Pacemaker gives to the instances of a clone. */

import type {AgentNotice} from '../../../base/common/agent-news.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {Role} from './board.ts';
import type {OcfResource} from './type.ts';

export type Variables = Readonly<Record<string, string>>;

/** Agents use it in file names. It has no colon, after which they expect the number of a clone. */
export function instanceName({name}: ServiceConfig, {rid, part}: OcfResource): string {
  const section = part === 'primary' ? rid.slice(0, rid.lastIndexOf('.')) : rid;
  return `${name}.${section.replace('#', '.')}`;
}

export function meta(values: Readonly<Record<string, string | number | boolean>>): Variables {
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [`OCF_RESKEY_CRM_meta_${name}`, String(value)]),
  );
}

export function cloneVariables(
  {nodes, flex}: ServiceConfig,
  {promotable}: OcfResource,
  node: NodeName,
): Variables {
  if (flex === undefined && promotable === undefined) return {};
  const clone = meta({
    clone: nodes.indexOf(node),
    clone_max: flex?.target ?? nodes.length,
    clone_node_max: 1,
    globally_unique: false,
    notify: promotable?.notifies ?? false,
  });
  if (promotable === undefined) return clone;
  return {
    ...clone,
    ...meta({promotable: true, promoted_max: 1, promoted_node_max: 1}),
    ...meta({master_max: 1, master_node_max: 1}),
    // That of Pacemaker 2.1.0. Agents choose their calls by it.
    OCF_RESKEY_crm_feature_set: '3.10.2',
    // ocf-shellfuncs calls crm_mon through it, with the syntax of bash.
    SHELL: 'bash',
  };
}

const roleBefore = {
  start: 'Stopped',
  stop: 'Unpromoted',
  promote: 'Unpromoted',
  demote: 'Promoted',
} as const;

export type Step = Omit<AgentNotice, 'moment'>;

/**
 * As in Pacemaker, the lists have all `steps` of one change. They show the roles before the first,
 * and an empty one is a blank.
 */
export function noticeVariables(
  steps: readonly Step[],
  scene: {
    readonly name: string;
    readonly roles: ReadonlyMap<NodeName, Role>;
    readonly living: readonly NodeName[];
  },
): Variables {
  const roles = new Map(scene.roles);
  for (const {operation, node} of steps.toReversed()) roles.set(node, roleBefore[operation]);
  const all = [...roles.keys()];
  const nodesIn = (...wanted: Role[]) => all.filter((node) => wanted.includes(roles.get(node)!));
  const lists: Record<string, readonly NodeName[]> = {
    start: [],
    stop: [],
    promote: [],
    demote: [],
    active: nodesIn('Promoted', 'Unpromoted'),
    inactive: nodesIn('Stopped'),
    promoted: nodesIn('Promoted'),
    master: nodesIn('Promoted'),
    unpromoted: nodesIn('Unpromoted'),
    slave: nodesIn('Unpromoted'),
    ...Object.fromEntries(steps.map(({operation, node}) => [operation, [node]])),
  };
  const values: Record<string, string> = {
    notify_all_uname: all.join(' '),
    notify_available_uname: scene.living.join(' '),
  };
  for (const [list, nodes] of Object.entries(lists)) {
    const names = nodes.map((node) => `${scene.name}:${all.indexOf(node)}`);
    values[`notify_${list}_uname`] = nodes.join(' ') || ' ';
    values[`notify_${list}_resource`] = names.join(' ') || ' ';
  }
  return meta(values);
}
