/** Creates our files from keepalived.conf. Every keyword is converted, or listed in the notes. */

import {unknownNetwork} from '../links.ts';
import {ServiceNames, type Key, type Plan} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {alertOf, deadTimeOf, heartbeatsOf} from './links.ts';
import {serviceOf, type Unit} from './service.ts';
import {nameDifferences} from './differences.ts';
import {entriesOf, named, ownView, type KeepalivedSource} from './view.ts';
import {counterparts, needless} from './words.ts';

/** Blocks whose keywords are converted one by one. */
const blocks = ['global_defs', 'vrrp_instance', 'vrrp_sync_group', 'vrrp_script'];
const processes = ['vrrp_track_process', 'track_process'];

/** The keywords in each block that become keys of our configuration. */
const converted: Readonly<Record<string, readonly string[]>> = {
  global_defs: [
    'notification_email',
    'notification_email_from',
    'smtp_server',
    'smtp_alert',
    'smtp_alert_vrrp',
    'default_interface',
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
    'track_interface',
    'track_script',
    'track_process',
    'dont_track_primary',
    'unicast_src_ip',
    'mcast_src_ip',
    'unicast_peer',
    'use_vmac',
    'nopreempt',
    'notify',
    'notify_master',
    'notify_backup',
    'smtp_alert',
  ],
  vrrp_sync_group: [
    'group',
    'track_interface',
    'track_script',
    'track_process',
    'notify',
    'notify_master',
    'notify_backup',
    'smtp_alert',
  ],
  vrrp_script: ['script', 'interval', 'timeout', 'weight', 'fall', 'user'],
  vrrp_track_process: ['process', 'weight'],
  track_process: ['process', 'weight'],
};

const numbers = 'priority advert_int down_timer_adverts interval timeout fall'.split(' ');

const scriptWords: ReadonlyMap<string, string> = new Map([
  ['rise', 'in ha, one successful check is enough'],
  ['init_fail', 'in ha, a service always waits for a successful check before it starts'],
  ['delay', 'ha has no such delay: it reacts as soon as a check sees the change'],
  ['terminate_delay', 'ha has no such delay: it reacts as soon as a check sees the change'],
  ['fork_delay', 'ha has no such delay: it reacts as soon as a check sees the change'],
  ['quorum', 'ha does not count processes: one running process is enough'],
  ['quorum_max', 'ha does not count processes: one running process is enough'],
  ['param_match', 'ha matches only the process name'],
  ['full_command', 'ha matches only the process name'],
]);

export function planOf(source: KeepalivedSource, path: string): Plan {
  const {statements} = ownView(source);
  const {notes, views, ownNode} = source;
  for (const statement of statements) readWords(source, statement);
  nameDifferences(source);
  const instances = named(statements, 'vrrp_instance');
  const units = unitsOf(source, instances);
  const services = units.map((unit) => serviceOf(source, unit));
  const groups = named(statements, 'vrrp_sync_group');
  const dead = deadTimeOf(instances);
  const keys: readonly Key[] = [
    ['name', 'ha'],
    ['nodes', views.map(({node}) => node).join(' ')],
    ...(dead === null ? [] : [['dead', dead] as const]),
  ];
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
      {name: 'cluster', keys},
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
function unitsOf(
  {notes, views}: KeepalivedSource,
  instances: readonly Statement[],
): readonly Unit[] {
  const names = new ServiceNames();
  const free = new Map(instances.map((one) => [one.words[1] ?? '', one]));
  for (const one of instances.filter((own) => free.get(own.words[1] ?? '') !== own)) {
    notes.missing(
      one,
      `${one.words.join(' ')}: this name is used twice; only the last block with this name is ` +
        'converted',
    );
  }
  const groups = new Map(
    views.flatMap(({statements}) =>
      named(statements, 'vrrp_sync_group').map((one) => [one.words[1] ?? '', one] as const),
    ),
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

/** Adds a note for each keyword that does not become a key. */
function readWords({notes}: KeepalivedSource, statement: Statement): void {
  const [block = ''] = statement.words;
  const isKnown = blocks.includes(block) || processes.includes(block);
  const sort = (one: Statement, own: readonly string[]): void => {
    const word = one.words[0] ?? '{';
    const script = block === 'vrrp_script' || processes.includes(block);
    const why = needless.get(word) ?? (script ? scriptWords.get(word) : undefined);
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
