/**
 * Recognizes the cluster manager that ran a database before ha, and the replication slots that
 * Patroni has created for its members.
 */

import {isObject, parseJson} from '../../../../base/common/fields.ts';

/** The file in which Patroni keeps a copy of its dynamic configuration, in the data directory. */
export const patroniFile = 'patroni.dynamic.json';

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
function slotOfMember(member: string): string {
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
