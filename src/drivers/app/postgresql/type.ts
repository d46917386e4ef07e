/**
 * Defines the keys of `[app#N]` with `type = postgresql`, and reads such a section into a resource.
 * Every node has a replica of the database, and one of them is the primary.
 */

import {key} from '../../../config/read/key.ts';
import {
  defineType,
  mustBe,
  type Resource,
  type ResourceKind,
  type ReadOptions,
} from '../../../config/declare/kind.ts';
import type {Carried} from './config/carried.ts';
import {checkDatabases, unitsOf} from './config/check-host.ts';
import {slotNameFault} from './config/slot-names.ts';
import {noPoolerPassword, poolerKeys, withPoolerSettings} from './poolers/config/keys.ts';
import type {PoolerSettings} from './poolers/config/keys.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {Fault} from '../../../config/read/key-spec.ts';

const keys = {
  data: key.path('The data directory.', {required: '/var/lib/postgresql/15/main', scoped: true}),
  password_file: key.path(
    'The file that contains the password of `replication_user`. It must have mode 0600.',
    {otherwise: 'none; the password is derived from the cluster key'},
  ),
  settings_file: key.path(
    'A file of PostgreSQL settings for all nodes. They override the settings in `config_file`.',
  ),
  hba_file: key.path('The `pg_hba.conf` for all nodes. `ha` adds the lines that it needs itself.'),
  ident_file: key.path('The `pg_ident.conf` for all nodes.'),
  port: key.integer('The port on which PostgreSQL listens on every node.', {
    range: [1, 65_535],
    default: 5432,
    agree: true,
  }),
  address: key.word(
    "The address at which the other nodes connect to this node's server, for example " +
      '`address@node1 = 10.0.1.1`.',
    {
      otherwise: "the node's addresses on the heartbeat networks, then its name",
      scoped: true,
      check: (text) =>
        /^[\w.:%-]+$/.test(text) ? null : mustBe('address', 'a host name or an address', text),
    },
  ),
  slot_limit: key.size(
    'The maximum amount of WAL that the primary retains for a disconnected standby.',
    {
      otherwise: '`4g`',
      check: (size) =>
        Number(size) >= 2 ** 20
          ? null
          : mustBe('slot_limit', 'at least 1m', `${Number(size) || size}`),
      scoped: true,
    },
  ),
  fetch_command: key.command(
    'A command that restores a backup into the directory `%p`. If it is set, new standbys are ' +
      'created from the backup.',
    {scoped: true, pathOnly: true},
  ),
  await_other_site: key.boolean(
    'If `no`, commits do not wait for standbys at the other site. The two sites are `nodes` ' +
      'and `drpnodes`.',
    {default: true},
  ),
  synchronous_strict: key.boolean(
    'If `yes`, the primary never confirms a commit without a standby. Clients then cannot write ' +
      'while no standby is available.',
    {default: false},
  ),
  read_replicas: key.text(
    'The nodes whose standbys serve only readers. Commits never wait for them, and only ' +
      '`ha start --force` promotes them. They must also be listed in `nodes`.',
  ),
  physical_slots: key.text(
    'The names of physical replication slots that survive a failover, separated by spaces. They ' +
      'are meant for consumers such as Barman and `pg_receivewal`.',
  ),
  programs: key.path('The directory that contains `pg_ctl`.', {
    otherwise: 'derived from `data`',
    scoped: true,
  }),
  config_file: key.path('The path of your `postgresql.conf`.', {
    otherwise: 'the file that an adopted server has used, or else derived from `data`',
    scoped: true,
  }),
  user: key.name(
    'The operating system user that runs PostgreSQL. It is also the database superuser.',
    {default: 'postgres', ownOnly: true},
  ),
  replication_user: key.word(
    'The role that the nodes use to connect to each other. `ha` creates it.',
    {
      default: 'ha_replica',
      agree: true,
      check: (text) =>
        /^(?!pg_)[a-z_][a-z0-9_]{0,62}$/.test(text)
          ? null
          : mustBe('replication_user', 'a name such as ha_replica', text),
    },
  ),
  ...poolerKeys,
};

type ReplicationKey =
  'slot_limit' | 'await_other_site' | 'synchronous_strict' | 'physical_slots' | 'read_replicas';

interface Layout {
  readonly programs: string;
  readonly configFile: string;
  /** The file that receives the server's output. */
  readonly logFile: string;
}

export type PostgresqlResource = Resource<
  'app.postgresql',
  Omit<typeof keys, 'address' | ReplicationKey | keyof typeof poolerKeys | `${keyof Carried}_file`>
> &
  Layout & {
    readonly slotLimit: number;
    /** The PgBouncer instances in front of the database. Absent if there are none. */
    readonly poolers?: PoolerSettings;
    /** Set if the section names `configFile`. Otherwise an adopted server keeps its own file. */
    readonly isConfigFileSet?: true;
    /** The default location of an adopted server's pg_hba.conf, if not next to `configFile`. */
    readonly authDirectory?: string;
    /**
     * The paths of the managed files, which `ha apply` distributes. Absent if the section has none.
     */
    readonly carried?: Carried;
    /** Set if commits wait only for the standbys at the primary's site. */
    readonly staysOnSite?: true;
    /** The nodes that serve only readers. Absent if there are none. */
    readonly readReplicas?: readonly string[];
    /** Set if commits wait even while there is no synchronous standby. */
    readonly synchronousStrict?: true;
    /** The slots that are kept on every node for external consumers. Absent if there are none. */
    readonly physicalSlots?: readonly string[];
    /** The `address` of each of the service's nodes, which defaults to the node's name. */
    readonly addresses: ReadonlyMap<string, string>;
    /** The nodes whose `address` is explicitly set to their own name. Absent if there are none. */
    readonly byName?: readonly string[];
  };

const slotLimitDefault = 4 * 2 ** 30;
/** The minimum default start timeout, because a start may have to clone the whole database. */
const startMsMin = 3_600_000;

function physicalSlotsFault(slots: readonly string[], nodes: readonly string[]): Fault | null {
  for (const name of slots) {
    const why = slotNameFault(name, nodes);
    if (why === null) continue;
    const message = `"physical_slots" cannot list ${JSON.stringify(name)}, because ${why}`;
    return {message, hint: 'For example: physical_slots = barman'};
  }
  return null;
}

export const postgresqlKind: ResourceKind<PostgresqlResource> = defineType({
  type: 'app.postgresql',
  holdsData: true,
  keys,
  read({address: _address, settingsFile, hbaFile, identFile, ...given}, reading) {
    const {values, nodes, drpnodes = [], base, refuse} = reading;
    const pooled = withPoolerSettings(given);
    if (pooled === null) return refuse('poolers', noPoolerPassword);
    const {awaitOtherSite, synchronousStrict, physicalSlots, readReplicas, ...settings} = pooled;
    const data = settings.data.replace(/\/+$/, '');
    // The path is restricted because pg_ctl passes it through a shell, and clones are made next to
    // it.
    if (!/^(?:\/[\w+@-][\w.+@-]*){2,}$/.test(data)) {
      const fault = mustBe('data', 'a plain path of two or more parts', settings.data);
      const hint =
        'New standbys are cloned beside it, so it needs a directory of its own, such as ' +
        '/srv/db/data.';
      return refuse('data', {...fault, hint});
    }
    const layout = layoutOf(data);
    const programs = settings.programs ?? layout.programs;
    if (programs === undefined) {
      const message = `${data} is not where a package keeps its data, so "programs" is needed`;
      return refuse('data', {message, hint: 'Write programs = /usr/lib/postgresql/15/bin.'});
    }
    if (settings.replicationUser === settings.user) {
      const message = 'the superuser cannot be "replication_user": ha would replace its password';
      return refuse('replication_user', {message, hint: 'Remove the key.'});
    }
    const addresses = new Map(nodes.map((node) => [node, values.on(node).get('address') ?? node]));
    if (new Set(addresses.values()).size < addresses.size) {
      const hint = 'Write address@NODE for each node.';
      return refuse('address', {message: 'two nodes have the same "address"', hint});
    }
    const staysOnSite = drpnodes.length > 0 && !awaitOtherSite;
    const replicas = [...new Set(readReplicas?.match(/\S+/g))];
    const misnamed = readReplicaFault(replicas, reading);
    if (misnamed !== null) return refuse('read_replicas', misnamed);
    const asyncCount = replicas.length + (staysOnSite ? drpnodes.length : 0);
    if (synchronousStrict && nodes.length - asyncCount < 2) {
      const message =
        'with "synchronous_strict", no commit would ever be confirmed, because the service has ' +
        'no node for a synchronous standby';
      return refuse('synchronous_strict', {message, hint: 'Add a node, or set the key to no.'});
    }
    const slots = [...new Set(physicalSlots?.match(/\S+/g))];
    const slotFault = physicalSlotsFault(slots, nodes);
    if (slotFault !== null) return refuse('physical_slots', slotFault);
    const byName = nodes.filter((node) => values.on(node).get('address') === node);
    const carried = {
      ...(settingsFile && {settings: settingsFile}),
      ...(hbaFile && {hba: hbaFile}),
      ...(identFile && {ident: identFile}),
    };
    const isTimed = values.has('start_timeout') || values.has('timeout');
    return {
      ...settings,
      ...(staysOnSite && {staysOnSite: true as const}),
      ...(synchronousStrict && {synchronousStrict: true as const}),
      ...(replicas.length > 0 && {readReplicas: replicas}),
      ...(slots.length > 0 && {physicalSlots: slots}),
      data,
      programs,
      configFile: settings.configFile ?? layout.configFile ?? `${data}/postgresql.conf`,
      ...(settings.configFile && {isConfigFileSet: true as const}),
      logFile: layout.logFile ?? `${data}.log`,
      slotLimit: Number(settings.slotLimit ?? slotLimitDefault),
      addresses,
      ...(Object.keys(carried).length > 0 && {carried}),
      ...(byName.length > 0 && {byName}),
      startMs: isTimed ? base.startMs : Math.max(base.startMs, startMsMin),
    };
  },
  needs(resource) {
    const {part, data, programs, passwordFile, carried = {}} = resource;
    // The section becomes two resources: the `instance`, which runs on every node, and the
    // `primary`, whose start promotes it. Only the instance lists the files that the host must
    // have.
    if (part === 'primary') return {};
    const scripts = [`${programs}/pg_ctl`, `${programs}/pg_waldump`];
    const secrets = [passwordFile, resource.poolers?.passwordFile].flatMap((path) => path ?? []);
    const foreignConfigs = Object.values(carried);
    return {scripts, secrets, foreignConfigs, units: unitsOf(data), databases: [resource]};
  },
  checkHost: checkDatabases,
  isPromotable: () => true,
});

function readReplicaFault(
  replicas: readonly string[],
  {nodes, drpnodes = []}: Pick<ReadOptions, 'nodes' | 'drpnodes'>,
): Fault | null {
  const stranger = replicas.find((name) => !nodes.includes(name) || drpnodes.includes(name));
  if (stranger !== undefined) {
    const message = `"read_replicas" lists ${quote(stranger)}, which is not in "nodes"`;
    return {message, hint: 'Add it to "nodes" in [DEFAULT], or remove it here.'};
  }
  if (!replicas.includes(nodes[0]!)) return null;
  const message = `${nodes[0]} cannot be a read replica, because it is the preferred primary`;
  return {message, hint: 'List the read replicas last in "nodes".'};
}

/** Derives the other paths from a data directory of Debian's, PGDG's or RHEL's packages. */
function layoutOf(data: string): Partial<Layout> {
  const [, version, name] = /^\/var\/lib\/postgresql\/(\d+)\/([^/]+)$/.exec(data) ?? [];
  if (version !== undefined) {
    return {
      programs: `/usr/lib/postgresql/${version}/bin`,
      configFile: `/etc/postgresql/${version}/${name}/postgresql.conf`,
      logFile: `/var/log/postgresql/postgresql-${version}-${name}.log`,
    };
  }
  const [, major] = /^\/var\/lib\/pgsql\/(\d+)\/[^/]+$/.exec(data) ?? [];
  if (major !== undefined) return {programs: `/usr/pgsql-${major}/bin`};
  return data === '/var/lib/pgsql/data' ? {programs: '/usr/bin'} : {};
}
