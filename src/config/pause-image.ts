/**
 * Sets the default image of a "pause" container, which only holds a network namespace for other
 * containers.
 */

import type {Report} from './findings.ts';
import {unquote, type IniDocument, type IniSection} from './ini.ts';

export const pauseImage = 'ghcr.io/opensvc/pause';

/**
 * A container without `image` counts as a pause container only if it has no keys besides these. Any
 * other key suggests that the container should run a program, or that `image` is misspelt.
 */
const plainKeys = ['type', 'name', 'hostname', 'netns', 'rm', 'comment'];

/** Gives the default image of OpenSVC 3 to each container that has no image and nothing to run. */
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
