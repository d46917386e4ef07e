/** The keys of `[ip#N]` by which an address is claimed from a provider. */

import {mustBe, type HostNeeds, type Reading} from '../../../../config/declare/kind.ts';
import {environmentOf, runAsKeys} from '../../../../config/declare/run-as.ts';
import {readStored, storedKeys, type WithStored} from '../../../../config/declare/stored.ts';
import {key} from '../../../../config/read/key.ts';
import {plainWords} from '../../../../config/read/words.ts';
import {providers} from './providers.ts';

export interface Claim {
  /** A name of `providers` with its words, or the two commands. */
  readonly by:
    | {readonly provider: string; readonly words: readonly string[]}
    | Readonly<Record<'claim' | 'holder', readonly string[]>>;
  /** What `holder` prints for this node. */
  readonly machine: string;
  readonly intervalMs: number;
  readonly environment: ReadonlyMap<string, string>;
}

export interface WithClaim extends WithStored {
  readonly claim?: Claim;
}

const own = {scoped: true, ownOnly: true} as const;

export const claimKeys = {
  provider: key.text(
    'The provider from whose API the node [claims the address](reference/providers.md): ' +
      '`aws`, `azure`, `google`, `hetzner` or `openstack`, followed by its arguments, as in ' +
      '`hetzner web-ip`.',
    own,
  ),
  claim: key.command(
    'For any other provider, a command that routes the address to this node.',
    own,
  ),
  holder: key.command(
    'With `claim`, a command that prints the machine to which the address is currently routed.',
    own,
  ),
  machine: key.word("The provider's name for this node.", {...own, otherwise: "the node's name"}),
  holder_interval: key.duration(
    'The maximum interval between two checks of which machine holds the address.',
    {...own, range: ['1s', '1h'], default: '30s'},
  ),
  environment: {
    ...runAsKeys.environment,
    ...own,
    doc: 'Environment variables for the provider commands, as a list of `NAME=VALUE`.',
  },
  configs_environment: {...storedKeys.configs_environment, ...own},
  secrets_environment: {...storedKeys.secrets_environment, ...own},
} as const;

type ClaimReading = Reading<typeof claimKeys>;

/** Null if an error was reported. */
export function readClaim(reading: ClaimReading): WithClaim | null {
  const {values, report, base, node} = reading;
  const first = (['provider', 'claim', 'holder'] as const).find((name) => values.has(name));
  if (first === undefined) {
    for (const name of Object.keys(claimKeys) as (keyof typeof claimKeys)[]) {
      if (!values.has(name)) continue;
      const message = `"${name}" has no effect without "provider" or "claim"`;
      report('HA_CONF_NOT_USED', values.placeOf(name), message, 'Add one, or remove this key.');
    }
    return {};
  }
  if (base.encap || base.standby) {
    const other = base.encap ? 'encap' : 'standby';
    const message = `an address with "${other}" cannot be claimed from a provider`;
    return reading.refuse(first, {message, hint: `Remove "${other}" or "${first}".`});
  }
  const by = first === 'provider' ? readProvider(reading) : readCommands(reading, first);
  const environment = environmentOf(values, report);
  const stored = readStored(values, 'program', reading);
  if (by === null || environment === null || stored === null) return null;
  const machine = values.get('machine') ?? node;
  return {claim: {by, machine, intervalMs: values.get('holder_interval'), environment}, ...stored};
}

function readProvider({values, refuse, node}: ClaimReading): Claim['by'] | null {
  const other = (['claim', 'holder'] as const).find((name) => values.has(name));
  if (other !== undefined) {
    const message = `"provider" has its own commands, so "${other}" would not be used`;
    return refuse(other, {message, hint: 'Remove one of the two.'});
  }
  const text = values.get('provider') ?? '';
  const [provider = '', ...words] = plainWords(text);
  const known = providers.get(provider);
  if (known === undefined) {
    const fault = mustBe('provider', `one of ${[...providers.keys()].join(', ')}`, provider);
    return refuse('provider', {
      ...fault,
      hint: 'For any other provider, set "claim" and "holder".',
    });
  }
  const needed = known.words.filter((word) => !word.startsWith('['));
  const isOption = words.some((word) => word.startsWith('-'));
  if (words.length < needed.length || words.length > known.words.length || isOption) {
    const form = [provider, ...known.words].join(' ');
    const hint = `Write provider = ${form}. Settings of the client go into "environment".`;
    return refuse('provider', {message: `"provider" must have the form ${form}`, hint});
  }
  if (known.machine === undefined || values.has('machine')) return {provider, words};
  const message = `${provider} does not know ${node} by this name, and "machine" is missing`;
  return refuse('provider', {message, hint: `Write machine@${node} = ${known.machine}.`});
}

function readCommands({values, refuse}: ClaimReading, first: 'claim' | 'holder') {
  const [claim, holder] = [values.get('claim'), values.get('holder')];
  if (claim !== null && holder !== null) return {claim, holder};
  if (values.has('claim') && values.has('holder')) return null;
  const [missing, job] =
    first === 'claim'
      ? ['holder', 'prints the machine that the address is routed to']
      : ['claim', 'routes the address to this node'];
  const hint = `Write ${missing} = COMMAND, with a command that ${job}.`;
  return refuse(first, {message: `"${first}" needs the key "${missing}"`, hint});
}

export function claimNeeds({claim}: WithClaim): Required<Pick<HostNeeds, 'scripts' | 'programs'>> {
  if (claim === undefined) return {scripts: [], programs: []};
  const {by} = claim;
  const all =
    'provider' in by ? [providers.get(by.provider)!.client] : [by.claim[0]!, by.holder[0]!];
  const named = [...new Set(all)];
  return {
    scripts: named.filter((one) => one.startsWith('/')),
    programs: named.filter((one) => !one.startsWith('/')),
  };
}
