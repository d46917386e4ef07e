/**
 * "Ended" needs evidence. A check also fails if its program hangs, and the work of a client goes on
 * without it. So while such a resource is up, this layer notes whether we hold its program. Later
 * it marks a "down" as `unproven`, unless a stop has succeeded or the program's processes are gone.
 */

import type {Client} from '../../base/common/clients.ts';
import type {KillTarget, ProcessId} from '../../base/common/kill-target.ts';
import {BootFolder} from '../../base/host/boot-folder.ts';
import {findProcesses, firstOf} from '../../base/host/find-processes.ts';
import {exists, isSame} from '../../base/host/process-facts.ts';
import {system} from '../../base/os/system.ts';
import {answer, Deadline} from '../kit.ts';
import type {Driver, DriverContext, DriverHost, ProbeOutcome, ResourceConfig} from '../kit.ts';
import type {StepOutcome} from '../kit.ts';
import {findClient} from '../kit/find-client.ts';
import {keyOf, marksOf, type ResourceGroups} from '../kit/resource-groups.ts';
import {outOfSight, Sightings, sightMsMax, type Sighting} from '../kit/sightings.ts';
import {traitsOf} from '../traits.ts';
import type {TrackedDrivers} from './tracked-driver.ts';

interface Order {
  readonly resource: ResourceConfig;
  readonly context: DriverContext;
}

/** The time for which the wrapper of a client that has died may still be cleaning up, in ms. */
const wrapperEndMs = 5_000;

const unproven = true;
const putBack = 'Put the file back, or correct the section and run: ha apply';

export class Evidence {
  readonly #host: DriverHost;
  readonly #groups: ResourceGroups;
  readonly #tracked: TrackedDrivers;
  readonly #sightings: Sightings;
  /** The looks that are under way. No probe that says "up" waits for one. */
  readonly #looks = new Map<string, Promise<void>>();
  readonly #stopping = new Set<string>();
  /** After a stop that has succeeded: for how long the program may still be on its way down. */
  readonly #stopped = new Map<string, Deadline>();
  /** The resources whose client has ended while other processes of theirs still run. */
  readonly #outliving = new Map<string, Deadline>();

  constructor(host: DriverHost, groups: ResourceGroups, tracked: TrackedDrivers) {
    this.#host = host;
    this.#groups = groups;
    this.#tracked = tracked;
    this.#sightings = new Sightings(new BootFolder(host.environment?.['HA_STATE'], 'trees'));
  }

  demand(driver: Driver, config: ResourceConfig): Driver {
    // The stop of a primary ends with that of its instance, unless it is seen as a standby.
    const isAsked = traitsOf(config).mayHide === true && config.part !== 'primary';
    if (!isAsked || config.tags.includes('noaction')) return driver;
    return {
      ...driver,
      probe: async (resource, context) => {
        const seen = await this.#probe(driver, {resource, context});
        return (await this.#ails({resource, context}, seen)) ? {...seen, ailing: true} : seen;
      },
      start: (resource, context) => this.#start(driver, {resource, context}),
      stop: (resource, context) => this.#stop(driver, {resource, context}),
      ...(driver.clear && {
        clear: async (resource, context, graceMs) => {
          const client = await this.#clientNow({resource, context});
          const outcome = await driver.clear!(resource, context, graceMs);
          return this.#isCut({resource, context}, client, outcome)
            ? cut(client!, outcome)
            : outcome;
        },
      }),
      ...(driver.killTarget && {
        killTarget: (resource, context) => this.#killTarget(driver, {resource, context}),
      }),
    };
  }

  async #probe(driver: Driver, order: Order): Promise<ProbeOutcome> {
    const {resource, context} = order;
    const key = keyOf(order);
    const stopped = this.#stopped.get(key);
    // The program may end right after its check.
    const wasHeld = this.#tracked.holdsAll(order);
    const {client, roots = []} = (await this.#sightings.read(key)) ?? {};
    const seen = await driver.probe(resource, {...context, ...(client && {client})});
    if (seen.missing === true) return {...seen, detail: `${seen.detail}. ${putBack}`};
    if (seen.state === 'up') this.#beginLook(order, wasHeld);
    if (seen.broken === true && client) this.#sightings.keep(key, {roots, client});
    if (seen.state !== 'down' && seen.verifiable) return seen;
    await this.#looked(key);
    if (stopped !== undefined && this.#stopped.delete(key)) {
      this.#sightings.keep(key, null);
      return seen;
    }
    const sighting = await this.#sightings.read(key);
    if (seen.verifiable) return (await this.#mayRun(order, sighting)) ? {...seen, unproven} : seen;
    if (sighting === null || sighting.client !== undefined) return seen;
    const detail = `the check that has found it up is gone. ${putBack}`;
    return {...answer('unknown', detail, 'absent'), missing: true};
  }

  /** A type that watches its own main process says itself whether that runs. */
  async #ails(order: Order, {state, broken, code}: ProbeOutcome): Promise<boolean> {
    const fails = state === 'down' || broken === true || code === 'timed-out';
    if (!fails || code === 'busy' || traitsOf(order.resource).staysDown === true) return false;
    return this.#tracked.holdsAll(order);
  }

  #start(driver: Driver, order: Order): Promise<StepOutcome> {
    const {resource, context} = order;
    const key = keyOf(order);
    this.#stopped.delete(key);
    this.#outliving.delete(key);
    const client = traitsOf(resource).clientOf?.(resource);
    // It may hand its work over and exit before any probe has seen it.
    if (client?.relays === false) this.#sightings.keep(key, {...outOfSight, client});
    // The service was stopped here, if only by the word of an operator.
    else if (context.proof !== undefined) this.#sightings.keep(key, null);
    return driver.start(resource, context);
  }

  async #stop(driver: Driver, order: Order): Promise<StepOutcome> {
    const {resource, context} = order;
    const key = keyOf(order);
    this.#stopped.delete(key);
    this.#stopping.add(key);
    try {
      const [live, sighting] = await Promise.all([
        this.#clientNow(order),
        this.#looked(key).then(() => this.#sightings.read(key, {isFresh: true})),
      ]);
      if (live !== null) this.#sightings.keep(key, {...outOfSight, client: live});
      // A client that has ended already passes nothing on.
      const client = live ?? (sighting?.client && {...sighting.client, relays: false});
      const outcome = await driver.stop(resource, {...context, ...(client && {client})});
      if (outcome.code === 'not-run') return {...outcome, detail: `${outcome.detail}. ${putBack}`};
      if (outcome.kind !== 'done') return outcome;
      const wasCut = live === null && sighting?.isCut === true;
      if (client && (wasCut || this.#isCut(order, live, outcome))) return cut(client, outcome);
      if (outcome.code !== 'nothing-to-do') this.#stopped.set(key, Deadline.in(resource.stopMs));
      return outcome;
    } finally {
      this.#stopping.delete(key);
    }
  }

  /**
   * Notes it if the client was still waiting for the work when it got SIGKILL. No stop counts from
   * then on, until the check has shown that it sees the work.
   */
  #isCut(order: Order, client: Client | null, {code}: StepOutcome): boolean {
    if (client?.relays !== true || code !== 'signalled') return false;
    this.#stopped.delete(keyOf(order));
    this.#sightings.keep(keyOf(order), {...outOfSight, client, isCut: true});
    return true;
  }

  /** To kill or to freeze a client does nothing to its work. */
  async #killTarget(driver: Driver, order: Order): Promise<KillTarget> {
    const {resource, context} = order;
    const killTarget = await driver.killTarget!(resource, context);
    if (!killTarget.isWhole || resource.encap) return killTarget;
    const client =
      traitsOf(resource).clientOf?.(resource) ??
      (await this.#clientNow(order)) ??
      (await this.#sightings.read(keyOf(order)))?.client;
    const {suspend: _suspend, ...rest} = killTarget;
    return client === undefined ? killTarget : {...rest, isWhole: false};
  }

  #beginLook(order: Order, wasHeld: Promise<boolean>): void {
    const key = keyOf(order);
    const isEnding = this.#stopping.has(key) || this.#stopped.get(key)?.isOver === false;
    if (isEnding || this.#looks.has(key)) return;
    this.#stopped.delete(key);
    const look = this.#sight(order, wasHeld)
      .catch(() => outOfSight)
      .then((sighting) => this.#sightings.keep(key, sighting))
      .finally(() => this.#looks.delete(key));
    this.#looks.set(key, look);
  }

  async #looked(key: string): Promise<void> {
    const look = this.#looks.get(key);
    if (look !== undefined) await Deadline.in(sightMsMax).race(look);
  }

  /** Where the program of a resource is that is up. Null if its cgroup holds it. */
  async #sight(order: Order, wasHeld: Promise<boolean>): Promise<Sighting | null> {
    if (order.resource.encap) return outOfSight;
    const isHeld = (await wasHeld) || (await this.#tracked.holdsAll(order));
    const last = await this.#sightings.read(keyOf(order));
    // The search may take longer than a stop waits for it.
    if (!isHeld && last === null) this.#sightings.keep(keyOf(order), outOfSight);
    const roots = isHeld ? [] : await this.#rootsOf(order, last);
    const pids = [...this.#groups.pidsOf(order), ...roots.map(({pid}) => pid)];
    const live = await findClient(pids);
    const client = live ?? (last?.client && !this.#outlivesClient(order) ? last.client : null);
    if (live !== null || !client) this.#outliving.delete(keyOf(order));
    if (client) return {roots, client};
    return isHeld ? null : {roots};
  }

  /**
   * True if the resource goes on running without the client that it once had, which shows that the
   * client was only a step of its start. A wrapper also outlives its client, but only briefly, and
   * the work of that client may still run.
   */
  #outlivesClient(order: Order): boolean {
    if (this.#groups.pidsOf(order).length === 0) return false;
    const until = this.#outliving.get(keyOf(order)) ?? Deadline.in(wrapperEndMs);
    this.#outliving.set(keyOf(order), until);
    return until.isOver;
  }

  /** A search reads the whole table of processes, so one that has found nothing is the last. */
  async #rootsOf(order: Order, last: Sighting | null): Promise<readonly ProcessId[]> {
    if (this.#groups.pidsOf(order).length > 0) return [];
    if (last !== null && (await living(last.roots)) === last.roots.length) return last.roots;
    return firstOf(await this.#marked(order)).map(({pid, started}) => ({pid, started}));
  }

  async #marked(order: Order) {
    const found = await findProcesses([{marks: marksOf(this.#host, order, 'start'), leader: null}]);
    if (!found.ok) throw new Error(found.error);
    return found.value;
  }

  async #clientNow(order: Order): Promise<Client | null> {
    try {
      const {roots = []} = (await this.#sightings.read(keyOf(order))) ?? {};
      return await findClient([...this.#groups.pidsOf(order), ...roots.map(({pid}) => pid)]);
    } catch {
      return null; // The processes can not be read, which must not prevent the stop.
    }
  }

  /** False if we have held or known the processes of the program, and none of them is left. */
  async #mayRun(order: Order, sighting: Sighting | null): Promise<boolean> {
    try {
      if (this.#groups.pidsOf(order).length > 0) return true;
      if (sighting === null) return false;
      if (sighting.client !== undefined || sighting.roots.length === 0) return true;
      return (await living(sighting.roots)) + (await this.#marked(order)).length > 0;
    } catch {
      return true; // The processes can not be read.
    }
  }
}

async function living(roots: readonly ProcessId[]): Promise<number> {
  const found = await Promise.all(roots.map(({pid}) => system.processes.factsOf(pid)));
  return found.filter((one, at) => one !== null && exists(one) && isSame(one, roots[at]!)).length;
}

function cut({name}: Client, outcome: StepOutcome): StepOutcome {
  const detail = `"${name}" had to be killed, and what it has started may still run`;
  return {...outcome, kind: 'unknown', code: 'no-proof', detail};
}
