/** Creates our files from keepalived.conf. Every keyword is converted, or listed in the notes. */

import {unknownNetwork} from '../links.ts';
import {ServiceNames, type Plan} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {alertOf, heartbeatsOf, timesOf} from './links.ts';
import {notifyWords} from './notifies.ts';
import {nameScripts} from './scripts.ts';
import {serviceOf} from './service.ts';
import {ownView, entriesOf, named, type KeepalivedSource, type Unit} from './view.ts';
import {needless, counterparts} from './words.ts';

/** Blocks whose keywords are converted one by one. */
const blocks = ['global_defs', 'vrrp_instance', 'vrrp_sync_group', 'vrrp_script'];
const processes = ['vrrp_track_process', 'track_process'];

const processWords = [
  'process',
  'param_match',
  'full_command',
  'weight',
  'quorum',
  'quorum_max',
  'delay',
  'terminate_delay',
  'fork_delay',
];

/** The keywords in each block that become keys of our configuration. */
const converted: Readonly<Record<string, readonly string[]>> = {
  global_defs: [
    'notification_email',
    'notification_email_from',
    'smtp_server',
    'smtp_alert',
    'smtp_alert_vrrp',
    'default_interface',
    'script_user',
    'vrrp_down_timer_adverts',
    'vrrp_garp_master_refresh',
  ],
  vrrp_instance: [
    'state',
    'interface',
    'priority',
    'advert_int',
    'down_timer_adverts',
    'virtual_ipaddress',
    'virtual_ipaddress_excluded',
    'virtual_routes',
    'virtual_rules',
    'track_interface',
    'track_script',
    'track_process',
    'dont_track_primary',
    'unicast_src_ip',
    'mcast_src_ip',
    'unicast_peer',
    'use_vmac',
    'nopreempt',
    'preempt',
    'preempt_delay',
    'garp_master_refresh',
    'no_virtual_ipaddress',
    ...notifyWords,
    'smtp_alert',
  ],
  vrrp_sync_group: [
    'group',
    'track_interface',
    'track_script',
    'track_process',
    'global_tracking',
    'sync_group_tracking_weight',
    ...notifyWords,
    'smtp_alert',
  ],
  vrrp_script: ['script', 'interval', 'timeout', 'weight', 'fall', 'rise', 'user'],
  vrrp_track_process: processWords,
  track_process: processWords,
};

const numbers =
  'priority advert_int down_timer_adverts interval timeout fall rise preempt_delay'.split(' ');

export function planOf(source: KeepalivedSource, path: string): Plan {
  const {statements} = ownView(source);
  const {notes, views, ownNode} = source;
  for (const statement of statements) readWords(source, statement);
  nameDifferences(source);
  nameScripts(source);
  const instances = named(statements, 'vrrp_instance');
  const units = unitsOf(source, instances);
  const services = units.map((unit) => serviceOf(source, unit));
  const groups = named(statements, 'vrrp_sync_group');
  const times = timesOf(source, instances);
  const nodes = views.map(({node}) => node).join(' ');
  if (instances.length === 0)
    notes.changed(`${path} has no vrrp_instance: no service was imported`);
  if (!source.isForAll && views.length > 1) {
    notes.changed(
      `Only the keepalived.conf of ${ownNode} was read. Compare it with those of the other nodes.`,
    );
  }
  return {
    source: path,
    cluster: [
      {
        name: 'cluster',
        keys: [['name', 'ha'], ['nodes', nodes], ...times.keys],
        remarks: times.remarks,
      },
      ...(instances.length === 0 ? [unknownNetwork] : heartbeatsOf(source, instances)),
      ...alertOf(source, [...instances, ...groups]),
    ],
    services,
    notes: notes.list(),
  };
}

/**
 * The instances of a vrrp_sync_group become one service, because they move together. Every other
 * instance becomes a service of its own.
 */
function unitsOf(source: KeepalivedSource, instances: readonly Statement[]): readonly Unit[] {
  const {notes, views} = source;
  const names = new ServiceNames();
  const free = firstByName(instances);
  for (const one of instances.filter((own) => free.get(own.words[1] ?? '') !== own)) {
    notes.missing(
      one,
      `${one.words.join(' ')}: this name is used twice; as in keepalived, only the first ` +
        'block with this name counts',
    );
  }
  const groups = firstByName(
    [ownView(source), ...views].flatMap(({statements}) => named(statements, 'vrrp_sync_group')),
  );
  const grouped = [...groups].flatMap(([name, group]) => {
    const members = entriesOf(named(group.body, 'group')).flatMap((member) => {
      const instance = free.get(member);
      if (instance === undefined) notes.missing(group, `${member}: no such vrrp_instance`);
      free.delete(member);
      return instance === undefined ? [] : [instance];
    });
    return members.length === 0 ? [] : [{name: names.take(name), group, instances: members}];
  });
  const single = [...free].map(([name, instance]) => ({
    name: names.take(name),
    group: null,
    instances: [instance],
  }));
  return [...grouped, ...single];
}

function firstByName(statements: readonly Statement[]): Map<string, Statement> {
  const alike = Map.groupBy(statements, ({words}) => words[1] ?? '');
  return new Map([...alike].map(([name, [first]]) => [name, first!]));
}

/** Adds a note for each keyword that does not become a key. */
function readWords({notes}: KeepalivedSource, statement: Statement): void {
  const [block = ''] = statement.words;
  const isKnown = blocks.includes(block) || processes.includes(block);
  const sort = (one: Statement, own: readonly string[]): void => {
    const word = one.words[0] ?? '{';
    const why = needless.get(word);
    const instead = counterparts.get(word);
    const isBad = numbers.includes(word) && !Number.isFinite(Number(one.words[1]));
    if (isBad) notes.missing(one, `${one.words.join(' ')}: expected a number`);
    if (own.includes(word)) return;
    if (why !== undefined) notes.needless(one, word, why);
    else if (instead !== undefined) notes.missing(one, `${word}: ${instead}`);
    else notes.missing(one, `${word}: unknown setting`);
  };
  if (!isKnown) sort(statement, []);
  else for (const one of statement.body ?? []) sort(one, converted[block] ?? []);
}

// Reports settings that differ between nodes. A keepalived.conf can have lines for a single node,
// such as `@node2 interval 5`. The importer takes most values from the local node's lines, so it
// warns about each line that differs on another node.

/** Keywords that are imported separately for each node, so a difference needs no warning. */
const forEachNode = [
  'state',
  'priority',
  'interface',
  'default_interface',
  'unicast_src_ip',
  'mcast_src_ip',
  'unicast_peer',
  'script',
  'nopreempt',
  'preempt',
  'preempt_delay',
  ...notifyWords,
];

function nameDifferences(source: KeepalivedSource): void {
  const own = ownView(source);
  const ownTree = treeOf(own.statements);
  for (const {node, statements} of source.views) {
    for (const one of onlyIn(statements, ownTree)) {
      const text =
        `this line applies to ${node} but not to ${own.node}. It was not imported, so all nodes ` +
        `get the values of ${own.node}`;
      source.notes.missing(
        one,
        `${text}. To give ${node} its own value, add "KEY@${node} = VALUE" to the imported file`,
      );
    }
    // Warn about lines that apply to the local node but not to `node`, because the imported setting
    // will apply to both. A whole vrrp_instance that `node` lacks needs no warning: the importer
    // simply leaves `node` out of that service's node list.
    const lacking = onlyIn(own.statements, treeOf(statements)).filter(
      ({words}) => words[0] !== 'vrrp_instance',
    );
    for (const one of lacking) {
      source.notes.missing(
        one,
        `keepalived skips this line on ${node}, but the imported setting applies to all nodes`,
      );
    }
  }
}

const textOf = ({words}: Statement): string => words.join(' ');

/**
 * Nested statements as a lookup tree. Maps the text of a statement to the statements in its block.
 */
type Tree = Map<string, Tree>;

function treeOf(statements: readonly Statement[], tree: Tree = new Map()): Tree {
  for (const one of statements)
    tree.set(textOf(one), treeOf(one.body ?? [], tree.get(textOf(one))));
  return tree;
}

/** Returns the statements that are missing from `other`. Nested blocks are compared too. */
function onlyIn(statements: readonly Statement[], other: Tree): readonly Statement[] {
  return statements.flatMap((one) => {
    const word = one.words[0] ?? '';
    if (forEachNode.includes(word) || needless.has(word)) return [];
    const same = other.get(textOf(one));
    return same === undefined ? [one] : onlyIn(one.body ?? [], same);
  });
}
