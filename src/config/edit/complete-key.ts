/**
 * Completes `section.key` and `section.key=value` of a service file for a shell. It reads no file,
 * so it offers the keys of all types that the section can have.
 */

import {kindList} from '../../drivers/types.ts';
import {defaultKeys} from '../keys.ts';
import type {KeySpec, KeyTable} from '../read/key-spec.ts';
import {sharedKeys} from '../section/common-keys.ts';
import {subsetKeys} from '../service/subsets.ts';
import {filesCopyKeys} from '../options/files-copy.ts';
import {trackCheckKeys} from '../options/track-checks.ts';

/** Returns the words that begin with `word`. */
export function completeKey(word: string): readonly string[] {
  const [path = '', value] = word.split('=');
  const [name = ''] = path.split('@');
  const prefix = name.slice(0, name.lastIndexOf('.') + 1);
  const words = tablesOf(prefix.slice(0, -1) || 'DEFAULT')
    .flatMap((keys) => Object.entries(keys))
    .filter(([, {fate}]) => fate === undefined)
    .flatMap(([key, spec]) => {
      if (value === undefined) return [prefix + key];
      return prefix + key === name ? valuesOf(spec).map((one) => `${path}=${one}`) : [];
    });
  return [...new Set(words)].filter((one) => one.startsWith(word)).sort();
}

function tablesOf(section: string): readonly KeyTable[] {
  const [family] = section.split('#');
  if (section === 'DEFAULT') return [defaultKeys];
  if (section === 'sync#i0') return [filesCopyKeys];
  if (family === 'track') return [trackCheckKeys];
  if (family === 'subset') return [subsetKeys];
  return kindList
    .filter(({sections}) => sections.some((one) => one.section === family))
    .map(({keys}) => ({...sharedKeys, ...keys}));
}

function valuesOf(spec: KeySpec): readonly string[] {
  if ('choices' in spec) return spec.choices;
  return ['boolean', 'verb', 'inside'].includes(spec.type) ? ['yes', 'no'] : [];
}
