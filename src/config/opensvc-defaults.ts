/**
 * Finds services from OpenSVC that are automatic only because ha has another default. In OpenSVC a
 * service without `orchestrate` moves only by order, unless a cluster manager controls it.
 */

import type {ConfigFiles} from './config-files.ts';
import {collectFindings, silent} from './findings.ts';
import {readIni, type IniSection} from './ini.ts';
import type {Finding} from './place.ts';
import {serviceFileName} from './service-names.ts';
import type {ServiceConfig} from './types.ts';

/** Keys of [DEFAULT] that only OpenSVC and its users write. */
const ownKeys = /^(?:id|app|env|service_type|autostart_node|cluster_type|topology|mode|docker_.*)$/;
const oldSections = /^(?:vg|lv|md|drbd|loop|pool|zpool|raw)#/;

export function automaticFindings(
  files: ConfigFiles,
  services: readonly ServiceConfig[],
): readonly Finding[] {
  const {report, list} = collectFindings();
  for (const {name, orchestrate, origin} of services) {
    const file = serviceFileName(files, name);
    if (file === null || orchestrate !== 'ha' || origin === 'openha') continue;
    const {sections} = readIni(file, files.texts.get(file) ?? '', silent);
    const head = sections.find((one) => one.name.toUpperCase() === 'DEFAULT');
    if (head?.entries.some(({key, scope}) => key === 'orchestrate' && scope === null)) continue;
    if (!file.endsWith('.env') && !sections.some((one) => showsOpensvc(one, one === head)))
      continue;
    const message =
      `${name} has no key "orchestrate", so it starts and fails over by itself; ` +
      'in OpenSVC it moved only by order';
    const hint = 'Write orchestrate = no in [DEFAULT] to keep that, or orchestrate = ha.';
    report('HA_CONF_VALUE_REPLACED', {file, line: head?.line ?? 0}, message, hint);
  }
  return list();
}

function showsOpensvc({name, entries}: IniSection, isHead: boolean): boolean {
  return isHead ? entries.some(({key}) => ownKeys.test(key)) : oldSections.test(name);
}
