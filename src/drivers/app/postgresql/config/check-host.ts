/**
 * Validates an `[app#N]` section with `type = postgresql` against PostgreSQL's files on this host.
 *
 * This file reads nothing itself. It examines a `DatabaseFact`, which holds what was found on the
 * host for one data directory. `carried` names the managed files (`settings_file`, `hba_file` and
 * `ident_file`) that `ha apply` distributes to every node, and `addresses` has one entry for each
 * node of the service.
 */

import type {ResourceBase} from '../../../../config/declare/base.ts';
import type {Report} from '../../../../config/findings/findings.ts';
import type {
  DatabaseFact,
  DatabaseFault as Fault,
  HostFacts,
} from '../../../../config/host-facts.ts';
import {missingReplicationRules, rulesIn} from './admission.ts';
import {carriedKinds, type Carried} from './carried.ts';
import {changeRemedy, changeText} from './former-start.ts';
import {isOn, listIn, type Entry} from './loading.ts';

type Database = ResourceBase & {
  readonly data: string;
  readonly programs: string;
  readonly configFile: string;
  readonly port: number;
  readonly replicationUser: string;
  readonly addresses: ReadonlyMap<string, string>;
  readonly carried?: Carried;
};

/** Reports the problems with each database's password, settings, rules, data and systemd units. */
export function checkDatabases(all: readonly Database[], facts: HostFacts, report: Report): void {
  // Each section yields two resources, the server (`instance`) and its promotion (`primary`). Skip
  // the second, so that each fault is reported once.
  for (const resource of all.filter(({part}) => part !== 'primary')) {
    const {rid, place, data} = resource;
    const fact = facts.databases?.get(data);
    if (fact === undefined) continue;
    if (fact.password !== null) {
      const {text, isMissing} = fact.password;
      const hint = 'Write the password into this file, as its only line, with mode 0600.';
      report(
        isMissing ? 'HA_CONF_DATABASE' : 'HA_CONF_DATABASE_UNFIT',
        place,
        `${rid}: ${text}`,
        hint,
      );
    }
    const faults = [
      ...settingFaults(resource, fact),
      ...hbaFaults(resource, fact),
      ...dataFaults(resource, fact),
      ...(fact.places ?? []),
      ...carriedFaults(resource, fact),
      ...encodingFaults(resource, fact),
      ...adoptionFaults(fact),
    ];
    // A fatal fault is an error (`HA_CONF_DATABASE_UNFIT`) only if the data exists (it has a
    // `major` version) and ha has not run it yet. For a database that ha has already run, faults
    // are only warnings, because a mistake in its files must not keep the daemon from managing its
    // services.
    const isNew = fact.major !== null && !fact.hasRun;
    for (const {message, hint, isFatal} of faults) {
      const code = isFatal && isNew ? 'HA_CONF_DATABASE_UNFIT' : 'HA_CONF_DATABASE';
      report(code, place, `${rid}: ${message}`, hint);
    }
    for (const unit of unitsOf(data)) {
      // Debian's umbrella unit starts only the clusters whose start.conf asks for that. If the
      // service has managed files, ha sets start.conf to `manual` itself.
      const starts =
        unit !== 'postgresql.service' ||
        !(fact.isManual || (resource.carried && data.startsWith('/var/lib/postgresql/')));
      if (!starts || facts.units?.get(unit)?.file.startsWith('enabled') !== true) continue;
      const message = `${rid}: ${unit} is enabled, so systemd starts PostgreSQL at boot without ha`;
      report('HA_CONF_DATABASE', place, message, `Run "systemctl disable ${unit}".`);
    }
  }
}

/** Returns the systemd units with which the distribution packages start this data directory. */
export function unitsOf(data: string): readonly string[] {
  const [, version, name] = /^\/var\/lib\/postgresql\/(\d+)\/([^/]+)$/.exec(data) ?? [];
  if (version !== undefined) return ['postgresql.service', `postgresql@${version}-${name}.service`];
  const found = /^\/var\/lib\/pgsql\/(?:(\d+)\/)?data$/.exec(data);
  return found === null ? [] : [`postgresql${found[1] ? `-${found[1]}` : ''}.service`];
}

/** Checks the value of one setting, and returns its fault or null. */
type SettingCheck = (value: string, resource: Database) => Fault | null;

const fatal = (message: string, hint: string): Fault => ({message, hint, isFatal: true});

/**
 * Returns a check for a limit on WAL senders or slots. The standbys need one each, and `spare` is
 * the additional number that backups and health checks use.
 */
function requireCapacity(spare: number): SettingCheck {
  return (value, {addresses}) => {
    const needed = addresses.size - 1;
    const hint = 'Remove the line: ha then sets 32.';
    if (Number(value) < needed) return fatal(`is too low for ${addresses.size} nodes`, hint);
    if (needed === 0 || !(Number(value) < needed + spare)) return null;
    return {message: 'leaves too little while a standby is cloned', hint};
  };
}

const requireOn: SettingCheck = (value) =>
  isOn(value) ? null : {message: 'lets a power cut damage the database', hint: 'Remove the line.'};

const requireNoRecoveryTarget: SettingCheck = (value) =>
  value === ''
    ? null
    : {message: 'is left over from a recovery, and ha overrides it', hint: 'Remove the line.'};

/** The check for each PostgreSQL setting. Its message continues the text `name = 'value'`. */
const settingChecks: Readonly<Record<string, SettingCheck>> = {
  port: (value, {port}) =>
    Number(value) === port
      ? null
      : {
          message: `has no effect, because ha starts PostgreSQL on port ${port}`,
          hint: 'Write the same port into that line, and into the key "port" of this section.',
        },
  wal_level: (value) =>
    /^minimal$/i.test(value) ? fatal('allows no standby', 'Remove the line.') : null,
  max_wal_senders: requireCapacity(3),
  max_replication_slots: requireCapacity(1),
  fsync: requireOn,
  unix_socket_directories: (value, {carried}) =>
    carried && value === '' ? fatal("locks out ha's health check", 'Remove the line.') : null,
  synchronous_commit: (value, {addresses}) =>
    addresses.size === 1 || isOn(value) || /^remote_apply$/i.test(value)
      ? null
      : {
          message: 'lets commits complete without a standby, so no standby can take over',
          hint: 'Write "on".',
        },
  listen_addresses: (value, {addresses}) =>
    addresses.size > 1 && listIn(value).every((one) => /^(?:localhost|127\.0\.0\.1|::1)$/.test(one))
      ? fatal('keeps the other nodes out', "Write '*'.")
      : null,
  ...Object.fromEntries(
    ['', '_time', '_xid', '_lsn', '_name'].map((end) => [
      `recovery_target${end}`,
      requireNoRecoveryTarget,
    ]),
  ),
};

/** Checks the lines of the settings files. If a setting is repeated, only its last line counts. */
function faultsInEntries(resource: Database, entries: readonly Entry[]): readonly Fault[] {
  const last = new Map(entries.map((entry) => [entry.name, entry]));
  return [...last.values()].flatMap(({file, line, name, value}) => {
    const fault = Object.hasOwn(settingChecks, name) ? settingChecks[name]!(value, resource) : null;
    if (fault === null) return [];
    return [{...fault, message: `${file}:${line}: ${name} = '${value}' ${fault.message}`}];
  });
}

/** Returns an error text for each line with which the service cannot work. */
export function unfitSettings(resource: Database, entries: readonly Entry[]): readonly string[] {
  return faultsInEntries(resource, entries).flatMap(({message, hint, isFatal}) =>
    isFatal ? `${message}. ${hint}` : [],
  );
}

/** Reports the managed files that the section names, but that cannot be read. */
function carriedFaults({carried = {}}: Database, fact: DatabaseFact): readonly Fault[] {
  return carriedKinds
    .filter((kind) => carried[kind] !== undefined && fact.carried?.[kind] === undefined)
    .map((kind) => ({
      message: `${carried[kind]} cannot be read`,
      hint: `Write that file, or remove the key ${kind}_file.`,
    }));
}

/** Reports each line of a managed file that had a byte that is not UTF-8 outside its comment. */
function encodingFaults({carried = {}}: Database, fact: DatabaseFact): readonly Fault[] {
  const withoutComment = (line: string): string => line.replaceAll(/('[^']*'|"[^"]*")|#.*/g, '$1');
  return carriedKinds.flatMap((kind) =>
    (fact.carried?.[kind] ?? '').split('\n').flatMap((line, index) => {
      if (!withoutComment(line).includes('\uFFFD')) return [];
      return fatal(
        `${carried[kind]}:${index + 1} has a byte that is not UTF-8 outside a comment`,
        'Convert the file, for example with "iconv -f latin1 -t utf8".',
      );
    }),
  );
}

/**
 * Reports the settings that the adoption would change. These faults are not fatal, because the
 * daemon must be able to watch the server. The driver refuses the start.
 */
function adoptionFaults({changes = []}: DatabaseFact): readonly Fault[] {
  return changes.map((change) =>
    change.isAccepted
      ? {
          message: `the adoption will change ${changeText(change)}`,
          hint: 'To keep the current value, remove the line from settings_file.',
        }
      : {
          message: `ha will not start PostgreSQL, because that would change ${changeText(change)}`,
          hint: changeRemedy(change),
        },
  );
}

/** Reports bad settings, and the error with which PostgreSQL refuses the files (`loading`). */
function settingFaults(resource: Database, {entries, loading}: DatabaseFact): readonly Fault[] {
  const hint = 'Correct that, or PostgreSQL will not start and will ignore every reload.';
  return [
    ...faultsInEntries(resource, entries),
    ...(loading === null ? [] : [{message: loading, hint}]),
  ];
}

/**
 * Reports the replication rules that pg_hba.conf (`admission`) lacks. A managed `hba_file` is not
 * checked here.
 */
function hbaFaults(resource: Database, {admission}: DatabaseFact): readonly Fault[] {
  if (resource.carried?.hba !== undefined) return [];
  const rules = admission && rulesIn(admission.file, admission.text);
  if (rules === null || resource.addresses.size === 1) return [];
  return missingReplicationRules(rules, resource.replicationUser, []).map((line) => ({
    message: `${admission!.file} does not admit the other nodes`,
    hint: `Add "${line}", with the network of the nodes.`,
  }));
}

/**
 * Reports misplaced or missing tablespaces, and data of another major version than the programs.
 */
function dataFaults({data, programs}: Database, fact: DatabaseFact): readonly Fault[] {
  const faults = fact.tablespaces.flatMap(({link, target, exists}) => {
    if (`${target}/`.startsWith(`${data}/`)) {
      const why = 'is inside the data directory, so no standby can be cloned';
      const hint = `Stop PostgreSQL, move that directory out of it, and correct the link ${link}.`;
      return [fatal(`the tablespace ${target} ${why}`, hint)];
    }
    const message = `the tablespace ${target} is missing`;
    return exists ? [] : [{message, hint: `Mount it, or correct the link ${link}.`}];
  });
  const {major, programsMajor} = fact;
  if (major === null || programsMajor === null || major === programsMajor) return faults;
  const message = `${data} belongs to PostgreSQL ${major}, but ${programs} has ${programsMajor}`;
  return [...faults, fatal(message, 'Correct "data" or "programs".')];
}
