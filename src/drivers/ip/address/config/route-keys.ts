/** The keys `routes` and `rules` of `[ip#N]`. */

import type {IpAddress} from '../../../../base/common/ip-address.ts';
import type {Reading} from '../../../../config/declare/kind.ts';
import {quote} from '../../../../config/findings/findings.ts';
import {key} from '../../../../config/read/key.ts';
import {readRouting, type Routing} from './routes.ts';

export const routeKeys = {
  routes: key.text(
    '[Routes](#routes-and-rules) that are added and removed together with the address, ' +
      'separated by commas. An example is `default via 192.0.2.1`.',
    {scoped: true, ownOnly: true, emptyIsValue: true},
  ),
  rules: key.text(
    'Routing rules that are added and removed together with the address, separated by commas. ' +
      'An example is `from 192.0.2.10 table 100`.',
    {scoped: true, ownOnly: true, emptyIsValue: true},
  ),
} as const;

export interface Routed {
  readonly routes?: readonly Routing[];
  readonly rules?: readonly Routing[];
}

const examples = {
  route: 'default via 192.0.2.1 dev eth0, 198.51.100.0/24 dev eth1 table 100',
  rule: 'from 192.0.2.10 table 100, fwmark 7 table 100 priority 500',
};

/** Null after an error. */
export function readRouted(
  address: IpAddress | null,
  {values, refuse, base}: Pick<Reading<typeof routeKeys>, 'values' | 'refuse' | 'base'>,
): Routed | null {
  const routed: Partial<Record<keyof Routed, Routing[]>> = {};
  for (const kind of ['route', 'rule'] as const) {
    const name = `${kind}s` as const;
    const texts = (values.get(name) ?? '').split(',').map((one) => one.trim());
    for (const text of texts.filter((one) => one !== '')) {
      if (base.encap) {
        const message = `an address inside a container cannot have "${name}"`;
        return refuse(name, {message, hint: 'Set them in the container.'});
      }
      const one = readRouting(kind, text.split(/\s+/), address?.family ?? 4);
      if (typeof one === 'string') {
        const hint = `Write the words of "ip ${kind} add": ${name} = ${examples[kind]}`;
        return refuse(name, {message: `the ${kind} ${quote(text)} is wrong: ${one}`, hint});
      }
      (routed[name] ??= []).push(one);
    }
  }
  return routed;
}
