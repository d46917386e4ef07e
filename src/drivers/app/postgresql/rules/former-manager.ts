/**
 * Recognizes the cluster manager that ran a database before ha, and the replication slots that
 * Patroni has created for its members.
 */

import {isObject, parseJson} from '../../../../base/common/fields.ts';

export interface ManagerCommand {
  readonly name: string;
  readonly words: readonly string[];
}

const interpreter = String.raw`(?:\S*python[\d.]* (?:-\w+ )*)?`;
const managerPattern = new RegExp(
  String.raw`^${interpreter}(?:\S*/)?(patroni|repmgrd|pg_autoctl(?= run)|stolon-keeper)` +
    String.raw`(?:\.py|/__main__\.py)?(?: (.*))?$`,
);

/** Returns the name and arguments of a cluster manager, or null for any other command line. */
export function managerCommand(commandLine: string): ManagerCommand | null {
  const [, name, rest = ''] = managerPattern.exec(commandLine) ?? [];
  return name === undefined ? null : {name, words: rest.split(/[ =]/).filter(Boolean)};
}

/** The arguments of `systemctl` whose output `managerUnits` reads. */
export const showUnits = [
  'show',
  '--all',
  '--property=Id,MainPID,ExecStart,Environment,EnvironmentFiles',
  '*.service',
] as const;

export interface ManagerUnit {
  readonly name: string;
  /** The unit's main process, or 0 if it does not run. */
  readonly pid: number;
  /** The cluster manager that the unit starts directly, or null. */
  readonly command: ManagerCommand | null;
  /** True if the unit's name or command mentions Patroni, so it may start that through a script. */
  readonly isWrapper: boolean;
  /** The unit's `Environment=` settings, as `NAME=VALUE`. */
  readonly variables: readonly string[];
  readonly environmentFiles: readonly string[];
}

/** Parses the properties of all service units. */
export function managerUnits(shown: string): readonly ManagerUnit[] {
  return shown.split(/\n\n+/).flatMap((block) => {
    const values = (key: string): readonly string[] =>
      block
        .split('\n')
        .flatMap((line) => (line.startsWith(`${key}=`) ? line.slice(key.length + 1) : []));
    const [name = ''] = values('Id');
    if (!/^[\w:@.\\-]+\.service$/.test(name)) return [];
    const [, line = ''] = /argv\[\]=(.*?) ; /.exec(values('ExecStart')[0] ?? '') ?? [];
    // systemd puts an assignment in double quotes if it contains a space or a special character.
    const words =
      values('Environment')
        .join(' ')
        .match(/"(?:\\.|[^"\\])*"|\S+/g) ?? [];
    return {
      name,
      pid: Number(values('MainPID')[0] ?? 0),
      command: managerCommand(line),
      isWrapper: /patroni/i.test(`${name} ${line}`),
      variables: words.map((one) =>
        one.startsWith('"') ? one.slice(1, -1).replaceAll(/\\(.)/g, '$1') : one,
      ),
      environmentFiles: values('EnvironmentFiles').flatMap((one) => /^\/.*(?= \()/.exec(one) ?? []),
    };
  });
}

/**
 * Returns the data directory that a manager's arguments, environment or configuration files name.
 * `texts` has them in descending order of precedence.
 */
export function dataDirectoryIn(texts: readonly string[]): string | null {
  const key = String.raw`\bdata_dir(?:ectory)?|--pgdata|--data-dir|^PATRONI_POSTGRESQL_DATA_DIR`;
  const pattern = new RegExp(String.raw`(?:${key})["']?[ \t]*[:= ][ \t]*["']?(/[^\s"',}]*)`, 'm');
  const found = texts.map((one) => pattern.exec(one.replaceAll(/(?:^|\s)#.*/gm, ''))?.[1]);
  return found.find((one) => one !== undefined) ?? null;
}

/** Returns Patroni's member name from its environment or its configuration file. */
export function memberNameIn(texts: readonly string[]): string | null {
  const found = texts.map((one) => /^(?:PATRONI_NAME=|name: *)["']?([^\s"']+)/m.exec(one)?.[1]);
  return found.find((one) => one !== undefined) ?? null;
}

/** Returns the name that Patroni gives to a member's slot (`slot_name_from_member_name`). */
export function slotOfMember(member: string): string {
  const escaped = (one: string): string =>
    '-.'.includes(one) ? '_' : `u${String(one.codePointAt(0)).padStart(4, '0')}`;
  return member
    .toLowerCase()
    .replaceAll(/[^a-z0-9_]/gu, escaped)
    .slice(0, 63);
}

/**
 * Returns the slots of the given members. A slot that Patroni's dynamic configuration lists in
 * `ignore_slots` belongs to another consumer, even if it is named like a member.
 */
export function memberSlots(members: readonly string[], dynamicJson: string): readonly string[] {
  const dynamic = parseJson(dynamicJson);
  const ignored: unknown = isObject(dynamic) ? dynamic['ignore_slots'] : null;
  const isIgnored = (slot: string): boolean =>
    Array.isArray(ignored) && ignored.some((one) => isObject(one) && one['name'] === slot);
  return [...new Set(members.map(slotOfMember))].filter(
    (slot) => slot !== '' && !slot.startsWith('ha_') && !isIgnored(slot),
  );
}
