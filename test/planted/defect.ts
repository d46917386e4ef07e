/**
 * A planted defect: one slip of a programmer, as a change of one place in src/. The tables of this
 * directory list them; each must be found by the swarm of the simulator or by a golden scenario.
 */

export interface Defect {
  /** What the code does wrong then, as a clause: `silence passes for proof`. */
  readonly name: string;
  /** Below src/. */
  readonly file: string;
  /** Stands in the file exactly once. */
  readonly find: string;
  readonly replace: string;
  /**
   * What finds it: seeds of a swarm; the golden scenario of this name, whose transcript then breaks
   * a rule or differs; or, for what no simulator sees, a test.
   */
  readonly by: BySeeds | ByTest | {readonly scenario: string};
  /**
   * One of the seeds in `by` that is known to find the defect. It is tried before the others, so an
   * outdated value only makes the search slower.
   */
  readonly knownSeed?: number;
}

export interface BySeeds {
  /** So many at most. */
  readonly seeds: number;
  readonly from?: number;
}

export interface ByTest {
  /** Its file, `test/drivers/call.test.ts`. It passes where nothing is planted. */
  readonly test: string;
  /** Part of its title. Not given: any test of the file. */
  readonly title?: string;
}

/** The seeds that search for the defect, in the order in which they are tried. */
export function seedsOf({from = 1, seeds}: BySeeds, knownSeed?: number): readonly number[] {
  const all = Array.from({length: seeds}, (_, index) => from + index);
  return all.toSorted((one, other) => Number(other === knownSeed) - Number(one === knownSeed));
}

/** Why the change does not fit the text of its file any more, or null. */
export function misfit(text: string, {find, replace}: Defect): string | null {
  const count = text.split(find).length - 1;
  if (count !== 1) return `found ${count} times, expected once: ${find}`;
  return find === replace ? `changes nothing: ${find}` : null;
}

/** The text with the defect in it. */
export function planted(text: string, defect: Defect): string {
  const wrong = misfit(text, defect);
  if (wrong !== null) throw new Error(`${defect.file}: ${wrong}`);
  return text.replace(defect.find, () => defect.replace);
}
