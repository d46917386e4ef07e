/**
 * Converts an OpenSVC service. understudy can read OpenSVC's service files, so the file is mostly
 * copied unchanged. A setting is only added or rewritten if understudy would otherwise behave
 * differently.
 */

import {definingFile, type Bundle, type BundleEntry} from '../../../config/edit/bundle.ts';
import {setKey, type KeyPath} from '../../../config/edit/ini.ts';
import {IniView} from '../ini-view.ts';
import {changed, missing, type ImportNote} from '../types.ts';
import type {IniSection} from '../../../config/read/ini.ts';
import {shellOperator} from '../../../config/read/shell-command.ts';
import {
  alwaysOnAtDisasterSite,
  containersWithoutNetwork,
} from '../../../config/check/opensvc-meanings.ts';
import {pauseImage} from '../../../drivers/container/image/config/pause-image.ts';
import {landsInPlace} from '../../../base/common/copy-receivers.ts';
import {encodeEdit} from '../../../config/io/encode-edit.ts';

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
  /** True if another service names it in `children`. */
  readonly isChild?: boolean;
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
  const isChild = source.isChild === true || file.words(head, 'parents').length > 0;
  if (isChild && file.get(head, 'parents_down') === null) {
    const why = 'parents_down = keep was added, so it keeps running without its parents, as before';
    add('parents_down', null, 'keep', why);
  }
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
  notes.push(...rsyncNotes(file).map((note) => changed(`${bundle.service}: ${note}`)));
  return {bundle: withText(bundle, text, source.text), notes};
}

/**
 * Describes the defaults that differ for a service that runs on rsync replicas. The importer does
 * not write `auto_takeover`, because only the user can accept the loss of data.
 */
function rsyncNotes(file: IniView): readonly string[] {
  return file.family('sync').flatMap(({section: {name}}) => {
    const [src, dst] = [file.words(name, 'src'), file.get(name, 'dst')];
    const isRsync = (file.get(name, 'type') ?? 'rsync') === 'rsync';
    if (!isRsync || dst === null || src.length === 0 || !landsInPlace({src, dst})) return [];
    return [
      `[${name}] copies every minute unless it has a schedule. After a failure, a start on its ` +
        'replica needs --force, unless you accept the loss with auto_takeover = yes',
    ];
  });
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
  const bytes = encodeEdit(text, Buffer.from(own.content, 'base64'));
  // If that fails, only this copy has U+FFFD in its comments. OpenSVC's own file stays as it is.
  const content = (bytes.ok ? bytes.value : Buffer.from(text)).toString('base64');
  const replace = (entry: BundleEntry): BundleEntry =>
    entry === own ? {...entry, content} : entry;
  return {...bundle, entries: bundle.entries.map(replace)};
}

// Rewrites settings that mean different things in different OpenSVC versions. Our configuration
// parser refuses such a setting, because it can not tell which version the file was written for.
// The importer does know when a file comes from OpenSVC 2.x or 3, and then rewrites the setting so
// that it is unambiguous.

interface Rewrite {
  readonly path: KeyPath;
  readonly value: string;
  /** The explanation for the import report. */
  readonly why: string;
}

function rewritesOf(file: IniView): readonly Rewrite[] {
  const sections = file.sections.filter(({name}) => name === 'DEFAULT' || name.includes('#'));
  return [...sections.flatMap(shellCommands), ...defaultImages(file)];
}

/** Writes out the defaults of OpenSVC that are not ours. `name` is that of the file. */
function keptMeanings(name: string, file: IniView, hadDaemon: boolean): readonly Rewrite[] {
  const written = {file: name, sections: file.sections};
  return [
    ...containersWithoutNetwork(written).flatMap(({name: section, entries}) => {
      // netns would contradict it on the nodes that have it. The warning of `ha check` stays.
      if (entries.some(({key, raw}) => key === 'run_args' && raw.includes('--net'))) return [];
      const type = file.get(section, 'type');
      // The engine of `oci` is not known, so the warning of `ha check` stays.
      if (type !== 'docker' && type !== 'podman') return [];
      const value = type === 'docker' && hadDaemon ? 'none' : 'bridge';
      const why = `[${section}] gets netns = ${value}, which was its default in OpenSVC`;
      return [{path: {section, key: 'netns', scope: null}, value, why}];
    }),
    ...alwaysOnAtDisasterSite(written).map(({section, value}) => ({
      path: {section: section.name, key: 'standby', scope: 'drpnodes'},
      value,
      why: `[${section.name}] gets standby@drpnodes = ${value}, as its always_on says`,
    })),
  ];
}

/**
 * Wraps each trigger (a `pre_` or `post_` command) that uses shell syntax in `/bin/sh -c`. Without
 * that, it would be unclear whether a shell is meant: OpenSVC 2 and 3 use one for such a trigger,
 * but early 1.x versions do not.
 */
function shellCommands({name, entries}: IniSection): readonly Rewrite[] {
  const isCommand = (key: string): boolean => /^(?:blocking_)?(?:pre|post)_/.test(key);
  // The command is put in single quotes, so it must not contain one. Skip commands with a quote, or
  // with a `{reference}` that could expand to one.
  const isPlain = (raw: string): boolean => !/'|\{(?!(?:svc)?name\}|nodename\})/.test(raw);
  return entries
    .filter((entry) => isCommand(entry.key) && shellOperator(entry) !== null && isPlain(entry.raw))
    .map(({key, scope, raw}) => ({
      path: {section: name, key, scope},
      value: `/bin/sh -c '${raw}'`,
      why: `${key} of [${name}] needs a shell, so it now begins with /bin/sh -c`,
    }));
}

/**
 * Adds an explicit `image` to each container that has none, using the image that OpenSVC 3 takes by
 * default. Older OpenSVC versions have no such default, and require the key.
 */
function defaultImages(file: IniView): readonly Rewrite[] {
  const hasImage = ({entries}: IniSection): boolean =>
    entries.some(({key}) => key === 'image' || key === 'run_image');
  if (file.sections.some((section) => section.name === 'DEFAULT' && hasImage(section))) return [];
  return file
    .family('container')
    .map(({section}) => section)
    .filter(({name}) => ['docker', 'podman', 'oci'].includes(file.get(name, 'type') ?? 'oci'))
    .filter((section) => !hasImage(section))
    .map(({name}) => ({
      path: {section: name, key: 'image', scope: null},
      value: pauseImage,
      why: `[${name}] names no image, so it gets OpenSVC 3's default image: ${pauseImage}`,
    }));
}
