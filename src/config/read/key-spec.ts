/**
 * What the declaration of a key (key.ts) consists of. The parser, the suggestions for misspelt
 * keys, the completion and docs/reference/ use the tables of these declarations.
 */

import {formatDuration} from '../../base/common/duration.ts';
import type {Schedule} from '../../base/common/schedule/types.ts';

/** Why a value is refused, and what to write instead. */
export interface Fault {
  readonly message: string;
  readonly hint?: string;
}

interface KeyBase {
  /**
   * What the key means, for its row in the manual. Links are relative to docs/. A link such as
   * `#timeouts` leads to the reference page that has this heading.
   */
  readonly doc?: string;
  /** The value if the key is missing or invalid. */
  readonly default?: unknown;
  /** For the manual: what applies if the key is missing, where that is no fixed value. */
  readonly otherwise?: string;
  /** Set if the key must be written. It is an example of a value, for the error message. */
  readonly required?: string;
  /** A further check of a value that has the right type. */
  readonly check?: (value: never) => Fault | null;
  /** True if the value must be the same on all nodes. It is then part of the digest. */
  readonly agree?: true;
  /** Its name in `Settings`. By default `key_file` is `keyFile`, and a duration ends with `Ms`. */
  readonly field?: string;
  /** Set if it has no field of its own. Names the field that is computed from it. */
  readonly feeds?: string;
  /** True if `key@node` is allowed. */
  readonly scoped?: true;
  /**
   * True if a resource does not inherit this key from [DEFAULT]. This is for keys whose name has
   * another meaning in [DEFAULT], or is not valid in [DEFAULT].
   */
  readonly ownOnly?: true;
  /**
   * True if an empty value (`key =`) is treated as if the key were missing, and not as an error.
   */
  readonly emptyIsMissing?: true;
  /** True if an empty value (`key =`) is valid. It then overrides the value from [DEFAULT]. */
  readonly emptyIsValue?: true;
  /**
   * Set for a key that is parsed but not implemented in this version. With `unused`, the key is
   * ignored with a note. With `refused`, it is an error, because the service would behave
   * differently if the key were ignored.
   */
  readonly fate?: 'unused' | 'refused';
}

export interface DurationKey extends KeyBase {
  readonly type: 'duration';
  readonly minMs: number;
  readonly maxMs: number;
  /** `m` if a number without a unit means minutes. By default it means seconds. */
  readonly bare?: 'm';
  /**
   * If true, a time above 0 but below `minMs` is raised to `minMs` with a warning, instead of being
   * rejected.
   */
  readonly isRaised?: true;
}
export interface IntegerKey extends KeyBase {
  readonly type: 'integer';
  readonly min: number;
  readonly max: number;
  /**
   * Which unit suffixes the number may have: `many` for multipliers as in `10k`, or `seconds` for
   * time units as in `1h`.
   */
  readonly unit?: 'many' | 'seconds';
  /** True if yes and no are read as 0, with a warning. */
  readonly booleanIsZero?: true;
  /** True if the word `never` may be written instead of a number. */
  readonly orNever?: true;
}
export interface ChoiceKey extends KeyBase {
  readonly type: 'choice';
  readonly choices: readonly string[];
  /** Maps a refused value to the hint that is shown for it. */
  readonly instead?: Readonly<Record<string, string>>;
}
/**
 * A key whose value is one or two actions, such as `monitor_action`. The second action is the
 * fallback if the first one is not possible.
 */
export interface ChoicesKey extends KeyBase {
  readonly type: 'choices';
  readonly choices: readonly string[];
}
export interface BooleanKey extends KeyBase {
  readonly type: 'boolean';
}
/**
 * - `name`, `names`: names of nodes or services
 * - `instances`: names of services, with or without `@NODE`
 * - `inside`: a boolean, or the section of a container
 * - `address`: IPv4
 * - `ip`, `addresses`: IPv4 or IPv6, a link-local one also with `%INTERFACE`
 * - `group`: IPv4 or IPv6 multicast
 * - `path`: absolute
 * - `file`: a path, or the name of a file in SERVICE.d
 * - `word`: anything without blanks
 * - `text`: anything
 */
export interface TextKey extends KeyBase {
  readonly type:
    | 'name'
    | 'inside'
    | 'names'
    | 'instances'
    | 'address'
    | 'ip'
    | 'addresses'
    | 'group'
    | 'path'
    | 'file'
    | 'word'
    | 'text';
  /** For `names`: what each of them may end with. */
  readonly suffix?: string;
}
/** A program with its arguments. It is run without a shell, unless `joins` is set. */
export interface CommandKey extends KeyBase {
  readonly type: 'command';
  /**
   * True if the program must be given by absolute path. This is set for keys such as a fence
   * command, where running another program of the same name from PATH could cause damage.
   */
  readonly pathOnly?: true;
  /** True if a compound command such as `A && B` is allowed. It runs in a shell. */
  readonly joins?: true;
}
/** Absolute paths, separated by blanks. */
export interface PathsKey extends KeyBase {
  readonly type: 'paths';
}
/** URLs with http or https, separated by blanks. */
export interface UrlsKey extends KeyBase {
  readonly type: 'urls';
}
/** Bytes, or a percentage as in LVM: `50%FREE`. */
export interface SizeKey extends KeyBase {
  readonly type: 'size';
}
/** Conditions on other resources: `fs#1(up,stdby up) ip#0`. */
export interface RequiresKey extends KeyBase {
  readonly type: 'requires';
}
/** Words in lower case, without duplicates. */
export interface TagsKey extends KeyBase {
  readonly type: 'tags';
}
/**
 * The key `start`, `stop` or `check` of `[app#N]`. Its value is a boolean, a command, or a number
 * that gives the position in the start or stop sequence.
 */
export interface VerbKey extends KeyBase {
  readonly type: 'verb';
}
/** A duration, or OpenSVC's `@minutes`. */
export interface PeriodKey extends KeyBase {
  readonly type: 'period';
}
/** A schedule in the full syntax of OpenSVC. */
export interface ScheduleKey extends KeyBase {
  readonly type: 'schedule';
}

export type KeySpec =
  | DurationKey
  | IntegerKey
  | ChoiceKey
  | ChoicesKey
  | BooleanKey
  | TextKey
  | CommandKey
  | PathsKey
  | UrlsKey
  | SizeKey
  | RequiresKey
  | TagsKey
  | VerbKey
  | PeriodKey
  | ScheduleKey;
export type KeyTable = Readonly<Record<string, KeySpec>>;

/** Returns a copy of `keys` in which each key is marked as not inherited from [DEFAULT]. */
export function ownOnly<const Keys extends KeyTable>(keys: Keys): Keys {
  const own = Object.entries(keys).map(([key, spec]) => [key, {...spec, ownOnly: true}] as const);
  return Object.fromEntries(own) as KeyTable as Keys;
}

/**
 * What a resource does for an action such as `start`.
 * - `no`: nothing.
 * - `script`: it calls its script with the name of the action. `order` is the start or stop order,
 * if the file has a number such as `start = 10`.
 * - `command`: it runs this command.
 */
export type Verb =
  | {readonly kind: 'no'}
  | {readonly kind: 'script'; readonly order: number | null}
  | {readonly kind: 'command'; readonly words: readonly string[]};

/** States of a resource that a condition may name. */
export const requiredStates = ['up', 'stdby up', 'down', 'stdby down', 'warn', 'n/a'] as const;
export type RequiredState = (typeof requiredStates)[number];

/**
 * One condition of a key such as `start_requires`: the resource `rid` must be in one of `states`.
 * `rid` is null for OpenSVC's keyword `impossible`, a condition that never holds.
 */
export interface Condition {
  readonly rid: string | null;
  readonly states: readonly RequiredState[];
}

/** Maps a key's type to the TypeScript type of its parsed value. */
export type KeyValue<Spec> = Spec extends {
  readonly type: 'duration' | 'integer' | 'period';
}
  ? number | (Spec extends {readonly orNever: true} ? 'never' : never)
  : Spec extends {readonly type: 'schedule'}
    ? Schedule
    : Spec extends {readonly type: 'boolean'}
      ? boolean
      : Spec extends {
            readonly type:
              'names' | 'instances' | 'addresses' | 'command' | 'paths' | 'urls' | 'tags';
          }
        ? readonly string[]
        : Spec extends {readonly type: 'requires'}
          ? readonly Condition[]
          : Spec extends {readonly type: 'verb'}
            ? Verb
            : Spec extends {readonly type: 'choice'; readonly choices: readonly (infer Word)[]}
              ? Word
              : Spec extends {readonly type: 'choices'; readonly choices: readonly (infer Word)[]}
                ? readonly Word[]
                : string;

/** The value of a key, or its default. It can be null only if the key has no default. */
export type ValueOrDefault<Spec> =
  KeyValue<Spec> | (Spec extends {readonly default: unknown} ? never : null);

/** Returns the valid values, for messages and the manual. `-` if the key has no range. */
export function rangeOf(spec: KeySpec): string {
  switch (spec.type) {
    case 'duration': {
      const low = spec.minMs === 0 ? '0' : formatDuration(spec.minMs);
      return `${low} to ${formatDuration(spec.maxMs)}`;
    }
    case 'integer':
      return `${spec.min} to ${spec.max}${spec.orNever === true ? ', or `never`' : ''}`;
    case 'choice':
    case 'choices':
      return spec.choices.map((choice) => `\`${choice}\``).join(', ');
    case 'group':
      return '224.0.1.0 to 239.255.255.255, or an IPv6 group';
    default:
      return '-';
  }
}
