/**
 * What a server offers to its clients, apart from the data. Each node asks its own server, and the
 * primary leaves its answer in a file for the standbys. So the role of the copies needs no further
 * right, and no secret leaves a node.
 */

import {
  linesForCopies,
  unmatchedRule,
  wordsIn,
  type Insiders,
  type Rule,
} from '../config/admission.ts';
import {isOn, listIn, valueIn, type Settings} from '../config/loading.ts';
import {often} from './look.ts';

export interface Offer {
  readonly rules: readonly Rule[];
  /** The lines of pg_ident.conf that these rules use. */
  readonly maps: readonly string[];
  readonly settings: Readonly<Record<string, string>>;
  /** The names of the settings that applications have made up. */
  readonly custom: readonly string[];
  /** The files in its folders of libraries. */
  readonly libraries: readonly string[];
  /** The version of each library that sorts text: `c` for the C library, and `i` for ICU. */
  readonly sorting: Readonly<Record<string, string | null>>;
  /** The addresses of the service for which its certificate is valid. Null if it has none valid. */
  readonly certified: readonly string[] | null;
  /** The addresses of its node. */
  readonly addresses: readonly string[];
}

/** Neither a backup nor a rewind copies this folder. */
export const offerFile = 'pg_stat_tmp/ha-offer';
/** It changes with the form of `Offer`, and with each start of the server. */
const stamp = `'1 ' || extract(epoch from pg_postmaster_start_time())`;

export function publishCommand(data: string, base64: string): string {
  return `copy (select ${stamp} || ' ${base64}') to '${data}/${offerFile}'`;
}

const textOf = (path: string): string =>
  `encode(pg_read_binary_file(${path}, 0, 2000000, true), 'escape')`;

export interface Published {
  /** Null if the primary has left none, as with release 0.3. */
  readonly base64: string | null;
  /** Grows with the rows that were added to each database. */
  readonly inserts: Readonly<Record<string, number>>;
}

export const publishedCommand = `${often}select jsonb_build_object(
  'base64', case when starts_with(found, ${stamp} || ' ') then split_part(found, ' ', 3) end,
  'inserts', (select jsonb_object_agg(datid, tup_inserted) from pg_stat_database))
  from ${textOf(`'${offerFile}'`)} found`;

export interface Facts extends Pick<Offer, 'sorting'> {
  /** A line that does not load has no type. */
  readonly rules: readonly (Rule | (Pick<Rule, 'file' | 'line'> & {readonly type: null}))[];
  readonly ident: string | null;
  readonly certificate: string | null;
  readonly libraryFolder: string;
  /** `stamp` changes a few minutes after a function was made there. */
  readonly databases: readonly {oid: string; name: string; stamp: string | null}[];
}

const sortsByLocale = (name: string): string => `${name} !~ '^(C|POSIX)([.]|$)'`;

/** An error of a rule, and its other options, may have a password in them. */
export const factsCommand = `select jsonb_build_object(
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

/** What one database needs of its host. */
export interface Needs {
  readonly libraries: readonly string[];
  readonly sorting: readonly string[];
}

export interface Database {
  readonly name: string;
  /** If it changes, the database is asked again. */
  readonly stamp: string;
  /** The same, but only for a check that is wary. */
  readonly inserts: number;
}

export interface Needing extends Database {
  /** A text says why it does not open. */
  readonly needs: Needs | string;
  readonly atMs: number;
}

export const needsCommand = `select jsonb_build_object(
  'libraries', array(select distinct probin from pg_proc where oid >= 16384 and probin <> ''),
  'sorting', array(select coalesce(to_jsonb(one) ->> 'datlocprovider', 'c') from pg_database one
      where datname = current_database()
        and (${sortsByLocale('datcollate')} or to_jsonb(one) ->> 'datlocprovider' = 'i')
    union select collprovider::text from pg_collation
      where oid in (select unnest(indcollation::oid[]) from pg_index)
        and (collprovider = 'i' or collprovider = 'c' and ${sortsByLocale('collcollate')})))`;

type Serves = (own: string, primary: string) => boolean;

const plain = (value: string): string => value.toLowerCase().replaceAll(/^etc\/|[\s"]/g, '');
const isSame: Serves = (own, primary) => plain(own) === plain(primary);
const archives = (mode: string): boolean => isOn(mode) || plain(mode) === 'always';
const hasAll: Serves = (own, primary) => listIn(primary).every((one) => listIn(own).includes(one));

/** Clients fail, or get other results, if these differ. Memory and timeouts may follow the node. */
const compared: Readonly<Record<string, Serves>> = {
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

export const comparedNames = Object.keys(compared);

export function offeredBy(
  settings: Settings,
  facts: Facts,
): Pick<Offer, 'rules' | 'maps' | 'settings' | 'custom' | 'sorting'> {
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

export interface Pair {
  readonly own: Offer;
  readonly primary: Offer;
  readonly leader: string;
}

/** Null if the standby would let in the clients of the primary, and the primary as its standby. */
export function admissionFault({own, primary, leader}: Pair, insiders: Insiders): string | null {
  const rule = unmatchedRule(primary.rules, own.rules, insiders);
  if (rule !== undefined) {
    const theirs = `${rule.file}:${rule.line} on ${leader}`;
    return `its pg_hba.conf differs for the clients of ${theirs}: make the files agree, and reload`;
  }
  const map = primary.maps.find((line) => !own.maps.includes(line));
  if (map === undefined) return null;
  return `its pg_ident.conf lacks the line "${map}" of ${leader}: add it, and reload`;
}

export function followerFault({own, primary, leader}: Pair, role: string): string | null {
  const lines = linesForCopies(own.rules, role, primary.addresses);
  if (lines.length === 0) return null;
  return `${leader} could not follow it: add "${lines.join('" and "')}" to its pg_hba.conf`;
}

export function settingsFault({own, primary, leader}: Pair, hasName: (name: string) => boolean) {
  for (const [name, serves] of Object.entries(compared)) {
    const [here, there] = [own.settings[name], primary.settings[name]];
    if (here === undefined || there === undefined || serves(here, there)) continue;
    return `it has ${name} = '${here}', but ${leader} has '${there}': set the same on both`;
  }
  const custom = primary.custom.find((name) => !hasName(name));
  if (custom !== undefined)
    return `it lacks the setting ${custom} of ${leader}: add it, and reload`;
  if (primary.certified === null) return null;
  const remedy = 'replace its ssl_cert_file, and reload';
  if (own.certified === null) return `its certificate is not valid now: ${remedy}`;
  const name = primary.certified.find((one) => own.certified?.includes(one) !== true);
  return name === undefined ? null : `its certificate is not valid for ${name}: ${remedy}`;
}

/** An index that was sorted by another version of the library may miss rows. */
export function sortingFault({own, primary, leader}: Pair, {sorting}: Needs): string | null {
  for (const provider of sorting) {
    const [here, there] = [own.sorting[provider] ?? null, primary.sorting[provider] ?? null];
    if (here === null || there === null || here === there) continue;
    return (
      `is sorted by version ${there} of ${provider === 'i' ? 'ICU' : 'the C library'} on ` +
      `${leader}, but by ${here} there: install the same, or move by --force and reindex`
    );
  }
  return null;
}
