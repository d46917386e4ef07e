/**
 * Lists the settings and features of Patroni that work differently in understudy, or that it lacks.
 * A note names the setting but never repeats its value, which may contain a password.
 */

import {changed, missing, type ImportNote} from '../types.ts';
import type {Node} from './members.ts';
import {isOnAt, textAt, treeAt, valueAt, type Tree} from './yaml.ts';

/** The settings that have no equivalent, and what to do instead. */
const lacking: Readonly<Record<string, string>> = {
  'postgresql.callbacks':
    'these scripts no longer run. Use an [ip#N] section for a virtual IP address, and ' +
    'post_start or on_passive for anything else.',
  'postgresql.pre_promote': 'this script no longer runs. Use a [fence#NODE] section for fencing.',
  'postgresql.before_stop': 'this script no longer runs. Use pre_stop instead.',
  'postgresql.create_replica_methods':
    'ha clones a standby with pg_basebackup, unless you set fetch_command.',
  'postgresql.recovery_conf':
    'Patroni writes these settings only on standbys. Add the ones that you need, such ' +
    'as restore_command, to settings_file.',
  'postgresql.bin_name': "ha needs PostgreSQL's programs under their usual names.",
  'postgresql.proxy_address': 'ha publishes no addresses in etcd.',
  'restapi.allowlist':
    'the HTTP port of ha accepts no commands unless you enable them, and then requires a token.',
  'restapi.verify_client': 'the HTTP port of ha does not ask for client certificates.',
};

/** The settings that are converted, are named by another note, or need no equivalent. */
const known = new Set(
  (
    'scope name namespace log bootstrap restapi ctl postgresql tags watchdog etcd etcd3 consul ' +
    'zookeeper exhibitor kubernetes raft ttl loop_wait retry_timeout pause slots ignore_slots ' +
    'synchronous_mode synchronous_mode_strict synchronous_node_count standby_cluster citus'
  ).split(' '),
);

const needless: Readonly<Record<string, string>> = {
  maximum_lag_on_failover: 'a standby that may lack a commit is never promoted automatically.',
  maximum_lag_on_syncnode: 'a standby becomes synchronous when it lags by less than 16 MB.',
  failsafe_mode: 'the loss of etcd stops nothing as long as the nodes can reach each other.',
  check_timeline: "ha always compares a standby's timeline before it promotes it.",
  member_slots_ttl: "slot_limit limits the WAL that is retained for a node's standby.",
};

const tagTexts: Readonly<Record<string, string>> = {
  noloadbalance: '/replica and /read-only answer 200 on every running standby.',
  nosync: 'every standby that can take over can become synchronous.',
  sync_priority: 'the order of nodes decides which standby is synchronous.',
  clonefrom: 'ha clones a standby from the primary, or from a backup with fetch_command.',
  replicatefrom: 'every standby streams from the primary.',
  nostream: 'every standby streams from the primary.',
};

/** `settings` is Patroni's local configuration on top of its dynamic one. */
export function differencesOf(settings: Tree, nodes: readonly Node[]): readonly ImportNote[] {
  const isSet = (path: string): boolean => {
    const value = valueAt(settings, path);
    return (
      value !== undefined && !/^(?:\{\}|\[\]|"none"|\["basebackup"\])$/.test(JSON.stringify(value))
    );
  };
  const others = Object.keys(settings).filter((name) => !known.has(name) && isSet(name));
  return [
    ...commitNotes(settings, nodes.length),
    changed(
      'ttl, loop_wait, retry_timeout: ha uses its own timing. "ha check" shows how long ' +
        'a failover takes, and "dead" in [cluster] changes that.',
    ),
    changed(
      'postgresql.parameters: PostgreSQL keeps the settings that Patroni has written. ' +
        'Make future changes in settings_file. ' +
        'Copy any setting there that only some nodes have, because a standby gets the ' +
        "primary's postgresql.conf when it is cloned or rewound.",
    ),
    ...watchdogNotes(settings),
    missing(
      'REST API: its port answers only the health checks. patronictl stops working, and ' +
        'so does anything that reads ' +
        "Patroni's JSON, its metrics or its keys in the DCS, such as vip-manager or confd.",
    ),
    ...Object.entries(lacking).flatMap(([path, text]) =>
      isSet(path) ? missing(`${path}: ${text}`) : [],
    ),
    ...tagNotes(nodes),
    ...slotNotes(settings),
    ...others.map((name): ImportNote =>
      Object.hasOwn(needless, name)
        ? {kind: 'needless', text: `${name}: ${needless[name]}`}
        : missing(`${name}: this setting is not converted (see docs/reference/imports.md).`),
    ),
  ];
}

function commitNotes(settings: Tree, nodeCount: number): readonly ImportNote[] {
  if (nodeCount < 2) return [];
  if (!isSynchronous(settings))
    return [
      changed(
        'synchronous_mode is off, but ha has no asynchronous mode. Each commit will wait ' +
          'for a standby, which adds a network round trip. Commits continue if the last ' +
          'standby fails.',
      ),
    ];
  const count = Number(textAt(settings, 'synchronous_node_count') ?? 1);
  const awaited = Math.max(1, nodeCount - 2);
  const text =
    `synchronous_node_count: each commit will wait for ${awaited} of the standbys ` +
    `instead of ${count}.`;
  return count === awaited ? [] : [changed(text)];
}

export const isSynchronous = (settings: Tree): boolean =>
  isOnAt(settings, 'synchronous_mode') || textAt(settings, 'synchronous_mode') === 'quorum';

function watchdogNotes(settings: Tree): readonly ImportNote[] {
  const isOff = /^(?:off|false|no)$/i.test(textAt(settings, 'watchdog.mode') ?? '');
  if (valueAt(settings, 'watchdog') === undefined || isOff) return [];
  const text =
    'watchdog: only one program can open the device, so the import leaves it to ' +
    'Patroni. After the handover, add a [watchdog] section to cluster.conf and run ha ' +
    'apply.';
  return [changed(text)];
}

function tagNotes(nodes: readonly Node[]): readonly ImportNote[] {
  return nodes.flatMap((node) =>
    Object.keys(node.tags).flatMap((tag) => {
      const isOff = /^(?:|false|off|no)$/i.test(textAt(node.tags, tag) ?? '');
      const isConverted =
        /^(?:nofailover|failover_priority)$/.test(tag) ||
        (tag === 'nosync' && isNeverPromoted(node));
      if (isOff || isConverted) return [];
      const text = Object.hasOwn(tagTexts, tag)
        ? tagTexts[tag]
        : `a health check that asks for tag_${tag} fails on every node.`;
      return missing(`tags.${tag} on ${node.name}: ${text}`);
    }),
  );
}

export const priorityOf = ({tags}: Node): number => Number(textAt(tags, 'failover_priority') ?? 1);

export const isNeverPromoted = (node: Node): boolean =>
  !node.isLeader && (isOnAt(node.tags, 'nofailover') || priorityOf(node) <= 0);

/** Patroni takes a permanent slot without a type for a logical one if it has a database. */
export function isLogicalSlot(slot: unknown): boolean {
  const type = textAt(slot, 'type');
  return type === null ? textAt(slot, 'database') !== null : type === 'logical';
}

function slotNotes(settings: Tree): readonly ImportNote[] {
  return Object.entries(treeAt(settings, 'slots'))
    .filter(([, slot]) => isLogicalSlot(slot))
    .map(([name]) =>
      missing(
        `slots.${name}: this logical slot stays on the primary, but survives a failover ` +
          'only if it has the option "failover" of PostgreSQL 17. ' +
          'Drop its copies on the standbys after the handover, because they retain WAL.',
      ),
    );
}

/** Returns why such a cluster cannot be migrated at all, or null. */
export function whyUnsupported(settings: Tree): string | null {
  const isStandby = ['host', 'port', 'restore_command'].some(
    (key) => textAt(settings, `standby_cluster.${key}`) !== null,
  );
  if (isStandby)
    return (
      'standby_cluster: ha cannot run a standby cluster, and would promote it\nPromote ' +
      'this cluster with Patroni first, or leave it under Patroni.'
    );
  if (Object.keys(treeAt(settings, 'citus')).length > 0)
    return (
      'citus: ha does not update the Citus coordinator after a failover\nLeave this ' +
      'cluster under Patroni.'
    );
  return null;
}
