/**
 * What a pure project sees beside the language itself. It has none of Node's types, so a timer,
 * `process`, `console` or `node:fs` does not compile there. tsc misses a change of this file:
 * delete `.build` after one.
 */

/**
 * The language's own clock and chance give a value that is no time and no number. Where any value
 * fits, the linter refuses them as deprecated.
 */
interface DateConstructor {
  /** @deprecated Take the time as a value. */
  (): {'a pure module has no clock': never};
  /** @deprecated Take the time as a value. */
  new (): {'a pure module has no clock': never};
  /** @deprecated Take the time as a value. */
  now(): {'a pure module has no clock': never};
}
interface Math {
  /** @deprecated Take a seeded `Chance`. */
  random(): {'a pure module has no chance': never};
}

interface AbortSignal {
  readonly aborted: boolean;
  readonly reason: unknown;
  addEventListener(type: 'abort', listener: () => void, options?: {once?: boolean}): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

declare class AbortController {
  readonly signal: AbortSignal;
  abort(reason?: unknown): void;
}

declare class TextEncoder {
  encode(text: string): Uint8Array<ArrayBuffer>;
}

declare class TextDecoder {
  constructor(encoding?: string, options?: {fatal?: boolean; ignoreBOM?: boolean});
  decode(bytes: Uint8Array): string;
}

declare class URL {
  static canParse(text: string, base?: string): boolean;
  static parse(text: string): URL | null;
  constructor(text: string, base?: string);
  readonly protocol: string;
  readonly username: string;
  readonly password: string;
  readonly host: string;
  readonly hostname: string;
  readonly port: string;
  readonly origin: string;
  readonly pathname: string;
  readonly search: string;
  readonly hash: string;
  readonly href: string;
  readonly searchParams: URLSearchParams;
}

declare class URLSearchParams {
  constructor(fields: string | Readonly<Record<string, string>>);
  has(name: string): boolean;
  get(name: string): string | null;
  getAll(name: string): string[];
  keys(): IterableIterator<string>;
  toString(): string;
}
