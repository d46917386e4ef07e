/**
 * Handles the key `mode` in [DEFAULT]. In OpenSVC 1.x, this key puts the whole service into a
 * container or a virtual machine, without any `[container#N]` section. A service that runs directly
 * on the host has `mode = hosted`.
 */

import {isMeantAsLauncher} from '../../base/common/launcher-name.ts';
import type {Report} from '../findings/findings.ts';
import {unquote, type IniDocument, type IniEntry, type IniSection} from '../read/ini.ts';
import {familyOfSection} from '../language/aliases.ts';
import {instead} from '../language/generations.ts';
import type {LauncherFolder} from '../declare/launcher-folder.ts';

const otherModes = ['esx', 'hpvm', 'jail', 'kvm', 'ldom', 'ovm', 'srp', 'vz', 'xen', 'zone'];
/**
 * The tags for an `[ip#N]` whose address the container sets itself. With these tags, ha neither
 * sets nor checks the address, but still runs the section's triggers, such as `pre_start`.
 */
const leftAlone = 'noaction nostatus';

const isDefaults = ({name}: IniSection): boolean => name.toUpperCase() === 'DEFAULT';
const isOf = (family: string, {name}: IniSection): boolean => familyOfSection(name) === family;
const wordOf = ({raw}: IniEntry): string => unquote(raw).toLowerCase();

/**
 * Returns the entry `mode` of [DEFAULT]. Undefined if there is no such entry. Also undefined if the
 * file already has a `[container#N]` section, because `mode` is then ignored.
 */
function modeOf({sections}: IniDocument): IniEntry | undefined {
  if (sections.some((section) => isOf('container', section))) return undefined;
  return sections.find(isDefaults)?.entries.find(({key}) => key === 'mode');
}

/**
 * Converts `mode = lxc` to a section `[container#0]`. The key `vm_name` gives the container's name.
 * The container must set the service's IP addresses itself.
 *
 * A service with applications is left unconverted, and `lacksContainer` later reports it as an
 * error. OpenSVC runs those applications in the container, but after a conversion ha would run them
 * on the host.
 */
export function withModeContainer(
  document: IniDocument,
  folder: LauncherFolder | null,
  report: Report,
): IniDocument {
  const mode = modeOf(document);
  if (mode === undefined || mode.scope !== null || wordOf(mode) !== 'lxc') return document;
  const mayLaunch = folder !== null && (folder.names?.some(isMeantAsLauncher) ?? true);
  if (mayLaunch || document.sections.some((section) => isOf('app', section))) return document;
  const message =
    'mode = lxc is read as [container#0] with type = lxc; ' +
    'ha does not run the start scripts in /svc/etc/init.d inside the container';
  const hint = 'Configure the container so that it starts these scripts itself.';
  report('HA_CONF_VALUE_REPLACED', mode, message, hint);
  const written = document.sections.find(isDefaults)!.entries.filter(({key}) => key === 'vm_name');
  const names = written.some(({scope}) => scope === null)
    ? written
    : [...written, {...mode, raw: '{svcname}'}];
  const entries = [{...mode, key: 'type'}, ...names.map((entry) => ({...entry, key: 'name'}))];
  const sections = document.sections.map((section) => {
    if (isOf('ip', section)) return leftToContainer(section, report);
    const rest = section.entries.filter((entry) => entry !== mode && !written.includes(entry));
    return {...section, entries: rest};
  });
  const container = {file: mode.file, line: mode.line, name: 'container#0', entries};
  return {...document, sections: [...sections, container]};
}

function leftToContainer(section: IniSection, report: Report): IniSection {
  const {file, line, name} = section;
  const message =
    `with mode = lxc, the container itself must set the address given in [${name}]; ` +
    'ha does not monitor this address, and does not check whether another host uses it';
  report(
    'HA_CONF_VALUE_REPLACED',
    section,
    message,
    'Make sure that the container sets the address.',
  );
  const entries = section.entries.map((entry) =>
    entry.key === 'tags' ? {...entry, raw: `${unquote(entry.raw)} ${leftAlone}`.trim()} : entry,
  );
  if (entries.some(({key, scope}) => key === 'tags' && scope === null))
    return {...section, entries};
  const tags = {file, line, key: 'tags', scope: null, raw: leftAlone};
  return {...section, entries: [...entries, tags]};
}

/**
 * Reports an error and returns true if `mode` asks for a container or virtual machine, but the file
 * has no `[container#N]`. This happens if ha does not support the mode, or if `withModeContainer`
 * could not convert `mode = lxc`.
 */
export function lacksContainer(document: IniDocument, report: Report): boolean {
  const mode = modeOf(document);
  if (mode === undefined) return false;
  const word = wordOf(mode);
  if (otherModes.includes(word)) {
    const own = instead['container']![word]!;
    const hint = `Remove "mode". Remove each [ip#N] whose address is set by the guest. ${own}`;
    report('HA_CONF_RESOURCE_UNSUPPORTED', mode, `mode = ${word} is not supported`, hint);
    return true;
  }
  if (word !== 'lxc') return false;
  const message = 'mode = lxc needs a section [container#0] if the service has applications';
  const hint =
    'Add a [container#0] section with type = lxc. ' +
    'Set encap = yes in each [app#N] that runs in the container. ' +
    'Remove each [ip#N] whose address is set by the container.';
  report('HA_CONF_RESOURCE_UNSUPPORTED', mode, message, hint);
  return true;
}
