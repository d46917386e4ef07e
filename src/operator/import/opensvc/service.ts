/**
 * Converts an OpenSVC service. understudy can read OpenSVC's service files, so the file is mostly
 * copied unchanged. A setting is only added or rewritten if understudy would otherwise behave
 * differently.
 */

import type {Bundle, BundleEntry} from '../../../config/edit/bundle.ts';
import {definingFile} from '../../../config/edit/bundle.ts';
import {setKey} from '../../../config/edit/ini.ts';
import {IniView} from '../ini-view.ts';
import {changed, missing, type ImportNote} from '../types.ts';
import {keptMeanings, rewritesOf, type Rewrite} from './rewrites.ts';

export interface ServiceSource {
  readonly bundle: Bundle;
  /** The text of the file that defines the service. */
  readonly text: string;
  readonly ownNode: string;
  /** True if the file comes from OpenSVC 1.9 or later. */
  readonly hadDaemon: boolean;
  /** The file by which OpenSVC has frozen the service, or null. */
  readonly frozenBy: string | null;
  /** True if a cluster manager such as OpenHA has moved the service. */
  readonly isManaged?: boolean;
  /** The key of this node for SCSI reservations, from node.conf. Null if there is none. */
  readonly prkey: string | null;
}

export function convertService(source: ServiceSource): {
  readonly bundle: Bundle;
  readonly notes: readonly ImportNote[];
} {
  const {bundle, ownNode} = source;
  const file = new IniView(source.text);
  const notes: ImportNote[] = [];
  let {text} = source;
  const head = headOf(file);
  const write = ({path, value, why}: Rewrite): void => {
    const edited = setKey(text, path, value);
    if (edited.ok) {
      text = edited.value;
      notes.push(changed(`${bundle.service}: ${why}`));
      return;
    }
    const key = path.scope === null ? path.key : `${path.key}@${path.scope}`;
    const failed = `${key} could not be written into [${path.section}]: ${edited.error.message}`;
    notes.push(missing(`${bundle.service}: ${failed}. Write this key yourself`));
  };
  const add = (key: string, scope: string | null, value: string, why: string): void =>
    write({path: {section: head, key, scope}, value, why});
  if (file.get(head, 'nodes') === null) {
    add('nodes', null, ownNode, `"nodes" was not set, so the service runs only on ${ownNode}`);
  }
  const manner = source.isManaged === true ? null : orchestrationOf(source, file);
  if (manner !== null) add('orchestrate', null, manner.value, manner.why);
  const isReserved = /^\s*(?:scsireserv\s*=|type\s*=\s*scsireserv)/m.test(source.text);
  if (isReserved && source.prkey !== null && file.get(head, 'prkey') === null) {
    const why =
      `the SCSI reservation key of ${ownNode} was copied from node.conf to prkey@${ownNode}. ` +
      'For every other node, copy "prkey" from its node.conf to prkey@NODE';
    add('prkey', ownNode, source.prkey, why);
  }
  for (const rewrite of source.hadDaemon ? rewritesOf(file) : []) write(rewrite);
  const name = definingFile(bundle)?.path ?? '';
  for (const rewrite of keptMeanings(name, file, source.hadDaemon)) write(rewrite);
  return {bundle: withText(bundle, text, source.text), notes};
}

/** What to write for `orchestrate`, so that the service is no more automatic than it was. */
function orchestrationOf(
  {frozenBy}: ServiceSource,
  file: IniView,
): {readonly value: string; readonly why: string} | null {
  const head = headOf(file);
  const written = file.get(head, 'orchestrate');
  const automatic = `For automatic ${written === 'start' ? 'starts' : 'takeovers'}, write`;
  const isDisabled = (section: string): boolean =>
    /^(?:y|yes|t|true|on|1)$/i.test(file.get(section, 'disable') ?? '');
  const hasManager = file.family('hb').some(({section}) => !isDisabled(section.name));
  if (isDisabled(head) && written !== 'no') {
    return {value: 'no', why: 'it is disabled, so it gets orchestrate = no'};
  }
  if (frozenBy !== null && written !== 'no' && (written !== null || hasManager)) {
    const why = `it is frozen (${frozenBy}), so it gets orchestrate = no`;
    return {value: 'no', why: `${why}. ${automatic} orchestrate = ${written ?? 'ha'}`};
  }
  if (written !== null) return null;
  if (hasManager) {
    return {value: 'ha', why: 'orchestrate = ha was added, because a cluster manager moved it'};
  }
  const boot = file.get(head, 'autostart_node') === null ? '' : ' It no longer starts at boot.';
  const why =
    `orchestrate = no was added, so the service moves only on command, as in OpenSVC.${boot} ` +
    `${automatic} orchestrate = ha`;
  return {value: 'no', why};
}

/** The name of the section [DEFAULT] in this file. Early versions of OpenSVC write [default]. */
export function headOf(file: IniView): string {
  const names = file.sections.map(({name}) => name).filter((name) => /^default$/i.test(name));
  return names.length === 1 ? names[0]! : 'DEFAULT';
}

function withText(bundle: Bundle, text: string, before: string): Bundle {
  const own = definingFile(bundle);
  if (text === before || own === null) return bundle;
  const content = Buffer.from(text).toString('base64');
  const replace = (entry: BundleEntry): BundleEntry =>
    entry === own ? {...entry, content} : entry;
  return {...bundle, entries: bundle.entries.map(replace)};
}
