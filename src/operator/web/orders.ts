/**
 * Commands over HTTP. Each request becomes a command line of `ha`, so it has the same effect as in
 * a terminal, and is refused for the same reasons.
 */

import {parseDuration} from '../../base/common/duration.ts';
import type {Order} from './order-shape.ts';
import type {Role} from './tokens.ts';

interface Verb {
  readonly fields: readonly ('to' | 'why' | 'for')[];
  /**
   * The command-line options that are added if the request has `"confirm": true`. They stand in for
   * the confirmation prompt that `ha` shows in a terminal.
   */
  readonly confirm?: readonly ('force' | 'yes' | 'confirm-stopped' | 'i-have-checked')[];
  readonly role: Role;
  readonly isForLoss?: true;
}

const moving = {confirm: ['yes'], isForLoss: true} as const;
const freezing = {fields: ['why', 'for'], role: 'operate'} as const satisfies Verb;
const plain = {fields: [], role: 'operate'} as const satisfies Verb;

/**
 * The commands that are available over HTTP, for services, nodes and the cluster. The role `admin`
 * is required for cluster-wide commands, and for commands that could cause a split brain.
 */
export const verbs = {
  services: {
    start: {...plain, fields: ['to'], confirm: ['force', 'yes']},
    stop: {...plain, fields: ['why']},
    restart: plain,
    switch: {...plain, fields: ['to'], ...moving},
    clear: {...plain, confirm: ['confirm-stopped', 'yes']},
    takeover: {...plain, confirm: ['yes'], role: 'admin'},
    freeze: freezing,
    unfreeze: plain,
  },
  nodes: {
    'drain': {...freezing, ...moving},
    'undrain': plain,
    'freeze': freezing,
    'unfreeze': plain,
    'confirm-dead': {...plain, confirm: ['i-have-checked'], role: 'admin'},
    'fence': {...plain, confirm: ['yes'], role: 'admin'},
  },
  cluster: {
    freeze: {...freezing, confirm: ['yes'], role: 'admin'},
    unfreeze: {...plain, role: 'admin'},
  },
} as const satisfies Readonly<Record<string, Readonly<Record<string, Verb>>>>;

export type {Order};

export interface OrderLine {
  readonly line: readonly string[];
  readonly role: Role;
  /**
   * True if the client can retry a refused command with `confirm`. That is the case if the command
   * supports `confirm` and the request did not set it.
   */
  readonly mayConfirm: boolean;
  /** True if that only helps where the refusal names a loss. */
  readonly isForLoss: boolean;
}

const waitDefault = '20s';

/** Time limit for a command, ms. */
export function patienceMs({body}: Order): number {
  return parseDuration(body.wait ?? waitDefault)!;
}

/**
 * Matches words such as `allservices`, which make `ha` act on many services at once. They are
 * rejected over HTTP, where a request must name a single service.
 */
const manyServices = /^all(?:up|down|primary|secondary)?services$/;

/** Returns the command line, or what is wrong with the request. */
export function lineOf({scope, name, verb: word, body}: Order): OrderLine | string {
  const known = verbs[scope] as Readonly<Record<string, Verb>>;
  const verb = Object.hasOwn(known, word) ? known[word]! : null;
  if (verb === null) return `unknown command: expected one of ${Object.keys(known).join(', ')}`;
  for (const field of ['to', 'why', 'for'] as const) {
    if (body[field] !== undefined && !verb.fields.includes(field))
      return `${word} does not accept the field "${field}"`;
  }
  if (name !== null && manyServices.test(name))
    return `${name} selects several services, which is not allowed over HTTP: name just one`;
  const isConfirmed = body.confirm === true;
  if (isConfirmed && verb.confirm === undefined)
    return `${word} does not accept the field "confirm"`;
  const options = verb.fields.flatMap((field) => {
    const value = body[field];
    const option = field === 'to' && word === 'start' ? 'node' : field;
    return value === undefined ? [] : [`--${option}=${value}`];
  });
  const line = [
    word,
    ...subjectOf(scope, name, word),
    ...options,
    ...(isConfirmed ? verb.confirm!.map((option) => `--${option}`) : []),
    body.dryRun === true ? '--dry-run' : `--wait=${body.wait ?? waitDefault}`,
    '--json',
  ];
  const mayConfirm = verb.confirm !== undefined && !isConfirmed;
  return {
    line,
    role: isConfirmed ? 'admin' : verb.role,
    mayConfirm,
    isForLoss: verb.isForLoss === true,
  };
}

function subjectOf(scope: Order['scope'], name: string | null, verb: string): readonly string[] {
  if (scope === 'cluster') return ['--all'];
  const isFreeze = verb === 'freeze' || verb === 'unfreeze';
  return scope === 'nodes' && isFreeze ? [`--node=${name!}`] : [name!];
}
