/** Runs the two commands of a claimed address, and says why one has failed and what helps. */

import {fileURLToPath} from 'node:url';
import {saidBy} from '../../../../base/common/said-by.ts';
import {call, lastLine, sentence, succeeded, type Act, type Ran} from '../../../kit.ts';
import {storedVariables, withStored} from '../../../kit/stored.ts';
import type {IpResource} from '../type.ts';
import type {Claim} from '../config/claim-keys.ts';

export type Claimed = IpResource & {readonly claim: Claim};

/** `ready` is `holder` on a node that does not run the service. */
export type Question = 'claim' | 'holder' | 'ready';

/** `said` is the last line of the output. A string is a fault, with the cause and the remedy. */
export type Reply = {readonly said: string} | string;

const shipped = fileURLToPath(new URL('../../../../../conf/providers/', import.meta.url));
const machineCharsMax = 300;

export function commandOf({by}: Claim, question: Question): readonly string[] {
  if ('provider' in by) return [shipped + by.provider, question, ...by.words];
  return question === 'claim' ? by.claim : by.holder;
}

/**
 * No call is recorded as an action: it may be repeated, and one that outlives its daemon must not
 * make the next daemon doubt the service.
 */
export async function ask(act: Act<Claimed>, question: Question, address: string): Promise<Reply> {
  const {claim} = act.resource;
  const stored = await storedVariables(act.resource, act.context);
  if (stored.fault !== null) return `${stored.fault}. Run: ha check`;
  const {environment, hidden} = withStored(claim.environment, stored);
  const result = await call({
    ...act,
    action: 'status',
    name: question,
    argv: commandOf(claim, question),
    environment: {...environment, HA_ADDRESS: address, HA_MACHINE: claim.machine},
    hidden,
  });
  if (succeeded(result)) return {said: lastLine(result.stdout, machineCharsMax)};
  const name = question === 'claim' ? question : 'holder';
  return `${saidBy(act.host.node, adviceFor(result))} (${sentence(name, result)})`;
}

/** The first that fits counts. Some APIs throttle, or refuse a clock, with the code 403. */
const advice: readonly (readonly [RegExp, string])[] = [
  [
    /\b429\b|throttl|rate.?limit|RequestLimit|too ?many ?requests/i,
    'the provider is rate-limiting requests. Raise holder_interval, or find what else uses ' +
      'up the limit',
  ],
  [
    /RequestExpired|skew|signature (?:expired|not yet current)|not yet valid/i,
    "the provider rejects the request's timestamp. Set this node's clock",
  ],
  [
    /\b40[13]\b|unauth|authenticat|authoriz|AuthFailure|forbidden|credential|\blogin\b|token/i,
    'the provider rejects the credentials. Renew them on this node, and check their permissions',
  ],
  [
    /\b404\b|not.?found|does not exist/i,
    'the provider does not recognize a name. Check the address and "machine" in this section',
  ],
];

export function adviceFor(result: Pick<Ran, 'kind' | 'code' | 'stdout' | 'stderr'>): string {
  const {kind, code, stdout, stderr} = result;
  if (kind === 'spawn-failed' || code === 126 || code === 127) {
    return "the provider's client program cannot run. Install it on this node";
  }
  if (kind === 'timed-out') {
    return (
      'the provider does not answer in time. Check the network ' +
      'path to its API, and the timeout'
    );
  }
  // A failure to connect quotes the URL, which may have any of the words above.
  const text = `${stderr}\n${stdout}`.replaceAll(/https?:\/\/\S+|\burl: \S+/g, '');
  const found = advice.find(([pattern]) => pattern.test(text));
  return (
    found?.[1] ??
    'the request to the provider fails. Check the network path to its API, and its status page'
  );
}
