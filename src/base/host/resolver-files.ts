/** Reads the files that say how this host resolves names: /etc/hosts and /etc/resolv.conf. */

import {readFile} from 'node:fs/promises';

/** A missing file counts as empty, so that only the name servers are asked. */
export function hostsFile(): Promise<string> {
  return readFile('/etc/hosts', 'utf8').catch(() => '');
}

/**
 * A file that cannot be read counts as empty. The defaults then apply: only the name server on this
 * host is asked, and no search domain is added to the name.
 */
export function resolvConf(): Promise<string> {
  return readFile('/etc/resolv.conf', 'utf8').catch(() => '');
}

/** Returns the fully qualified names to query, in the search order of resolv.conf(5). */
export function searched(name: string, conf: string): readonly string[] {
  if (name.endsWith('.')) return [name];
  const lines = conf.split('\n').map((line) => line.trim().split(/\s+/));
  const domains = lines.findLast(([key]) => key === 'search' || key === 'domain')?.slice(1) ?? [];
  const options = lines.filter(([key]) => key === 'options').flat();
  const ndots = Number(options.findLast((one) => /^ndots:\d+$/.test(one))?.slice(6) ?? 1);
  const longer = domains.filter((one) => one !== '.').map((domain) => `${name}.${domain}`);
  return name.split('.').length > ndots ? [name, ...longer] : [...longer, name];
}
