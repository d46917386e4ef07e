/** Words beyond the five ideas of docs/concepts.md. People meet them only on request. */

import {codeOnly, withoutComments} from './code-only.ts';
import type {TextFile} from './files.ts';

const nouns = '(?:[Gg]rade|[Ee]poch|[Vv]erdict|[Ii]ncarnation)s?';
const beyond = String.raw`\b(?:[PDI]\d{1,2}|${nouns}|FROZEN_ST(?:OP|ART))\b`;

/** One word for a thing, and the others that it has had. */
const otherNames = {
  'witness': '[Aa]rbiters?|[Aa]rbitrators?|[Tt]ie-?breakers?|etcd leases?|leases? in etcd',
  'version': '[Gg]enerations?',
  'settings': '[Dd]efinitions?',
  'checksum': '[Dd]igests?|DIGEST',
  'check': '[Pp]rob(?:e|es|ed|ing)',
  'lease ended': 'marked (?:out|as dead)',
};
/** Keys, sections, options and codes keep their words: `probe = none`, `arbiter-wait`. */
const other = String.raw`(?<![\w-])(?:${Object.values(otherNames).join('|')})(?![\w#-]| ?=)`;
/** Sections whose names mean nothing outside of their brackets. */
const ofSections = String.raw`(?<!\[)\b(?:sync#i0|arbitrator#1)\b`;
const special = `(?:${beyond}|${other}|${ofSections})`;

export function specialWords(text: string): readonly string[] {
  return text.match(new RegExp(special, 'g')) ?? [];
}

/** A word with a blank beside it is part of a sentence. One that stands alone is a value. */
const inSentence = new RegExp(`(?<=[ (])${special}|${special}(?= )`);
/** An insertion that gives the number of a proof. */
const insertedProof = /\$\{(?:[\w.]+\.)?proof(?:Needed[\w.]*)?\}/;

/** The lines of a source file whose sentences have such a word. Assertions are for programmers. */
export function linesWithSpecialWords({path, text}: TextFile): readonly string[] {
  if (!new RegExp(special).test(text) && !insertedProof.test(text)) return [];
  const code = codeOnly(text).split('\n');
  return withoutComments(text)
    .split('\n')
    .flatMap((line, at) => {
      const literals = line.replaceAll(/\S/g, (char, column: number) =>
        code[at]![column] === ' ' ? char : '\0',
      );
      const markup = path.endsWith('.tsx') ? line.match(/(?<=[^=]>)[^<>{}=]+(?=[<{])/g) : null;
      const isFound =
        inSentence.test(literals) ||
        insertedProof.test(line) ||
        specialWords(markup?.join(' ') ?? '').length > 0;
      return isFound && !line.includes('assert(') ? [`${path}:${at + 1}: ${line.trim()}`] : [];
    });
}
