/** Converts `virtual_routes` and `virtual_rules` to the keys `routes` and `rules` of an address. */

import {familyOf} from '../../../base/common/ip-address.ts';
import {firstPriority, readRouting} from '../../../drivers/ip/address/config/routes.ts';
import type {Key, PlannedSection} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {named, ownView, type KeepalivedSource} from './view.ts';

type Kind = 'route' | 'rule';

/** The last address gets them, so that the networks of all gateways are there. */
export function withRoutes(
  source: KeepalivedSource,
  instances: readonly Statement[],
  addresses: readonly PlannedSection[],
): readonly PlannedSection[] {
  const last = addresses.at(-1);
  const address = last?.keys.find(([key]) => key === 'ipname')?.[1];
  const keys = (['route', 'rule'] as const).flatMap((kind): readonly Key[] => {
    const texts = entriesOf(instances, kind).flatMap(
      (entry) => textOf(source, {kind, entry}, address) ?? [],
    );
    return texts.length === 0 ? [] : [[`${kind}s`, texts.join(', ')]];
  });
  return addresses.map((one) => (one === last ? {...one, keys: [...one.keys, ...keys]} : one));
}

function entriesOf(instances: readonly Statement[], kind: Kind): readonly Statement[] {
  return instances
    .flatMap(({body}) => named(body, `virtual_${kind}s`))
    .flatMap(({body}) => body ?? []);
}

function textOf(
  source: KeepalivedSource,
  {kind, entry}: {readonly kind: Kind; readonly entry: Statement},
  address: string | undefined,
): string | null {
  const words = wordsOf(entry);
  const one = readRouting(kind, words, 4);
  if (address === undefined || typeof one === 'string') {
    const why = typeof one === 'string' ? one : 'its service has no address';
    const way = `add an [app#N] section whose start adds the ${kind} and whose stop deletes it`;
    const line = `virtual_${kind}s ${entry.words.join(' ')}`;
    source.notes.missing(entry, `${line}: not imported, because ${why}; ${way}`);
    return null;
  }
  // Where the words name no family, keepalived takes IPv4, and ha that of the address.
  const here = readRouting(kind, words, familyOf(address));
  const family = typeof here !== 'string' && here.family !== one.family ? ['inet'] : [];
  const isRanked = kind === 'route' || hasPriority(entry);
  const priority = isRanked ? [] : ['priority', priorityOf(source, entry)];
  return [...family, ...words, ...priority].join(' ');
}

/** ha puts back whatever vanishes, and never replaces a route of the host. */
function wordsOf({words}: Statement): readonly string[] {
  return words.filter((word) => !['no_track', 'add', 'prepend'].includes(word));
}

function hasPriority({words}: Statement): boolean {
  return words.some((word) => /^(?:priority|preference|pref|order)$/.test(word));
}

/** keepalived counts down through its file, for each family. */
function priorityOf(source: KeepalivedSource, entry: Statement): number {
  const familyIn = (rule: Statement): number => {
    const one = readRouting('rule', wordsOf(rule), 4);
    return typeof one === 'string' ? 4 : one.family;
  };
  const before = ownView(source)
    .statements.flatMap((one) =>
      one.words[0] === 'static_rules' ? (one.body ?? []) : entriesOf([one], 'rule'),
    )
    .filter((one) => !hasPriority(one) && familyIn(one) === familyIn(entry));
  return firstPriority - Math.max(0, before.indexOf(entry));
}
