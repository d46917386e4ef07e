/**
 * Rewrites settings that mean different things in different OpenSVC versions. Our configuration
 * parser refuses such a setting, because it can not tell which version the file was written for.
 * The importer does know when a file comes from OpenSVC 2.x or 3, and then rewrites the setting so
 * that it is unambiguous.
 */

import type {KeyPath} from '../../../config/edit/ini.ts';
import type {IniSection} from '../../../config/read/ini.ts';
import {shellOperator} from '../../../config/language/shell-command.ts';
import {
  alwaysOnAtDisasterSite,
  containersWithoutNetwork,
} from '../../../config/check/opensvc-meanings.ts';
import {pauseImage} from '../../../drivers/container/image/config/pause-image.ts';
import type {IniView} from '../ini-view.ts';

export interface Rewrite {
  readonly path: KeyPath;
  readonly value: string;
  /** The explanation for the import report. */
  readonly why: string;
}

export function rewritesOf(file: IniView): readonly Rewrite[] {
  const sections = file.sections.filter(({name}) => name === 'DEFAULT' || name.includes('#'));
  return [...sections.flatMap(shellCommands), ...defaultImages(file)];
}

/** Writes out the defaults of OpenSVC that are not ours. `name` is that of the file. */
export function keptMeanings(name: string, file: IniView, hadDaemon: boolean): readonly Rewrite[] {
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
