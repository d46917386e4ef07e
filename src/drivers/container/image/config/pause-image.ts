/**
 * Sets the default image of a "pause" container, which only holds a network namespace for other
 * containers.
 */

import type {Report} from '../../../../config/findings/findings.ts';
import {unquote, type IniDocument, type IniSection} from '../../../../config/read/ini.ts';

export const pauseImage = 'ghcr.io/opensvc/pause';

/**
 * A container without `image` gets `pauseImage`, which does nothing, only if all its keys are in
 * this list. Any other key suggests that the container is meant to run a program, or that `image`
 * is misspelt.
 */
const plainKeys = ['type', 'name', 'hostname', 'netns', 'rm', 'comment'];

/**
 * Sets `image` to `pauseImage`, the default of OpenSVC 3, in each container section that names
 * neither an image nor anything to run.
 */
export function withPauseImages(document: IniDocument, report: Report): IniDocument {
  const defaults = document.sections.find(({name}) => name === 'DEFAULT');
  if (defaults?.entries.some(({key}) => key.endsWith('image')) === true) return document;
  const sections = document.sections.map((section) => {
    if (!isEmptyContainer(section)) return section;
    const {file, line, name, entries} = section;
    const message =
      `[${name}] does not set "image", so it runs the default image ${pauseImage}, ` +
      'which does nothing';
    const hint = `Set the key "image". To keep the default, write image = ${pauseImage}`;
    report('HA_CONF_VALUE_REPLACED', section, message, hint);
    const image = {file, line, key: 'image', scope: null, raw: pauseImage};
    return {...section, entries: [...entries, image]};
  });
  return {...document, sections};
}

function isEmptyContainer({name, entries}: IniSection): boolean {
  const type = unquote(entries.find(({key}) => key === 'type')?.raw ?? '');
  return (
    name.startsWith('container#') &&
    ['docker', 'podman', 'oci'].includes(type) &&
    entries.every(({key}) => plainKeys.includes(key))
  );
}
