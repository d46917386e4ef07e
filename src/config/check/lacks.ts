/** Refuses resources that need something which the operating system of this host lacks. */

import type {Lack} from '../../base/common/lack.ts';
import type {ConfigFiles} from '../config-files.ts';
import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';
import type {ResourceConfig} from '../types.ts';

/** Returns true if the resource was refused. */
export function refuseLacking(
  resource: ResourceConfig,
  files: ConfigFiles,
  report: Report,
): boolean {
  const {system} = files.facts;
  if (system === undefined || resource.disabled) return false;
  const lacks = system.lacks.filter((lack) => isNeeded(lack, resource));
  for (const {when, reason, hint} of lacks) {
    const {rid, type, place} = resource;
    const what = when === undefined ? `the type ${type}` : `the value of "${when.key}"`;
    const at = when === undefined ? place : placeOfKey(when.key, place, files);
    const message = `${rid}: ${what} can not work on ${system.title}: ${reason}`;
    report('HA_CONF_SYSTEM_LACKS', at, message, hint);
  }
  return lacks.length > 0;
}

function isNeeded({types, when}: Lack, resource: ResourceConfig): boolean {
  if (!types.includes(resource.type)) return false;
  if (when === undefined) return true;
  const value = when.field
    .split('.')
    .reduce<unknown>((owner, name) => (owner as Record<string, unknown> | null)?.[name], resource);
  if (when.values !== undefined) return when.values.includes(String(value));
  return typeof value === 'object' && value !== null
    ? Object.keys(value).length > 0
    : Boolean(value) || value === 0;
}

/** The line of a key in the section that begins at `section`. Else that of the section. */
function placeOfKey(key: string, section: Place, {texts}: ConfigFiles): Place {
  const lines = (texts.get(section.file) ?? '').split('\n').slice(section.line);
  const names = lines.map((line) => /^\s*(\[|[\w.-]+)/.exec(line)?.[1]);
  const index = names.findIndex((name) => name === key || name === '[');
  return names[index] === key ? {file: section.file, line: section.line + index + 1} : section;
}
