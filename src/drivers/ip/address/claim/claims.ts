/**
 * Adds the claim from a provider to the driver of addresses. What the provider says never changes
 * the state of an address, so no failure of its API fails a start or stops a service. It only
 * makes the address impaired, or a node not ready. A command such as `ha switch` reads the state of
 * the claim afterwards, and fails if the claim has.
 */

import {actOf, allOf, Deadline, notReady, quotedOutput, ready as isReady} from '../../../kit.ts';
import type {DefinedDriver, DriverContext, DriverHost} from '../../../kit.ts';
import type {IpResource} from '../type.ts';
import {ask, commandOf, type Claimed, type Question, type Reply} from './commands.ts';
import {Pointer} from './pointer.ts';

type IpDriver = DefinedDriver<IpResource>;

/** A start waits so long for its claim, which then goes on beside the other resources, ms. */
const startWaitMs = 10_000;
/** A claim that hangs keeps the next one from being tried, ms. */
const claimMsMax = 60_000;
/** The part of the time of a readiness check that the provider gets. The rest is for its reason. */
const readyShare = 0.9;

interface Kept {
  readonly pointer: Pointer;
  /** Those of the last start or probe. A reload may change both. */
  resource: Claimed;
  context: DriverContext;
  isStopping: boolean;
}

const isClaimed = (resource: IpResource): resource is Claimed => resource.claim !== undefined;

export function withClaims(host: DriverHost, plain: IpDriver): IpDriver & {close(): void} {
  const {start, stop, probe, ready, close} = new Claims(host, plain);
  return {
    ...plain,
    start,
    stop,
    probe,
    ready,
    close,
    describe: (one, action) => [...plain.describe(one, action), ...linesOf(one, action)],
    foresee: async (one, action, context) => [
      ...(await plain.foresee!(one, action, context)),
      ...linesOf(one, action),
    ],
  };
}

/** The claim as a dry run and the log show it. */
function linesOf(resource: IpResource, action: 'start' | 'stop'): readonly string[] {
  if (action === 'stop' || !isClaimed(resource)) return [];
  return [quotedOutput(commandOf(resource.claim, 'claim').join(' '), 400)];
}

class Claims {
  readonly #host: DriverHost;
  readonly #plain: IpDriver;
  /** By `ipname`. */
  readonly #kept = new Map<string, Kept>();

  constructor(host: DriverHost, plain: IpDriver) {
    this.#host = host;
    this.#plain = plain;
    host.announcer?.follow((concerns) => {
      for (const {pointer, context} of this.#kept.values()) {
        if (concerns(context.service.name)) pointer.again();
      }
    });
  }

  readonly start: IpDriver['start'] = async (resource, context) => {
    const deadline = Deadline.in(context.deadlineMs);
    const outcome = await this.#plain.start(resource, context);
    if (outcome.kind !== 'done' || !isClaimed(resource) || context.signal.aborted) return outcome;
    const {pointer} = this.#keep(resource, context);
    // The address comes back, and no other node has had it. Its clients must not wait for the API.
    if (context.resumes === true || context.patient === true) {
      pointer.found();
      pointer.again();
      return outcome;
    }
    context.log(linesOf(resource, 'start')[0]!);
    const wait = Deadline.in(Math.min(startWaitMs, deadline.leftMs / 2));
    await wait.race(pointer.take(), undefined, context.signal);
    const {fault} = pointer;
    if (this.#host.announcer === undefined) this.#forget(resource);
    const detail = `${outcome.detail}, ${fault === null ? 'and is claimed' : `but ${fault}`}`;
    return {...outcome, detail, durationMs: deadline.spentMs};
  };

  readonly stop: IpDriver['stop'] = async (resource, context) => {
    const kept = this.#kept.get(resource.name);
    kept?.pointer.leave();
    if (kept !== undefined) kept.isStopping = true;
    try {
      return await this.#plain.stop(resource, context);
    } finally {
      this.#forget(resource);
    }
  };

  /** Never waits for the provider. Without a daemon nobody asks it. */
  readonly probe: IpDriver['probe'] = async (resource, context) => {
    const seen = await this.#plain.probe(resource, context);
    const kept = this.#kept.get(resource.name);
    if (kept !== undefined && (kept.isStopping || this.#isOfOther(kept, context))) return seen;
    if (seen.state === 'down' || !isClaimed(resource)) this.#forget(resource);
    if (seen.state !== 'up' || !isClaimed(resource) || !this.#host.announcer) return seen;
    const {pointer} = this.#keep(resource, context);
    pointer.found();
    const {fault} = pointer;
    if (fault === null) return seen;
    // An alarm would advise the owner to remove its address.
    const {removal: _, ...owned} = seen;
    const isOwner = this.#host.announcer.mayHold(context.service.name);
    const detail = `${seen.detail}, but ${fault}`;
    const effect = pointer.isElsewhere ? {unserved: detail} : {impaired: true as const};
    return {...(isOwner ? owned : seen), ...effect, detail};
  };

  readonly ready: IpDriver['ready'] = async (resource, context) => {
    const deadline = Deadline.in(context.deadlineMs);
    const own = await this.#plain.ready(resource, context);
    // A start that was refused waits for this answer, and the provider refuses no start.
    if (!isClaimed(resource) || own.word === 'not-ready' || !context.isElsewhere) return own;
    const deadlineMs = deadline.leftMs * readyShare;
    const reply = await this.#ask(resource, {...context, deadlineMs}, 'ready');
    if (typeof reply === 'string')
      return notReady(`${resource.name} could not be claimed: ${reply}`);
    return allOf(own, isReady('the provider answers'));
  };

  readonly close = (): void => {
    for (const {pointer} of this.#kept.values()) pointer.leave();
    this.#kept.clear();
  };

  /** Two services may share an address, of which only one runs. */
  #isOfOther({context: {service}}: Kept, asking: DriverContext): boolean {
    const {name} = asking.service;
    return name !== service.name && this.#host.announcer?.mayHold(name) === false;
  }

  async #ask(resource: Claimed, context: DriverContext, question: Question): Promise<Reply> {
    const act = actOf(this.#host, resource, context);
    const target = resource.address ? null : await this.#plain.killTarget?.(resource, context);
    const address = resource.address?.text ?? target?.addresses?.[0]?.address;
    if (address === undefined) return `the name ${resource.name} has no address`;
    return ask(act, question, address);
  }

  #keep(resource: Claimed, context: DriverContext): Kept {
    const known = this.#kept.get(resource.name);
    if (known !== undefined) return Object.assign(known, {resource, context});
    const {announcer, recheck} = this.#host;
    const pointer = new Pointer({
      ask: (question, signal) => {
        const {startMs, probeMs} = kept.resource;
        const deadlineMs = question === 'claim' ? Math.min(startMs, claimMsMax) : probeMs;
        return this.#ask(kept.resource, {...kept.context, deadlineMs, signal}, question);
      },
      settings: () => kept.resource.claim,
      mayClaim: () => announcer?.mayHold(kept.context.service.name) === true,
      changed(fault) {
        const {name} = kept.context.service;
        if (fault !== null) announcer?.warn(`${name}: ${resource.name} is up, but ${fault}`);
        recheck?.(name, kept.resource.rid);
      },
    });
    const kept: Kept = {pointer, resource, context, isStopping: false};
    this.#kept.set(resource.name, kept);
    this.#host.claims?.set(resource.name, () => pointer.state);
    return kept;
  }

  #forget(resource: IpResource): void {
    this.#kept.get(resource.name)?.pointer.leave();
    this.#kept.delete(resource.name);
    this.#host.claims?.delete(resource.name);
  }
}
