/**
 * Releases up to 0.6 never used quorum, and never lowered a class, unless the files said so. All
 * nodes must agree on both settings, so an upgraded daemon cannot begin to use their new defaults
 * by itself. It writes the former values into its copy of the last accepted files instead. The
 * files on disk then count as a change, which becomes active when all nodes have loaded it.
 */

import {join} from 'node:path';
import {isObject, parseJson} from '../../base/common/fields.ts';
import type {ConfigFiles} from '../../config/config-files.ts';
import {setKey} from '../../config/edit/ini.ts';
import {silent} from '../../config/findings/findings.ts';
import {readIni} from '../../config/read/ini.ts';
import {clusterFile} from '../../config/service/service-names.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {viewFileName} from '../saved-state/view-file.ts';
import {storedText} from './stored-text.ts';

type Texts = ConfigFiles['texts'];

/** `config` is what the texts mean today. Returns null if they meant the same to release 0.6. */
export function withFormerDefaults(texts: Texts, config: ClusterConfig): Texts | null {
  if (!usesNewDefaults(config)) return null;
  const {quorum, services} = config;
  const edits = new Map<string, string>();
  const write = (file: string, section: string, [key, value]: readonly [string, string]): void => {
    const text = texts.get(file) ?? '';
    const names = readIni(file, text, silent).sections.map(({name}) => name);
    const written = names.find((name) => name.toUpperCase() === section.toUpperCase());
    const edited = setKey(text, {section: written ?? section, key, scope: null}, value);
    if (edited.ok) edits.set(file, edited.value);
  };
  for (const {place, usualClass} of services) {
    if (usualClass !== undefined) write(place.file, 'DEFAULT', ['class', usualClass]);
  }
  // The former class of a service can need quorum, although its new class does not.
  if (quorum === null || quorum.isDefault === true)
    write(clusterFile, 'cluster', ['no_quorum', 'ignore']);
  return new Map([...texts, ...edits]);
}

/** Returns the checksum of the configuration in the last saved status, or null if there is none. */
export async function lastDigest(state: string): Promise<string | null> {
  const text = await storedText(join(state, viewFileName)).catch(() => null);
  const view = parseJson(text ?? '');
  return isObject(view) && typeof view['configDigest'] === 'string' ? view['configDigest'] : null;
}

/** Returns true if the configuration relies on a default that release 0.6 did not have. */
export function usesNewDefaults({quorum, services}: ClusterConfig): boolean {
  return quorum?.isDefault === true || services.some(({usualClass}) => usualClass !== undefined);
}
