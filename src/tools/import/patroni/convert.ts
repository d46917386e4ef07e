/** Creates our files from the configuration and the members of a Patroni cluster. */

import {isIP} from 'node:net';
import {slotOfMember} from '../../../drivers/app/postgresql/rules/former-manager.ts';
import {unicastLinks, unknownNetwork} from '../links.ts';
import {Notes} from '../notes.ts';
import {filesOf, ServiceNames, type Key, type PlannedSection} from '../plan.ts';
import {changed, missing, type Imported, type ImportNote} from '../types.ts';
import {
  differencesOf,
  isLogicalSlot,
  isNeverPromoted,
  isSynchronous,
  priorityOf,
} from './differences.ts';
import {addressIn, addressText, isWildcard, type Node} from './members.ts';
import {etcdPasswordFile, witnessOf} from './witness.ts';
import {isOnAt, textAt, treeAt, type Tree} from './yaml.ts';

export interface PatroniSource {
  readonly path: string;
  /** Our configuration directory. */
  readonly conf: string;
  /** Patroni's local configuration, on top of its dynamic one. */
  readonly settings: Tree;
  readonly nodes: readonly Node[];
  readonly database: {
    readonly data: string;
    readonly programs: string | null;
    /** The operating system user that owns the data directory. */
    readonly user: string;
    /** The contents of pg_hba.conf. */
    readonly hba: string;
  };
  readonly notes: readonly ImportNote[];
}

export const serviceNameOf = (settings: Tree): string =>
  new ServiceNames().take(textAt(settings, 'scope') ?? 'db');

export function convertPatroni(source: PatroniSource): Imported {
  const {path, conf, settings, nodes, database} = source;
  const name = serviceNameOf(settings);
  const names = nodes.map(({node}) => node);
  const witness = witnessOf(settings, conf);
  const network = new Map(nodes.flatMap(({node, address}) => (address ? [[node, address]] : [])));
  const [link = unknownNetwork] = unicastLinks([network], names, new Notes());
  const isOpen = listenOf(settings).host.split(',').some(isWildcard);
  const imported = filesOf({
    source: path,
    cluster: [
      {
        name: 'cluster',
        keys: [
          ['name', name],
          ['nodes', names.join(' ')],
        ],
      },
      link,
      ...(witness.section === null ? [] : [witness.section]),
      webSection(source, name),
    ],
    services: [{name, sections: [defaultSection(source), databaseSection(source, name)]}],
    notes: [
      ...source.notes,
      ...witness.notes,
      ...databaseNotes(source, name),
      ...(isOpen ? [] : [changed(listenText)]),
      ...differencesOf(settings, nodes),
    ],
  });
  const head = '# PostgreSQL settings for all nodes. They override those in postgresql.conf.\n';
  const copies = [
    {name: `${name}.settings`, text: `${head}${isOpen ? '' : "listen_addresses = '*'\n"}`},
    {name: `${name}.hba`, text: database.hba},
    ...(witness.password === null ? [] : [{name: etcdPasswordFile, text: `${witness.password}\n`}]),
  ];
  const afterwards = 'Then start the daemon on all nodes, and run: ha import patroni --handover';
  return {...imported, copies: copies.map((one) => ({...one, isSecret: true})), afterwards};
}

const listenText =
  'postgresql.listen: PostgreSQL will listen on all addresses, because a standby ' +
  "gets the primary's postgresql.conf when it is cloned or rewound. pg_hba.conf " +
  'still decides who may connect.';

const listenOf = (settings: Tree) => addressIn(textAt(settings, 'postgresql.listen') ?? '', '5432');

/** Returns one key if all nodes have the same value, and otherwise one key for each node. */
function keysByNode(
  key: string,
  nodes: readonly Node[],
  valueOf: (node: Node) => string,
): readonly Key[] {
  const isSame = new Set(nodes.map(valueOf)).size === 1;
  return isSame
    ? [[key, valueOf(nodes[0]!)]]
    : nodes.map((one) => [`${key}@${one.node}`, valueOf(one)]);
}

function webSection({settings, nodes}: PatroniSource, service: string): PlannedSection {
  const own = addressIn(textAt(settings, 'restapi.listen') ?? '', '8008');
  const listen = keysByNode('listen', nodes, ({api}) => {
    const {host, port} = api ?? {host: '', port: own.port};
    return addressText({host: isWildcard(own.host) || isIP(host) === 0 ? '*' : host, port});
  });
  const hasTls = textAt(settings, 'restapi.certfile') !== null;
  const remark =
    'restapi.certfile: each node generates its own TLS certificate. If your load ' +
    'balancer verifies the certificate, set "certificate" and "key" to copies that ' +
    'root owns.';
  return {
    name: 'web',
    comment: "This port answers Patroni's health checks. It stays closed until the handover.",
    keys: [...listen, ['patroni', service], ...(hasTls ? [['tls', 'yes'] as const] : [])],
    remarks: hasTls ? [remark] : [],
  };
}

const nodeList = (nodes: readonly Node[]): string => nodes.map(({node}) => node).join(' ');

function defaultSection({nodes}: PatroniSource): PlannedSection {
  const main = nodes
    .filter((one) => !isNeverPromoted(one))
    .toSorted(
      (one, other) =>
        priorityOf(other) - priorityOf(one) || Number(other.isLeader) - Number(one.isLeader),
    );
  const manual = nodes.filter(isNeverPromoted);
  const failover =
    "The database fails over without fencing, once the primary's lease has expired. No confirmed " +
    'commit is lost, but read "PostgreSQL with a lease alone" in docs/safety.md.';
  const remarks = [
    ...(main.length < 2 ? [] : [failover]),
    ...manual.map(
      ({node}) =>
        `tags.nofailover: ${node} is in read_replicas, so only an operator promotes it, and ` +
        'commits do not wait for it.',
    ),
  ];
  return {name: 'DEFAULT', keys: [['nodes', nodeList([...main, ...manual])]], remarks};
}

function databaseSection({settings, nodes, database}: PatroniSource, name: string): PlannedSection {
  const {data, programs, user} = database;
  const {port} = listenOf(settings);
  const own = textAt(settings, 'name');
  // A directory that is named after this member is assumed to be named after the others too.
  const dataOf = (node: Node): string =>
    data
      .split('/')
      .map((part) => (part === own ? node.name : part))
      .join('/');
  const memberSlots = nodes.map((one) => slotOfMember(one.name));
  const slots = Object.entries(treeAt(settings, 'slots'))
    .filter(([slot, about]) => !isLogicalSlot(about) && !memberSlots.includes(slot))
    .map(([slot]) => slot);
  const isStrict = isSynchronous(settings) && isOnAt(settings, 'synchronous_mode_strict');
  const keys: readonly (Key | false)[] = [
    ['type', 'postgresql'],
    ...keysByNode('data', nodes, dataOf),
    programs !== null && ['programs', programs],
    port !== '5432' && ['port', port],
    user !== 'postgres' && ['user', user],
    ...['settings', 'hba'].map((kind): Key => [`${kind}_file`, `{etc}/${name}.${kind}`]),
    isStrict && ['synchronous_strict', 'yes'],
    slots.length > 0 && ['physical_slots', slots.join(' ')],
    nodes.some(isNeverPromoted) && ['read_replicas', nodeList(nodes.filter(isNeverPromoted))],
  ];
  return {name: 'app#1', keys: keys.filter((one) => one !== false), hasReferences: true};
}

function databaseNotes(
  {settings, nodes, database}: PatroniSource,
  name: string,
): readonly ImportNote[] {
  const {user, hba} = database;
  const superuser = textAt(settings, 'postgresql.authentication.superuser.username') ?? user;
  const ports = new Set(nodes.flatMap(({port}) => port ?? []));
  const renamed = nodes
    .filter((one) => one.node !== one.name)
    .map((one) => `${one.name} is ${one.node}`);
  const notes = [
    renamed.length > 0 &&
      changed(
        `name: a node is named like its host, so ${renamed.join(', ')}. If that is wrong, ` +
          'use --nodes.',
      ),
    changed(
      `pg_hba: all nodes will use ${name}.hba, which is a copy of this node's ` +
        'pg_hba.conf. ha adds rules for its own replication user, ha_replica, ' +
        `and admits ${user} on the Unix socket only with the method peer.`,
    ),
    /^[^#\n]*(?:(?:^|[\s,])@[^/]|^\s*include\w*\s+"?[^/"\s])/m.test(hba) &&
      changed(
        `pg_hba: ${name}.hba refers to another file by a relative path. Make that path absolute.`,
      ),
    superuser !== user &&
      changed(
        `authentication.superuser: ha logs in as ${user}, which is the owner of the data ` +
          'directory. Create a superuser with that name before the handover.',
      ),
    ports.size > 1 &&
      missing(
        `postgresql.listen: the members use the ports ${[...ports].join(', ')}, but ha ` +
          'uses one port on all nodes.',
      ),
  ];
  return notes.filter((one) => one !== false);
}
