/** Parses the operator's commands in a scenario into engine commands, as `ha` does. */

import type {FreezeInfo} from '../state/saved-state.ts';
import type {Command, Scope} from '../state/types.ts';
import {nodeName, serviceName} from '../base/common/ids.ts';

const freeze: FreezeInfo = {
  by: 'operator',
  why: '',
  since: '2026-01-01T00:00:00Z',
  untilMs: null,
  until: null,
};
const keepMs = 3_600_000;

/**
 * Reads `switch web --to node2`, `freeze --node`, `shutdown --keep` and others. Returns null if the
 * text is not a valid command.
 */
export function parseCommand(text: string): Command | null {
  const [verb = '', ...rest] = text.trim().split(/\s+/);
  const words = rest.filter((word) => !word.startsWith('--'));
  const service = serviceName(words[0] ?? '');
  switch (verb) {
    case 'start':
    case 'stop':
    case 'restart':
    case 'takeover':
    case 'probe':
      return {verb, service};
    case 'switch': {
      const to = rest.indexOf('--to');
      return {
        verb,
        service,
        to: to < 0 ? null : nodeName(rest[to + 1] ?? ''),
        ...(rest.includes('--force') && {force: true}),
      };
    }
    case 'freeze':
      return {verb, scope: scopeOf(rest), freeze};
    case 'unfreeze':
      return {verb, scope: scopeOf(rest)};
    case 'freeze-stop':
    case 'freeze-start':
      return {verb, service, freeze};
    case 'clear':
      return {verb, service, confirmStopped: rest.includes('--confirm-stopped')};
    case 'drain':
      return {verb, freeze};
    case 'undrain':
      return {verb};
    case 'confirm-dead':
    case 'fence':
      return {verb, node: nodeName(words[0] ?? '')};
    case 'shutdown':
      return {verb, keep: rest.includes('--keep'), keepMs};
    default:
      return null;
  }
}

/** The order for all nodes that `ha` makes of a command. Null if it makes none. */
export function forAll(command: Command): Command | null {
  if (command.verb === 'stop')
    return {verb: 'freeze-stop', service: command.service, freeze, on: '*'};
  if (command.verb === 'confirm-dead') return {...command, on: '*'};
  if (command.verb !== 'freeze' && command.verb !== 'unfreeze') return null;
  return command.scope.kind === 'node' ? null : {...command, on: '*'};
}

function scopeOf(words: readonly string[]): Scope {
  if (words.includes('--all')) return {kind: 'cluster'};
  if (words.includes('--node')) return {kind: 'node'};
  return {kind: 'service', service: serviceName(words[0] ?? '')};
}
