/**
 * Compares the client environment of a standby with that of the primary. That is everything on
 * which clients depend but which PostgreSQL does not replicate: authentication rules, settings,
 * libraries, collations and certificates. For example, a standby whose pg_hba.conf lacks one of the
 * primary's rules would reject some clients after a failover.
 *
 * This file has the queries and the comparisons. Each node queries only its own server, and the
 * primary publishes its result in a file that the standbys read. That way the replication role
 * needs no additional privileges, and no secret leaves a node.
 */

import {
  missingReplicationRules,
  unmatchedRule,
  wordsIn,
  type Insiders,
  type Rule,
} from '../config/admission.ts';
import {isOn, listIn, valueIn, type Settings} from '../config/loading.ts';
import {preparedPrefix} from './status.ts';

/** One server's client environment, in the form in which it is published and compared. */
export interface ClientEnvironment {
  /** The rules of pg_hba.conf. */
  readonly rules: readonly Rule[];
  /** The lines of pg_ident.conf to which these rules refer. */
  readonly maps: readonly string[];
  readonly settings: Readonly<Record<string, string>>;
  /** The names of the custom settings that applications have defined. */
  readonly custom: readonly string[];
  /** The names of the files in the server's library directories. */
  readonly libraries: readonly string[];
  /** The version of each collation provider, with the key `c` for the C library and `i` for ICU. */
  readonly sorting: Readonly<Record<string, string | null>>;
  /**
   * The service addresses for which the server's certificate is valid, or null if it has no valid
   * certificate.
   */
  readonly certified: readonly string[] | null;
  /** The addresses of the server's node. */
  readonly addresses: readonly string[];
}

/**
 * The file in which the primary publishes its client environment. Backups and pg_rewind skip this
 * directory.
 */
export const publicationFile = 'pg_stat_tmp/ha-offer';
/**
 * SQL for the start of that file: the format version and the server's start time. A file with any
 * other header is left over from an earlier run, and is ignored.
 */
const fileHeader = `'1 ' || extract(epoch from pg_postmaster_start_time())`;

/** Returns SQL with which the primary writes its encoded client environment to that file. */
export function publishCommand(data: string, base64: string): string {
  return `copy (select ${fileHeader} || ' ${base64}') to '${data}/${publicationFile}'`;
}

/** Returns SQL for the first 2 MB of a file, which yields null if the file does not exist. */
const textOf = (path: string): string =>
  `encode(pg_read_binary_file(${path}, 0, 2000000, true), 'escape')`;

/** The result of `publicationQuery`. */
export interface PublicationQueryResult {
  /** The primary's encoded `ClientEnvironment`, or null if it has not published one yet. */
  readonly base64: string | null;
  /** The number of rows that have been inserted into each database, by its OID. */
  readonly inserts: Readonly<Record<string, number>>;
}

/** The query with which a standby reads the published file from the primary. */
export const publicationQuery = `${preparedPrefix}select jsonb_build_object(
  'base64', case when starts_with(found, ${fileHeader} || ' ') then split_part(found, ' ', 3) end,
  'inserts', (select jsonb_object_agg(datid, tup_inserted) from pg_stat_database))
  from ${textOf(`'${publicationFile}'`)} found`;

/** The raw result of `environmentQuery`, from which the local `ClientEnvironment` is built. */
export interface EnvironmentQueryResult extends Pick<ClientEnvironment, 'sorting'> {
  /** The rules of pg_hba.conf. A line that does not load has no type. */
  readonly rules: readonly (Rule | (Pick<Rule, 'file' | 'line'> & {readonly type: null}))[];
  /** The contents of pg_ident.conf. */
  readonly ident: string | null;
  /** The server's certificate in PEM format, or null if it has none. */
  readonly certificate: string | null;
  readonly libraryFolder: string;
  /**
   * The databases. `stamp` is the modification time of the database's `pg_proc` file, which
   * changes within a few minutes after a function is created.
   */
  readonly databases: readonly {oid: string; name: string; stamp: string | null}[];
}

/** Returns SQL that is true if the locale in the column `name` is neither C nor POSIX. */
const sortsByLocale = (name: string): string => `${name} !~ '^(C|POSIX)([.]|$)'`;

/**
 * Queries the local server for its client environment. It omits a rule's error text and most of its
 * options, because they may contain a password.
 */
export const environmentQuery = `select jsonb_build_object(
  'rules', array(select jsonb_build_object('line', line_number, 'type', type,
    'file', coalesce(to_jsonb(rule) ->> 'file_name', current_setting('hba_file')),
    'databases', database, 'users', user_name, 'address', address, 'mask', netmask,
    'method', array_to_string(auth_method || array(select one from unnest(options) one where one ~
      '^(map|clientcert|clientname|krb_realm|pamservice|ldap(basedn|prefix|suffix|search.*))='),
      ' '))
    from pg_hba_file_rules rule),
  'ident', ${textOf(`current_setting('ident_file')`)},
  'certificate', case when current_setting('ssl')::boolean then
    substring(${textOf(`current_setting('ssl_cert_file')`)}
      from '-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----') end,
  'libraryFolder', (select setting from pg_config where name = 'PKGLIBDIR'),
  'sorting', (select coalesce(jsonb_object_agg(provider, pg_collation_actual_version(one)), '{}')
    from (select collprovider::text provider, min(oid) one from pg_collation
      where collname = 'und-x-icu' or collprovider = 'c' and ${sortsByLocale('collcollate')}
      group by 1) providers),
  'databases', array(select jsonb_build_object('oid', oid, 'name', datname,
    'stamp', (pg_stat_file('base/' || oid || '/' || 'pg_proc'::regclass::oid, true)).modification)
    from pg_database where datallowconn and not datistemplate))`;

/** What one database needs from its host: libraries, collation providers and unreplicated files. */
export interface Needs {
  readonly libraries: readonly string[];
  readonly sorting: readonly string[];
  /** The unlogged tables, each with the path of its file in the data directory. */
  readonly unlogged: readonly {readonly name: string; readonly path: string}[];
}

/** A database, with the values that show whether its cached `Needs` may be out of date. */
export interface Database {
  readonly name: string;
  /** The database is queried again whenever this value changes. */
  readonly changeKey: string;
  /**
   * The number of inserted rows. A change causes a new query only if this host lacks a library that
   * the primary has.
   */
  readonly inserts: number;
}

/** A database with its cached `Needs`, which were queried at `atMs`. */
export interface DatabaseWithNeeds extends Database {
  /** The database's needs, or the error text if it cannot be opened. */
  readonly needs: Needs | string;
  readonly atMs: number;
}

/**
 * Queries the `Needs` of the database to which the session is connected. OIDs from 16384 upwards
 * belong to objects that were created after initdb.
 */
export const needsCommand = `select jsonb_build_object(
  'unlogged', array(select jsonb_build_object('name', oid::regclass::text,
      'path', pg_relation_filepath(oid))
    from pg_class where relpersistence = 'u' and relkind = 'r' order by oid limit 10000),
  'libraries', array(select distinct probin from pg_proc where oid >= 16384 and probin <> ''),
  'sorting', array(select coalesce(to_jsonb(one) ->> 'datlocprovider', 'c') from pg_database one
      where datname = current_database()
        and (${sortsByLocale('datcollate')} or to_jsonb(one) ->> 'datlocprovider' = 'i')
    union select collprovider::text from pg_collation
      where oid in (select unnest(indcollation::oid[]) from pg_index)
        and (collprovider = 'i' or collprovider = 'c' and ${sortsByLocale('collcollate')})))`;

/** Returns true if a standby with the value `own` can serve clients that rely on `primary`. */
type IsCompatible = (own: string, primary: string) => boolean;

/** Normalizes a setting's value, so that `Etc/UTC` equals `utc`, for example. */
const plain = (value: string): string => value.toLowerCase().replaceAll(/^etc\/|[\s"]/g, '');
const isSame: IsCompatible = (own, primary) => plain(own) === plain(primary);
const archives = (mode: string): boolean => isOn(mode) || plain(mode) === 'always';
const hasAll: IsCompatible = (own, primary) =>
  listIn(primary).every((one) => listIn(own).includes(one));

/**
 * The settings whose difference would make clients fail or get different results. Memory sizes and
 * timeouts are not compared, because they may legitimately differ between nodes.
 */
const comparedSettings: Readonly<Record<string, IsCompatible>> = {
  ssl: (own, primary) => isOn(own) || !isOn(primary),
  wal_level: (own, primary) => plain(own) === 'logical' || plain(primary) !== 'logical',
  archive_mode: (own, primary) => archives(own) || !archives(primary),
  shared_preload_libraries: hasAll,
  session_preload_libraries: hasAll,
  synchronous_commit: isSame,
  search_path: isSame,
  timezone: isSame,
  datestyle: isSame,
  intervalstyle: isSame,
  bytea_output: isSame,
  standard_conforming_strings: isSame,
  default_text_search_config: isSame,
  default_transaction_isolation: isSame,
  default_transaction_read_only: isSame,
};

/** The names of those settings. */
export const comparedNames = Object.keys(comparedSettings);

/**
 * Builds the part of a `ClientEnvironment` that comes from the server's settings and from the query
 * result. The caller adds the libraries, the certificate's names and the addresses.
 */
export function clientEnvironmentFrom(
  settings: Settings,
  facts: EnvironmentQueryResult,
): Pick<ClientEnvironment, 'rules' | 'maps' | 'settings' | 'custom' | 'sorting'> {
  const rules = facts.rules.filter((rule) => rule.type !== null);
  const used = new Set(rules.flatMap(({method}) => /\bmap=(\S+)/.exec(method)?.[1] ?? []));
  const maps = wordsIn(facts.ident ?? '').filter(([map]) => used.has(map!));
  const names = settings.rows.map(({name}) => name);
  return {
    rules,
    maps: maps.map((words) => words.join(' ')),
    settings: Object.fromEntries(comparedNames.map((name) => [name, valueIn(settings, name)])),
    custom: names.filter((name) => name.includes('.') && settings.inForce[name] === undefined),
    sorting: facts.sorting,
  };
}

/** The client environments of the local standby and the primary, with the primary's node name. */
export interface EnvironmentPair {
  readonly own: ClientEnvironment;
  readonly primary: ClientEnvironment;
  readonly primaryNode: string;
}

/**
 * Returns an error text if the standby would authenticate the primary's clients differently, or
 * null. `insiders` identifies the connections between the cluster's own nodes.
 */
export function clientAuthFault(
  {own, primary, primaryNode}: EnvironmentPair,
  insiders: Insiders,
): string | null {
  const rule = unmatchedRule(primary.rules, own.rules, insiders);
  if (rule !== undefined) {
    const theirs = `${rule.file}:${rule.line} on ${primaryNode}`;
    return `its pg_hba.conf differs for the clients of ${theirs}: make the files agree, and reload`;
  }
  const map = primary.maps.find((line) => !own.maps.includes(line));
  if (map === undefined) return null;
  return `its pg_ident.conf lacks the line "${map}" of ${primaryNode}: add it, and reload`;
}

/** Returns an error text if the current primary could not connect here as a standby, or null. */
export function replicationAuthFault(
  {own, primary, primaryNode}: EnvironmentPair,
  role: string,
): string | null {
  const lines = missingReplicationRules(own.rules, role, primary.addresses);
  if (lines.length === 0) return null;
  return `${primaryNode} could not follow it: add "${lines.join('" and "')}" to its pg_hba.conf`;
}

/**
 * Returns an error text if the standby's settings or certificate fall short of the primary's, or
 * null. `hasName` tells whether the standby's configuration files define a setting.
 */
export function settingsFault(
  {own, primary, primaryNode}: EnvironmentPair,
  hasName: (name: string) => boolean,
) {
  for (const [name, serves] of Object.entries(comparedSettings)) {
    const [here, there] = [own.settings[name], primary.settings[name]];
    if (here === undefined || there === undefined || serves(here, there)) continue;
    return `it has ${name} = '${here}', but ${primaryNode} has '${there}': set the same on both`;
  }
  const custom = primary.custom.find((name) => !hasName(name));
  if (custom !== undefined)
    return `it lacks the setting ${custom} of ${primaryNode}: add it, and reload`;
  if (primary.certified === null) return null;
  const remedy = 'replace its ssl_cert_file, and reload';
  if (own.certified === null) return `its certificate is not valid now: ${remedy}`;
  const name = primary.certified.find((one) => own.certified?.includes(one) !== true);
  return name === undefined ? null : `its certificate is not valid for ${name}: ${remedy}`;
}

/**
 * Returns an error text if a collation provider has different versions on the two nodes. An index
 * that was built with another version can miss rows.
 */
export function collationFault(
  {own, primary, primaryNode}: EnvironmentPair,
  {sorting}: Needs,
): string | null {
  for (const provider of sorting) {
    const [here, there] = [own.sorting[provider] ?? null, primary.sorting[provider] ?? null];
    if (here === null || there === null || here === there) continue;
    return (
      `is sorted by version ${there} of ${provider === 'i' ? 'ICU' : 'the C library'} on ` +
      `${primaryNode}, but by ${here} there: install the same version, or switch over with ` +
      '--force and reindex'
    );
  }
  return null;
}
