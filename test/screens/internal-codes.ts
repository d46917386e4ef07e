/**
 * Finds the identifiers that only the reference explains: the numbers of proofs and rules, and the
 * frozen states of OpenHA. An ordinary screen says the same in words.
 */
export function internalCodes(text: string): readonly string[] {
  return text.match(/\b(?:[PDI]\d{1,2}|FROZEN_ST(?:OP|ART))\b/g) ?? [];
}
