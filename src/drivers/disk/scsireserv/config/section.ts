/** `[disk#1pr]`: OpenSVC's section with settings for the reservation of `[disk#1]`. */

import type {Report} from '../../../../config/findings/findings.ts';
import {unquote, type IniDocument, type IniSection} from '../../../../config/read/ini.ts';
import {readBoolean} from '../../../../config/read/value.ts';
import {reservationKeys} from '../type.ts';

/**
 * Returns the section of the disk to which a reservation belongs: `[disk#1]` for `[disk#1pr]`. Null
 * if `section` is not such a reservation.
 */
export function reservationBase(section: IniSection, {sections}: IniDocument): IniSection | null {
  const isOwn = section.entries.some(
    ({key, raw}) =>
      ['name', 'dev', 'devs', 'vg', 'uuid', 'res', 'file'].includes(key) ||
      (key === 'type' && !['disk', 'scsireserv'].includes(unquote(raw).toLowerCase())),
  );
  if (isOwn || !section.name.endsWith('pr')) return null;
  return sections.find(({name}) => `${name}pr` === section.name) ?? null;
}

/**
 * Reports a `scsireserv` key that has no effect because it is in a section such as `[disk#1pr]`.
 * That section holds the SCSI reservation settings for `[disk#1]`, but can not turn the reservation
 * on. As in OpenSVC, `scsireserv` must be in the disk's own section (`base`) or in [DEFAULT].
 */
export function reportMisplaced(
  section: IniSection,
  {base, document}: {readonly base: IniSection; readonly document: IniDocument},
  report: Report,
): void {
  const keyIn = (one?: IniSection) => one?.entries.find(({key}) => key === 'scsireserv');
  const isOff = (raw: string): boolean => raw === '' || readBoolean(unquote(raw)) === false;
  const own = keyIn(section);
  const counts = keyIn(base) ?? keyIn(document.sections.find(({name}) => name === 'DEFAULT'));
  if (own === undefined || isOff(own.raw) || !isOff(counts?.raw ?? '')) return;
  const message =
    `scsireserv has no effect in [${section.name}], ` +
    `so ${base.name} is not protected by a SCSI reservation`;
  report('HA_CONF_UNKNOWN_KEY', own, message, `Move this line to [${base.name}].`);
}

/**
 * Returns the section `[disk#1pr]`, completed with the reservation keys that only `[disk#1]`
 * (`base`) sets. So the order of precedence is `[disk#1pr]`, `[disk#1]`, [DEFAULT].
 */
export function settingsIn(section: IniSection, base: IniSection): IniSection {
  const own = section.entries.filter(({key}) => key !== 'type' && key !== 'scsireserv');
  const more = base.entries.filter(
    ({key}) => Object.hasOwn(reservationKeys, key) && !own.some((entry) => entry.key === key),
  );
  return {...section, entries: [...own, ...more]};
}
