/** Shows states as a symbol and a word, so that they can be recognized without colour. */

import type {JSX} from 'preact';

type Tone = 'good' | 'warn' | 'bad' | 'rest' | 'unknown';
type Shape = 'full' | 'ring' | 'half' | 'cross' | 'bars' | 'question';

interface Look {
  readonly tone: Tone;
  readonly shape: Shape;
}

const looks: Readonly<Record<string, Look>> = {
  'STARTED': {tone: 'good', shape: 'full'},
  'STOPPED': {tone: 'rest', shape: 'ring'},
  'START_READY': {tone: 'warn', shape: 'half'},
  'STARTING': {tone: 'warn', shape: 'half'},
  'STOPPING': {tone: 'warn', shape: 'half'},
  'START_FAILED': {tone: 'bad', shape: 'cross'},
  'STOP_FAILED': {tone: 'bad', shape: 'cross'},
  'FROZEN_START': {tone: 'warn', shape: 'bars'},
  'FROZEN_STOP': {tone: 'rest', shape: 'bars'},
  'STARTED, frozen': {tone: 'warn', shape: 'bars'},
  'STOPPED, frozen': {tone: 'rest', shape: 'bars'},
  'STOPPED by operator': {tone: 'rest', shape: 'bars'},
  'STANDBY': {tone: 'good', shape: 'ring'},
  'STANDBY, frozen': {tone: 'warn', shape: 'bars'},
  'alive': {tone: 'good', shape: 'full'},
  'degraded': {tone: 'warn', shape: 'half'},
  'joining': {tone: 'warn', shape: 'half'},
  'left': {tone: 'warn', shape: 'ring'},
  'silent': {tone: 'bad', shape: 'cross'},
  'dead': {tone: 'bad', shape: 'cross'},
  'off': {tone: 'rest', shape: 'ring'},
  'only receives': {tone: 'warn', shape: 'half'},
  'only sends': {tone: 'warn', shape: 'half'},
  'up': {tone: 'good', shape: 'full'},
  'down': {tone: 'bad', shape: 'cross'},
};

const levelTones: Readonly<Record<string, Tone>> = {
  'OK': 'good',
  'UNPROTECTED': 'warn',
  'DEGRADED': 'warn',
  'NOT READY': 'warn',
  'FROZEN': 'warn',
  'JOINING': 'warn',
  'CHANGING': 'warn',
  'JEOPARDY': 'warn',
};

const unknown: Look = {tone: 'unknown', shape: 'question'};

export function lookOf(word: string): Look {
  return Object.hasOwn(looks, word) ? looks[word]! : unknown;
}

/**
 * Returns the colour for the level in the status headline. `UNKNOWN`, `DUAL_ACTIVE`, `DOWN`,
 * `ALARM` and any unrecognised level are shown as bad.
 */
export function levelTone(level: string): Tone {
  return Object.hasOwn(levelTones, level) ? levelTones[level]! : 'bad';
}

const drawings: Readonly<Record<Shape, () => JSX.Element>> = {
  full: () => <circle cx="8" cy="8" r="6" fill="currentColor" />,
  ring: () => <circle cx="8" cy="8" r="5" fill="none" stroke="currentColor" stroke-width="2" />,
  half: () => (
    <g fill="currentColor">
      <circle cx="8" cy="8" r="5" fill="none" stroke="currentColor" stroke-width="2" />
      <path d="M8 3a5 5 0 0 1 0 10z" />
    </g>
  ),
  cross: () => <path d="M3 3l10 10M13 3L3 13" stroke="currentColor" stroke-width="3" />,
  bars: () => <path d="M5 3v10M11 3v10" stroke="currentColor" stroke-width="3" />,
  question: () => (
    <g fill="none" stroke="currentColor" stroke-width="2">
      <path d="M5 6a3 3 0 1 1 3 3v2M8 13v1.5" />
    </g>
  ),
};

export function Mark({shape}: {readonly shape: Shape}): JSX.Element {
  return (
    <svg class="mark" viewBox="0 0 16 16" aria-hidden="true">
      {drawings[shape]()}
    </svg>
  );
}

interface StateProps {
  readonly word: string;
  /** Text after the word, such as `(step 2 of 4)`. */
  readonly more?: string;
}

export function State({word, more = ''}: StateProps): JSX.Element {
  const {tone, shape} = lookOf(word);
  // `ha status` uses the same word for this state of a node.
  const shown = word === 'silent' ? 'unreachable' : word;
  return (
    <span class={`state ${tone}`}>
      <Mark shape={shape} />
      {more === '' ? shown : `${shown} ${more}`}
    </span>
  );
}
