/** Collects where a resource may run differently than under Pacemaker, for the report. */

import type {Difference, ImportNote} from '../types.ts';
import type {Primitive} from './cib.ts';

type Kind = Omit<Difference, 'resources'>;

export class Differences {
  readonly #byText = new Map<string, {readonly kind: Kind; readonly ids: Set<string>}>();
  readonly #effects = new Map<Primitive, Set<Kind['effect'] | 'choice'>>();

  /** `text` must name the nodes and resources of `kind`: equal texts share one line. */
  add(primitives: readonly Primitive[], kind: Kind, text: string): void {
    const {effect, isGeneral = false} = kind;
    const placing = isGeneral && effect === 'elsewhere' ? 'choice' : effect;
    for (const one of primitives) {
      const known = this.#byText.get(text);
      const through = kind.through && [
        ...new Set([...(known?.kind.through ?? []), ...kind.through]),
      ];
      const ids = (known?.ids ?? new Set<string>()).add(one.id);
      this.#byText.set(text, {kind: {...kind, ...(through && {through})}, ids});
      if (placing === 'failure' || (isGeneral && placing !== 'choice')) continue;
      this.#effects.set(one, (this.#effects.get(one) ?? new Set()).add(placing));
    }
  }

  /** The report names the setting itself by its line. This names the resources that it placed. */
  lost(primitives: readonly Primitive[], what: string): void {
    const text = `may run elsewhere, or at other times, because ha has no exact form of ${what}.`;
    this.add(primitives, {effect: 'any'}, text);
  }

  /** How their place may change. `choice`: only among nodes that were equal for Pacemaker. */
  effectsOn(primitives: readonly Primitive[]): readonly (Kind['effect'] | 'choice')[] {
    return primitives.flatMap((one) => [...(this.#effects.get(one) ?? [])]);
  }

  /** What does not run comes first, a mere choice of nodes last. */
  list(): readonly ImportNote[] {
    const rank = ({effect}: Kind): number =>
      ['fewer', 'any', 'failure', 'elsewhere'].indexOf(effect);
    const lines = [...this.#byText].sort(([, one], [, other]) => rank(one.kind) - rank(other.kind));
    return lines.map(([text, {kind, ids}]) => ({
      kind: 'changed',
      text: kind.isGeneral === true ? text : `${[...ids].join(', ')}: ${text}`,
      difference: {...kind, resources: [...ids]},
    }));
  }
}
