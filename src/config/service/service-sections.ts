/**
 * Classifies the sections of a service file: resources, subsets and others.
 *
 * A resource of an unsupported type is an error, and is not just skipped. It is safer not to start
 * a service at all than to start it without, say, its file system.
 */

import {filesRid} from '../../base/common/sync-verbs.ts';
import {lacksContainer} from './container-mode.ts';
import {acceptSection, checkAcceptSection} from './accept.ts';
import {quote, type Report} from '../findings/findings.ts';
import {unquote, type IniDocument, type IniSection} from '../read/ini.ts';
import {instead} from '../language/generations.ts';
import {didYouMean, nearest} from '../read/nearest.ts';
import {appKind, checkOnlyKind} from '../../drivers/app/forking/type.ts';
import type {ResourceKind, SectionMatch} from '../declare/kind.ts';
import {scsiReservationKind} from '../../drivers/disk/scsireserv/type.ts';
import {kindList, resourceTypes} from '../../drivers/types.ts';
import {
  reportMisplaced,
  reservationBase,
  settingsIn,
} from '../../drivers/disk/scsireserv/config/section.ts';
import {withVolumeMount} from '../../drivers/disk/drbd/config/volume-section.ts';

/** A section of a supported type. */
export interface KnownSection {
  readonly section: IniSection;
  readonly kind: ResourceKind;
}

export interface SortedSections {
  readonly file: string;
  readonly resources: readonly KnownSection[];
  /** `[subset#FAMILY:NAME]`. */
  readonly subsets: readonly IniSection[];
  /** `[track#N]`. */
  readonly tracks: readonly IniSection[];
  /**
   * The section `[sync#i0]`, which says how the service's own files are copied. Null if there is
   * none.
   */
  readonly filesCopy: IniSection | null;
  /**
   * True if the service has a section for disks, file systems or replication. The default class of
   * the service is then `data`.
   */
  readonly hasData: boolean;
  /** True if a sync section was ignored because it copies nothing. */
  readonly hasIdleCopy: boolean;
  /**
   * The number of sections in `refused`, plus 1 if `mode` asks for a container or virtual machine
   * that the file does not define.
   */
  readonly unsupported: number;
  /** Names of the sections whose family or type is not supported. */
  readonly refused: readonly string[];
}

/**
 * OpenSVC's section families (the name before `#`) for disks, file systems and replication. This
 * version supports only some of their types.
 */
const dataFamilies = [
  'disk',
  'drbd',
  'fs',
  'loop',
  'lv',
  'md',
  'pool',
  'raw',
  'sync',
  'vdisk',
  'vg',
  'vmdg',
  'volume',
  'vxdg',
  'vxvol',
  'zpool',
  'zvol',
];
const otherFamilies = ['container', 'expose', 'ip', 'share', 'stonith', 'task'];
/** Sections that define no resource. They have values for references, labels or other data. */
const plainSections = ['env', 'labels', 'data'];

export function sortSections(document: IniDocument, report: Report): SortedSections {
  const resources: KnownSection[] = [];
  const subsets: IniSection[] = [];
  const tracks: IniSection[] = [];
  let hasData = false;
  let hasIdleCopy = false;
  let filesCopy: IniSection | null = null;
  const refused: string[] = [];
  for (const section of document.sections.flatMap(withVolumeMount)) {
    const family = familyOf(section);
    if (section.name === 'DEFAULT' || section.name === 'env') continue;
    if (section.name === acceptSection) {
      checkAcceptSection(section, report);
      continue;
    }
    const base = reservationBase(section, document);
    if (base !== null) {
      reportMisplaced(section, {base, document}, report);
      resources.push({section: settingsIn(section, base), kind: scsiReservationKind});
      continue;
    }
    const named = kindOfSection(section, family);
    const kind = named === appKind && onlyChecks(section, document) ? checkOnlyKind : named;
    if (family === 'subset') subsets.push(section);
    else if (family === 'track') {
      if (isResourceName(section, family, report)) tracks.push(section);
    } else if (section.name.toLowerCase() === filesRid) filesCopy = section;
    else if (kind !== null) {
      const isRsync = kind === resourceTypes['task.rsync'];
      if (isRsync && copiesNothing(section, document, report)) hasIdleCopy = true;
      else if (isResourceName(section, family, report)) resources.push({section, kind});
      const {holdsData} = kind;
      hasData ||= typeof holdsData === 'boolean' ? holdsData : holdsData(section);
    } else if (isImageCopy(section, family)) {
      const message = `[${section.name}] is ignored: this version does not copy container images`;
      const hint = 'Make sure that each node can pull the images.';
      report('HA_CONF_NOT_USED', section, message, hint);
    } else if (family === 'hb' || plainSections.includes(section.name)) {
      report('HA_CONF_NOT_USED', section, `[${section.name}] is not used by this version`);
    } else {
      if (refuse(section, family, report)) refused.push(section.name);
      hasData ||= dataFamilies.includes(family);
    }
  }
  const unsupported = refused.length + (lacksContainer(document, report) ? 1 : 0);
  const {file} = document;
  return {file, resources, subsets, tracks, filesCopy, hasData, hasIdleCopy, unsupported, refused};
}

/**
 * True for `[sync#N]` with `type = docker`, which in OpenSVC copies container images to other
 * nodes. ha ignores such a section. The service still works if each node pulls the images itself.
 */
function isImageCopy({entries}: IniSection, family: string): boolean {
  const type = entries.find(({key}) => key === 'type');
  return family === 'sync' && unquote(type?.raw ?? '').toLowerCase() === 'docker';
}

function familyOf(section: IniSection): string {
  return section.name.split('#')[0]!.toLowerCase();
}

/** Finds the type of resource from the section's family (the name before `#`) and its `type`. */
function kindOfSection(section: IniSection, family: string): ResourceKind | null {
  const entry = section.entries.find(({key, scope}) => key === 'type' && scope === null);
  const type = unquote(entry?.raw ?? '').toLowerCase();
  const has = (wanted: (types: SectionMatch['types']) => boolean): ResourceKind | undefined =>
    kindList.find(({sections}) =>
      sections.some(({section: name, types}) => name === family && wanted(types)),
    );
  const named = has((types) => types !== 'any' && types.includes(type));
  return named ?? has((types) => types === 'any') ?? null;
}

/**
 * Returns true if the section has a valid name for a resource, such as `[app#1]`. `[app]` is valid
 * without a number, because OpenSVC uses this name for the resource that runs all launchers.
 */
function isResourceName(section: IniSection, family: string, report: Report): boolean {
  const [, number] = section.name.split(/#(.*)/s);
  const isNumbered = /^[a-z]+#[A-Za-z0-9._-]{1,32}$/.test(section.name);
  if (isNumbered || (family === 'app' && number === undefined)) return true;
  const message = `expected [${family}#N], found ${quote(`[${section.name}]`)}`;
  report('HA_CONF_BAD_NAME', section, message, `Write [${family}#1].`);
  return false;
}

/**
 * Reports a section that is not supported. Returns true if the section is probably a resource: its
 * family is known, or its name contains `#`.
 */
function refuse(section: IniSection, family: string, report: Report): boolean {
  const ours = [...new Set(kindList.flatMap((kind) => kind.sections.map((one) => one.section)))];
  const known = [...dataFamilies, ...otherFamilies];
  if (ours.includes(family)) {
    const type = unquote(section.entries.find(({key}) => key === 'type')?.raw ?? '').toLowerCase();
    const hint = instead[family]?.[type];
    report('HA_CONF_RESOURCE_UNSUPPORTED', section, typeMessage(section, family), hint);
    return true;
  }
  if (known.includes(family)) {
    const names = ours.map((one) => `[${one}#N]`).join(' ');
    const message = `[${section.name}] is not supported; the supported resources are ${names}`;
    report('HA_CONF_RESOURCE_UNSUPPORTED', section, message);
    return true;
  }
  const [, word = '', id] = /^([a-z]+?)[\s_:.-]*(\d+)$/i.exec(section.name) ?? [];
  if (['app', ...ours].includes(word.toLowerCase())) {
    const message = `[${section.name}] lacks the "#", so the service would run without it`;
    report('HA_CONF_IGNORED_LINE', section, message, `Write [${word.toLowerCase()}#${id}].`);
    return false;
  }
  const number = /\d+$/.exec(section.name)?.[0] ?? '1';
  const names = section.name.includes('#')
    ? [...new Set(['app', ...ours, ...known, 'track'])]
    : // A resource section may have lost its `#`, as in `[app1]`.
      [
        'DEFAULT',
        acceptSection,
        ...plainSections,
        ...['app', ...ours].map((one) => `${one}#${number}`),
      ];
  const hint = didYouMean(section.name.split('#')[0]!, names, 'Write [DEFAULT] or [app#N].');
  const message = `unknown section ${quote(`[${section.name}]`)}`;
  if (!section.name.includes('#')) {
    report('HA_CONF_UNKNOWN_SECTION', section, message, hint);
    return false;
  }
  report('HA_CONF_RESOURCE_UNSUPPORTED', section, message, hint);
  return true;
}

/** The message for a supported family with an unsupported `type`. */
function typeMessage(section: IniSection, family: string): string {
  const words = kindList
    .flatMap((kind) => kind.sections)
    .filter((match) => match.section === family)
    .flatMap((match) => match.types)
    .filter((type) => type !== '');
  const entry = section.entries.find(({key}) => key === 'type');
  const found = entry === undefined ? 'missing' : quote(unquote(entry.raw));
  return `"type" in [${section.name}] must be one of ${words.join(' ')}, but is ${found}`;
}

/** Returns the keys that are set in the section or in [DEFAULT], including per-node keys. */
function keysFor(section: IniSection, {sections}: IniDocument): readonly string[] {
  const defaults = sections.find(({name}) => name === 'DEFAULT')?.entries ?? [];
  return [...section.entries, ...defaults].map(({key}) => key);
}

/** True if no key in `wanted` is set, and no key in the section looks like a misspelling of one. */
function lacks(wanted: readonly string[], section: IniSection, document: IniDocument): boolean {
  return (
    !keysFor(section, document).some((key) => wanted.includes(key)) &&
    section.entries.every(({key}) => nearest(key, wanted) === null)
  );
}

/** True for an `[app#N]` with `check`, but without `start` and `stop`. OpenSVC accepts it. */
function onlyChecks(section: IniSection, document: IniDocument): boolean {
  const hasCheck = section.entries.some(({key}) => key === 'check');
  return hasCheck && lacks(['start', 'stop'], section, document);
}

/**
 * Reports an rsync section that has no `target`, and returns true for it. As in OpenSVC 3, such a
 * section copies nothing. In a file of OpenSVC 1.x (`NAME.env`) a missing `target` is an error,
 * which the reader of the section reports. If no key suggests rsync, the error is the missing type.
 */
function copiesNothing(section: IniSection, document: IniDocument, report: Report): boolean {
  const keys = section.entries.map(({key}) => key);
  const isOld = document.file.endsWith('.env');
  const isClone = keys.includes('symid') || keys.includes('pairs');
  if (!keys.includes('type') && lacks(['src', 'dst', 'target'], section, document)) {
    const end = isOld ? '' : ', so it is ignored';
    const message = `[${section.name}] has no key "type" and nothing for rsync${end}`;
    const hint = isClone
      ? 'Write type = symclone, without ";" or "#" before it.'
      : 'Remove the ";" or "#" before "type", or write the key.';
    report(isOld ? 'HA_CONF_MISSING_KEY' : 'HA_CONF_IDLE_SECTION', section, message, hint);
    return true;
  }
  if (isOld || !lacks(['target'], section, document)) return false;
  const message = `[${section.name}] has no key "target", so its files are not copied to any node`;
  const hint =
    'Write target = nodes drpnodes to copy them; this overwrites "dst" on all other nodes. ' +
    'If nothing should be copied, remove the section.';
  report('HA_CONF_IDLE_SECTION', section, message, hint);
  return true;
}
