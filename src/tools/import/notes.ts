/**
 * Collects the settings of an old configuration that work differently in understudy, or have no
 * equivalent.
 */

import type {Place} from '../../config/findings/place.ts';
import {listed} from './plan.ts';
import {changed, missing, type ImportNote} from './types.ts';

const linesNamed = 5;

export class Notes {
  readonly #changed = new Set<string>();
  /** For each message, the places in the old files that it is about. */
  readonly #missing = new Map<string, Place[]>();
  /**
   * The old settings that are not needed, grouped by the reason why. Each inner map leads from the
   * name of a setting to its places in the old files.
   */
  readonly #needless = new Map<string, Map<string, Place[]>>();

  changed(text: string): void {
    this.#changed.add(text);
  }

  /** `text` names the setting, and says what to do instead. */
  missing(place: Place, text: string): void {
    const places = this.#missing.get(text) ?? [];
    places.push(place);
    this.#missing.set(text, places);
  }

  needless(place: Place, word: string, why: string): void {
    const words = this.#needless.get(why) ?? new Map<string, Place[]>();
    const places = words.get(word) ?? [];
    places.push(place);
    this.#needless.set(why, words.set(word, places));
  }

  list(): readonly ImportNote[] {
    return [
      ...[...this.#changed].map(changed),
      ...[...this.#missing].map(([text, places]) => missing(`${whereOf(places)}: ${text}`)),
      ...[...this.#needless].map(([why, words]) => {
        const named = [...words].map(([word, places]) => `${word} (${whereOf(places)})`);
        const text = `${named.join(', ')}: ${why}`;
        return {kind: 'needless', text} as const;
      }),
    ];
  }
}

/** Lists the places by file, such as `web.conf:3, 7 and 9 more, cluster.conf:1`. */
function whereOf(places: readonly Place[]): string {
  const files = new Map<string, Set<string>>();
  for (const {file, line} of places) {
    files.set(file, (files.get(file) ?? new Set()).add(String(line)));
  }
  return [...files].map(([file, lines]) => `${file}:${listed([...lines], linesNamed)}`).join(', ');
}
