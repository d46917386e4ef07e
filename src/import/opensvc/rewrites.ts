/**
 * Keys whose meaning depends on the version of OpenSVC. The reader of service files refuses them,
 * because it does not know the version. For a file of 2.x or 3 the meaning is written out.
 */

import type {KeyPath} from '../../config/edit-ini.ts';
import type {IniSection} from '../../config/ini.ts';
import {shellOperator} from '../../config/language/shell-command.ts';
import {pauseImage} from '../../config/pause-image.ts';
import type {IniView} from '../ini-view.ts';

export interface Rewrite {
  readonly path: KeyPath;
  readonly value: string;
  /** What the user is told. */
  readonly why: string;
}

export function rewritesOf(file: IniView): readonly Rewrite[] {
  const sections = file.sections.filter(({name}) => name === 'DEFAULT' || name.includes('#'));
  return [...sections.flatMap(shellCommands), ...defaultImages(file)];
}

/** Triggers: early versions of 1.x run them without a shell. */
function shellCommands({name, entries}: IniSection): readonly Rewrite[] {
  const isCommand = (key: string): boolean => /^(?:blocking_)?(?:pre|post)_/.test(key);
  // A reference is replaced inside the new quotes, and a quote in its value would end them.
  const isPlain = (raw: string): boolean => !/'|\{(?!(?:svc)?name\}|nodename\})/.test(raw);
  return entries
    .filter((entry) => isCommand(entry.key) && shellOperator(entry) !== null && isPlain(entry.raw))
    .map(({key, scope, raw}) => ({
      path: {section: name, key, scope},
      value: `/bin/sh -c '${raw}'`,
      why: `${key} of [${name}] needs a shell, so it now begins with /bin/sh -c`,
    }));
}

/** Only version 3 accepts a container without an image. */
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
      why: `[${name}] named no image, so it gets ${pauseImage}, as in OpenSVC 3`,
    }));
}
