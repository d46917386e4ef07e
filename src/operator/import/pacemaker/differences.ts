/** Collects where a resource may run differently than under Pacemaker, for the report. */

import type {Difference, ImportNote} from '../types.ts';
import type {Primitive} from './cib.ts';

type Kind = Omit<Difference, 'resources'>;

export class Differences {
  readonly #byText = new Map<string, {readonly kind: Kind; readonly ids: Set<string>}>();
  readonly #effects = new Map<Primitive, Set<Kind['effect']>>();

  /** `text` must name the nodes and resources of `kind`: equal texts share one line. */
  add(primitives: readonly Primitive[], kind: Kind, text: string): void {
    for (const one of primitives) {
      const ids = this.#byText.get(text)?.ids ?? new Set();
      this.#byText.set(text, {kind, ids: ids.add(one.id)});
      this.#effects.set(one, (this.#effects.get(one) ?? new Set()).add(kind.effect));
    }
  }

  /** The report names the setting itself by its line. This names the resources that it placed. */
  lost(primitives: readonly Primitive[], what: string): void {
    const text = `may run elsewhere, or at other times, because ha has no exact form of ${what}.`;
    this.add(primitives, {effect: 'any'}, text);
  }

  effectsOn(primitives: readonly Primitive[]): readonly Kind['effect'][] {
    return primitives.flatMap((one) => [...(this.#effects.get(one) ?? [])]);
  }

  /** What does not run comes first, a mere choice of nodes last. */
  list(): readonly ImportNote[] {
    const rank = ({effect}: Kind): number => ['fewer', 'any', 'elsewhere'].indexOf(effect);
    const lines = [...this.#byText].sort(([, one], [, other]) => rank(one.kind) - rank(other.kind));
    return lines.map(([text, {kind, ids}]) => ({
      kind: 'changed',
      text: `${[...ids].join(', ')}: ${text}`,
      difference: {...kind, resources: [...ids]},
    }));
  }
}
