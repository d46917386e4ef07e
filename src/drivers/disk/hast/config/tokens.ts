/**
 * Splits hast.conf(5) into words in the same way as hastd (token.l). Line ends count as blanks.
 * Quotes and other unexpected characters are skipped, so `"/dev/ada1";` becomes the word
 * `/dev/ada1`. Lines are counted from 1, although hastd counts from 0.
 */

export interface Token {
  /** The kind of token. A `number` has only digits, so `10.0.0.2` and `da0` are each a `word`. */
  readonly kind: 'word' | 'number' | 'open' | 'close' | 'end';
  readonly text: string;
  readonly line: number;
  /**
   * True for a word that follows `#`, but that hastd still reads as a setting. This happens on the
   * last line of a file without a final newline, because hastd only recognizes a comment that ends
   * with a newline.
   */
  readonly inComment?: true;
}

/** A fault in hast.conf, with its line. */
export interface HastFault {
  readonly line: number;
  readonly message: string;
  readonly hint?: string;
}

/** Size limit for the file. A real file has a few hundred bytes. */
const textCharsMax = 256 * 1_024;
const pattern = /(?<comment>#[^\n]*)|(?<word>[A-Za-z0-9._/:[\]-]+)|(?<brace>[{}])/g;

const inComment = {inComment: true} as const;

/**
 * Splits the text into tokens. Appends an `end` token, whose `line` is the last line of the file.
 */
export function readTokens(text: string): readonly Token[] | HastFault {
  if (text.length > textCharsMax) {
    return {line: 1, message: `the file is too long: more than ${textCharsMax} characters`};
  }
  const tokens: Token[] = [];
  const lastLine = text.lastIndexOf('\n') + 1;
  const lastHash = text.indexOf('#', lastLine);
  // Without a newline after it, a `#` begins no comment.
  const scanned = text.slice(0, lastLine) + text.slice(lastLine).replaceAll('#', ' ');
  let line = 1;
  let countedTo = 0;
  for (const {0: found, index, groups = {}} of scanned.matchAll(pattern)) {
    line += text.slice(countedTo, index).split('\n').length - 1;
    countedTo = index;
    const {word, brace} = groups;
    const place = {text: found, line, ...(lastHash >= 0 && index > lastHash ? inComment : {})};
    if (word !== undefined) tokens.push({kind: /^\d+$/.test(word) ? 'number' : 'word', ...place});
    else if (brace !== undefined) tokens.push({kind: brace === '{' ? 'open' : 'close', ...place});
  }
  line += text.slice(countedTo).split('\n').length - 1;
  tokens.push({kind: 'end', text: 'the end of the file', line});
  return tokens;
}
