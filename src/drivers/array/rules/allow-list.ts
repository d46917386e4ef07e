/**
 * Decides which service may send which command to which array. The command must match word for
 * word.
 */

import type {ProxyRule} from '../config/proxy/proxy-file.ts';
import type {ProxyRequest} from './proxy-wire.ts';

export interface AllowList {
  allows(request: ProxyRequest): boolean;
}

/**
 * Builds the allow list from the proxy's rules. A client's uuid acts as its password, so the time
 * that a lookup takes must not reveal how much of a guessed uuid is right. For this reason the list
 * is indexed by a hash (`digest`) of service, uuid and array, not by the plain values.
 */
export function allowList(
  rules: readonly ProxyRule[],
  digest: (text: string) => string,
): AllowList {
  const keyOf = ({service, uuid, array}: Omit<ProxyRule, 'commands'>): string =>
    digest(JSON.stringify([service, uuid, array]));
  const allowed = new Map<string, Set<string>>();
  for (const rule of rules) {
    const key = keyOf(rule);
    const commands = allowed.get(key) ?? new Set();
    for (const command of rule.commands) commands.add(command);
    allowed.set(key, commands);
  }
  return {
    allows: (request) => allowed.get(keyOf(request))?.has(request.command) === true,
  };
}
