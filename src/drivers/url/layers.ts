/**
 * `check_url` judges a resource that its type finds up, or did so before its answers became
 * unclear. An answer does not show that the resource runs here, and a refusal does not show that it
 * has ended. So the URL can only say "failed": the state is then `unknown`, and never `down`.
 */

import {Deadline, type Driver, type ProbeOutcome} from '../kit.ts';
import {keyOf} from '../kit/resource-groups.ts';
import {askUrl, type Reply} from './ask.ts';

export {askUrl};

export class UrlLayers {
  readonly #started = new Set<string>();
  /** Those whose last clear state was up, and that we have not stopped since. */
  readonly #wasUp = new Set<string>();
  /** During a stop only the end of the resource matters. */
  readonly #stops = new Map<string, Deadline>();
  /**
   * The resources that were found down, and that we have not started since. One that comes up by
   * hand must be reported as up, even if it does not answer: else another node could start it too.
   */
  readonly #byHand = new Map<string, Deadline | null>();

  /** Goes around the layers that collect evidence, so that the URL is none for them. */
  wrap(driver: Driver): Driver {
    return {
      ...driver,
      start: (resource, context) => {
        const key = keyOf({resource, context});
        this.#stops.delete(key);
        this.#byHand.delete(key);
        this.#started.add(key);
        return driver.start(resource, context);
      },
      stop: (resource, context) => {
        const key = keyOf({resource, context});
        this.#started.delete(key);
        this.#wasUp.delete(key);
        this.#stops.set(key, Deadline.in(context.deadlineMs));
        return driver.stop(resource, context);
      },
      probe: async (resource, context) => {
        const key = keyOf({resource, context});
        const deadline = Deadline.in(context.deadlineMs);
        const seen = await driver.probe(resource, context);
        if (seen.state === 'down' && !this.#started.has(key)) {
          this.#stops.delete(key);
          this.#byHand.set(key, null);
        }
        if (seen.state === 'down') this.#wasUp.delete(key);
        if (this.#stops.get(key)?.isOver === false) return seen;
        if (seen.state === 'up') this.#wasUp.add(key);
        else if (!this.#wasUp.has(key) || !isUnclear(seen) || deadline.isOver) return seen;
        if (this.#byHand.get(key) === null) this.#byHand.set(key, Deadline.in(resource.settleMs));
        const reply = await askUrl(resource, {deadline, signal: context.signal});
        if (reply.kind === 'good') this.#byHand.delete(key);
        return judged(seen, reply, this.#byHand.get(key)?.isOver === false);
      },
    };
  }
}

function isUnclear({state, verifiable, broken, frozen, code}: ProbeOutcome): boolean {
  // `busy` is a state between two others, such as a start by its manager.
  const isKnown = broken === true || frozen === true || code === 'timed-out' || code === 'busy';
  return state === 'unknown' && verifiable && !isKnown;
}

function judged(seen: ProbeOutcome, {kind, detail: said}: Reply, isNew: boolean): ProbeOutcome {
  if (kind === 'good') return {...seen, detail: `${seen.detail}; ${said}`};
  const detail = `${seen.detail}, but ${said}`;
  if (kind === 'unasked' || isNew) {
    return {...seen, detail, ...(seen.state === 'up' && {impaired: true})};
  }
  const why = kind === 'bad' ? ({code: 'degraded', broken: true} as const) : {code: kind};
  const runs = seen.state === 'up' && kind !== 'cancelled';
  return {...seen, state: 'unknown', detail, ...why, ...(runs && {ailing: true})};
}
