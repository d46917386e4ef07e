/**
 * Declares a key: `key.path('What it means.', {scoped: true})`. Its TypeScript type, default,
 * checks, completion and row of the manual come from this. key-spec.ts explains the options.
 */

import {parseDuration} from '../../base/common/duration.ts';
import type {Fault, KeySpec, KeyValue} from './key-spec.ts';

type Type = KeySpec['type'];

type Options<Of extends Type, Value = KeyValue<{type: Of}>, Default = Value> = Omit<
  KeySpec & {readonly type: Of},
  'type' | 'doc' | 'default' | 'check' | 'min' | 'max' | 'minMs' | 'maxMs'
> & {readonly default?: Default; readonly check?: (value: Value) => Fault | null};

/** Makes a misspelt option an error of the compiler. */
type Only<Given, Known> = Given & NoInfer<Record<Exclude<keyof Given, keyof Known>, never>>;

type Declared<Of extends Type, Given> = {readonly type: Of; readonly doc: string} & Given;

function plain<Of extends Type>(type: Of) {
  return <const Given extends Options<Of> | object = object>(
    doc: string,
    options?: Only<Given, Options<Of>> & Options<Of>,
  ) => ({type, doc, ...options}) as unknown as Declared<Of, NoInfer<Given>>;
}

/** Milliseconds, or a text as in a file: `5m`. */
type Time = number | string;
type DurationOptions = Options<'duration', number, Time> & {readonly range: readonly [Time, Time]};
type InMs<Given> = {readonly [Name in keyof Given]: Name extends 'default' ? number : Given[Name]};

function duration<const Given extends DurationOptions>(
  doc: string,
  options: Only<Given, DurationOptions>,
): Declared<'duration', InMs<NoInfer<Given>>> & {readonly minMs: number; readonly maxMs: number} {
  const {range, default: time}: DurationOptions = options;
  const given = {...options, ...(time === undefined ? {} : {default: msOf(time)})} as InMs<Given>;
  return {type: 'duration', doc, ...given, minMs: msOf(range[0]), maxMs: msOf(range[1])};
}

function msOf(time: Time): number {
  if (typeof time === 'number') return time;
  const parsed = parseDuration(time);
  if (parsed === null) throw new RangeError(`"${time}" is not a duration`);
  return parsed;
}

type IntegerOptions = Options<'integer'> & {readonly range: readonly [number, number]};

function integer<const Given extends IntegerOptions>(
  doc: string,
  options: Only<Given, IntegerOptions>,
): Declared<'integer', NoInfer<Given>> & {readonly min: number; readonly max: number} {
  const given: Given = options;
  return {type: 'integer', doc, ...given, min: given.range[0], max: given.range[1]};
}

export const key = {
  duration,
  integer,
  address: plain('address'),
  addresses: plain('addresses'),
  boolean: plain('boolean'),
  choice: plain('choice'),
  choices: plain('choices'),
  command: plain('command'),
  file: plain('file'),
  group: plain('group'),
  inside: plain('inside'),
  instances: plain('instances'),
  ip: plain('ip'),
  name: plain('name'),
  names: plain('names'),
  path: plain('path'),
  paths: plain('paths'),
  period: plain('period'),
  requires: plain('requires'),
  schedule: plain('schedule'),
  size: plain('size'),
  tags: plain('tags'),
  text: plain('text'),
  urls: plain('urls'),
  verb: plain('verb'),
  word: plain('word'),
};
