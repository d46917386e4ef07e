/**
 * The texts that secret.key goes through when the key is changed. The first key of the file signs,
 * and both are accepted. So two nodes understand each other while they are at most one round apart.
 */

import {keyIdMax} from './key-text.ts';

export interface KeyRound {
  /** What all nodes do after this round. */
  readonly step: 'accept-new' | 'sign-new' | 'drop-old';
  readonly text: string;
}

const keyLine = /^\d+ [0-9a-fA-F]+$/gm;
const idOf = (line: string): number => Number.parseInt(line, 10);

/**
 * Returns the rounds that are left. `text` is a valid secret.key. If it has two keys, an earlier
 * change has not ended: its last round is repeated, because it may have reached only some nodes.
 * Otherwise `secret` becomes the new key: 64 hexadecimal digits.
 */
export function keyRounds(text: string, secret: string): readonly KeyRound[] {
  const [first = '', written] = text.match(keyLine) ?? [];
  const second = written ?? `${(idOf(first) % keyIdMax) + 1} ${secret}`;
  // The numbers go round: 1 is newer than the highest one.
  const isSecondNew = (idOf(second) - idOf(first) + keyIdMax) % keyIdMax < keyIdMax / 2;
  const [old, fresh] = isSecondNew ? [first, second] : [second, first];
  const withKeys = (...keys: readonly string[]): string =>
    text
      .split('\n')
      .flatMap((line) => (line === first ? keys : line === second ? [] : [line]))
      .join('\n');
  const rounds: readonly KeyRound[] = [
    {step: 'accept-new', text: withKeys(old, fresh)},
    {step: 'sign-new', text: withKeys(fresh, old)},
    {step: 'drop-old', text: withKeys(fresh)},
  ];
  return rounds.slice(isSecondNew ? 0 : 1);
}
