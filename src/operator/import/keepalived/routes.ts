/**
 * Converts the routes that keepalived moves together with the addresses. Each of them becomes a
 * resource that calls `ip route`.
 */

import type {PlannedSection} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {named, type KeepalivedSource} from './view.ts';

/** Route options that take one argument and are the same in keepalived.conf and in `ip route`. */
const shared = ['via', 'dev', 'src', 'table', 'metric', 'scope', 'proto', 'mtu'];
const renamed: Readonly<Record<string, string>> = {gw: 'via', protocol: 'proto'};

export function routesOf(
  {notes}: KeepalivedSource,
  instances: readonly Statement[],
): readonly PlannedSection[] {
  const entries = instances
    .flatMap(({body}) => named(body, 'virtual_routes'))
    .flatMap(({body}) => body ?? []);
  const routes = entries.flatMap((entry) => {
    const route = routeOf(entry.words);
    if (route !== null) return [route];
    const text =
      `virtual_routes ${entry.words.join(' ')}: this route was not imported; add an [app#N] ` +
      'section whose start command adds the route and whose stop command deletes it';
    notes.missing(entry, text);
    return [];
  });
  return routes.map(({target, rest, family}, at) => ({
    name: `app#${at + 1}`,
    keys: [
      ['start', `ip ${family} route replace ${target} ${rest}`],
      ['stop', `ip ${family} route delete ${target} ${rest}`],
      ['check', `/bin/sh -c 'ip ${family} route show ${target} ${rest} | grep -q .'`],
    ],
  }));
}

interface Route {
  readonly target: string;
  readonly rest: string;
  readonly family: '-4' | '-6';
}

function routeOf(words: readonly string[]): Route | null {
  let target: string | null = null;
  const rest: string[] = [];
  for (let at = 0; at < words.length; at += 1) {
    const word = renamed[words[at]!] ?? words[at]!;
    if (word === 'no_track') continue;
    if (shared.includes(word)) {
      const value = words[(at += 1)];
      if (value === undefined || !/^[\w.:/-]+$/.test(value)) return null;
      rest.push(word, value);
    } else if (target === null && (word === 'to' || /^(?:default|[\da-fA-F.:/]+)$/.test(word))) {
      target = word === 'to' ? (words[(at += 1)] ?? '') : word;
    } else return null;
  }
  if (target === null || !/^(?:default|[\da-fA-F.:/]+)$/.test(target)) return null;
  const isSix = [target, ...rest].some((word) => word.includes(':'));
  return {target, rest: rest.join(' '), family: isSix ? '-6' : '-4'};
}
