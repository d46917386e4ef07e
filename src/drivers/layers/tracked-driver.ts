/**
 * Wraps the driver of a resource that runs the user's commands. It ends what the stop has left, and
 * gives the guard a kill target of the resource's processes.
 */

import {existsSync} from 'node:fs';
import {setImmediate as nextTurn} from 'node:timers/promises';
import {
  joinKillTargets,
  noKillTarget,
  type KillTarget,
  type ProcessSet,
} from '../../base/common/kill-target.ts';
import {answer, begun, timed} from '../kit.ts';
import type {Driver, DriverContext, DriverHost, ProbeOutcome, ResourceConfig} from '../kit.ts';
import type {StepOutcome} from '../kit.ts';
import {endProcesses, processesText} from '../kit/end-processes.ts';
import {BootFolder} from '../../base/host/boot-folder.ts';
import type {ProcessFacts} from '../../base/os/parts/processes.ts';
import {findProcesses, processesWith} from '../../base/host/find-processes.ts';
import {byFreezing} from '../../base/host/freezer.ts';
import {MainProcesses} from '../kit/main-processes.ts';
import {
  isTracked,
  keyOf,
  marksOf,
  type ResourceGroups,
  type Subject,
} from '../kit/resource-groups.ts';
import {endFrozen, frozenVerdict} from '../kit/frozen.ts';
import {instanceOf} from '../../replica/roles.ts';
import {emptiedText} from './presence.ts';
import {traitsOf} from '../traits.ts';
import {factoryOf, loadDrivers} from '../load.ts';
import type {SystemdResource} from '../app/systemd/type.ts';

function ofInstance({resource, context}: Order): Order {
  return {resource: instanceOf(context.service, resource) ?? resource, context};
}

export class TrackedDrivers {
  readonly #host: DriverHost;
  readonly #groups: ResourceGroups;
  readonly #mains: MainProcesses;
  readonly #units: HandedUnits;
  readonly #starting = new Set<string>();
  /** The resources that are being followed, each with the start of a probe that waits its turn. */
  readonly #followed = new Map<string, number | null>();
  /** Whether the group had all processes when a stop began, until it is up again. */
  readonly #stoppedWhole = new Map<string, Promise<boolean>>();
  /** The resources whose processes the last stop could not end. */
  readonly #survived = new Set<string>();

  constructor(host: DriverHost, groups: ResourceGroups) {
    this.#host = host;
    this.#groups = groups;
    this.#units = new HandedUnits(host);
    this.#mains = new MainProcesses(new BootFolder(host.environment?.['HA_STATE'], 'trees'));
  }

  /** Gives the processes of a resource to the one that has adopted it, as after a rename. */
  async pass(from: Subject, to: Subject): Promise<void> {
    await this.#mains.pass(keyOf(from), keyOf(to));
    await this.#groups.move(from, to);
  }

  /** True if the cgroup has the main processes. It is read at the call. */
  async holdsAll(order: Order): Promise<boolean> {
    return (await this.#mains.among(keyOf(order), this.#pidsOf(order))) !== null;
  }

  track(driver: Driver, config: ResourceConfig): Driver {
    const isLeftAlone = config.leftovers === 'keep' || config.tags.includes('noaction');
    if (!isTracked(config) || isLeftAlone) return driver;
    if (config.part === 'primary') return this.#trackPrimary(driver);
    return {
      killTarget: (resource, context) => this.#killTarget({resource, context}),
      ...driver,
      clear: (resource, context, graceMs) => this.#clear(driver, {resource, context}, graceMs),
      start: async (resource, context) => {
        const key = keyOf({resource, context});
        this.#starting.add(key);
        this.#stoppedWhole.delete(key);
        this.#mains.forget(key);
        return this.#act(driver, 'start', {resource, context}).finally(() =>
          this.#starting.delete(key),
        );
      },
      stop: (resource, context) => {
        const order = {resource, context};
        // The stop must not wait for the state directory, where they may have to be read.
        this.#stoppedWhole.set(keyOf(order), this.#isOrWasHeld(order));
        return this.#act(driver, 'stop', order);
      },
      probe: async (resource, context) => {
        const beganMs = performance.now();
        const seen = await this.#probeOrFind(driver, {resource, context});
        if (seen.state === 'up') this.#stoppedWhole.delete(keyOf({resource, context}));
        // A driver with a kill target of its own knows its processes.
        if (seen.state === 'up' && driver.killTarget === undefined)
          void this.#follow({resource, context}, beganMs);
        const left = seen.state === 'down' ? await this.#survivors({resource, context}) : null;
        return left === null ? seen : {...answer('unknown', left, 'busy'), broken: true};
      },
    };
  }

  /** A primary has no processes of its own. The guard ends it by ending its instance. */
  #trackPrimary(driver: Driver): Driver {
    return {
      killTarget: (resource, context) => this.#killTarget(ofInstance({resource, context})),
      ...driver,
      start: async (resource, context) => {
        const instance = ofInstance({resource, context});
        const key = keyOf(instance);
        this.#starting.add(key);
        // A promotion may restart the server.
        if (this.#pidsOf(instance).length === 0 || (await this.holdsAll(instance)))
          this.#mains.forget(key);
        return this.#act(driver, 'start', {resource, context}).finally(() =>
          this.#starting.delete(key),
        );
      },
      stop: (resource, context) => this.#act(driver, 'stop', {resource, context}),
      probe: (resource, context) => this.#probe(driver, {resource, context}),
    };
  }

  async #act(driver: Driver, action: 'start' | 'stop', order: Order): Promise<StepOutcome> {
    const {resource, context} = order;
    const groups = {processes: this.#groups.setsOf(ofInstance(order)), isWhole: false};
    await endFrozen(joinKillTargets([groups, await this.#lastHeld(ofInstance(order))]), context);
    return driver[action](resource, context).finally(() => this.#units.expire(order));
  }

  /** Without a check, a server that somebody else has restarted looks as if it had died. */
  async #probeOrFind(driver: Driver, order: Order): Promise<ProbeOutcome> {
    const seen = await this.#probe(driver, order);
    if (seen.detail !== emptiedText || this.#stoppedWhole.has(keyOf(order))) return seen;
    await this.#follow(order, performance.now());
    return this.#pidsOf(order).length === 0 ? seen : this.#probe(driver, order);
  }

  /** A check that was under way when the processes were frozen says nothing either. */
  async #probe(driver: Driver, order: Order): Promise<ProbeOutcome> {
    // Thousands of probes that run no program would else follow each other without a heartbeat.
    await nextTurn();
    const held = await this.#lastHeld(ofInstance(order));
    const seen = frozenVerdict(held) ?? (await driver.probe(order.resource, order.context));
    this.#units.expire(order);
    return frozenVerdict(held) ?? seen;
  }

  /**
   * Where the server is, if the guard has frozen it. It does not wait for the state directory. Each
   * probe asks, so it names no empty group.
   */
  async #lastHeld(order: Order): Promise<KillTarget> {
    if (this.#pidsOf(order).length === 0)
      return (await this.#units.lastKillTarget(order)) ?? noKillTarget;
    return {processes: this.#groups.setsOf(order, ['main']), isWhole: false};
  }

  /** Takes a server back into its cgroup that somebody else has restarted. */
  async #follow(order: Order, beganMs: number): Promise<void> {
    const key = keyOf(order);
    if (this.#starting.has(key)) return;
    if (this.#followed.has(key)) return void this.#followed.set(key, beganMs);
    this.#followed.set(key, null);
    const adopt = async (pids: readonly number[]): Promise<void> => {
      await this.#groups.adopt(order, pids);
      order.context.log(`it was restarted outside of ha, and is now process ${pids.join(', ')}`);
    };
    try {
      await this.#mains.follow(key, {beganMs, pids: () => this.#pidsOf(order), adopt});
      const pids = (await this.#mains.among(key, this.#pidsOf(order)))?.map(({pid}) => pid);
      const {held} = this.#host;
      if (this.#starting.has(key) || this.#stoppedWhole.has(key)) return;
      if (pids === undefined) held?.outlive(order);
      else held?.note(order, pids, {mayRestart: traitsOf(order.resource).mayHide === true});
    } catch {
      // The kill target says that processes are missing.
    } finally {
      const nextMs = this.#followed.get(key) ?? null;
      this.#followed.delete(key);
      if (nextMs !== null && !this.#stoppedWhole.has(key)) void this.#follow(order, nextMs);
    }
  }

  /**
   * A start that leaves no process in the group has handed its work to another manager. While the
   * start runs, its own process says nothing about that. A group that the stop has emptied does not
   * either.
   */
  async #killTarget(order: Order): Promise<KillTarget> {
    const groups = this.#groups.setsOf(order);
    // A run may begin at any time. It is ended and not frozen, because its time limit runs on.
    if (traitsOf(order.resource).tracked === 'run') {
      return {processes: [...groups, ...this.#outside(order)], isWhole: true, suspend: 'end'};
    }
    const key = keyOf(order);
    const wasStarting = this.#starting.has(key);
    const mains = await this.#mains.among(key, this.#pidsOf(order));
    const isHeld = mains !== null || (await this.#stoppedWhole.get(key)) === true;
    const isEmpty = !isHeld && !wasStarting && this.#pidsOf(order).length === 0;
    const unit = isEmpty ? await this.#units.killTarget(order) : null;
    const isSettled = !wasStarting && !this.#starting.has(key);
    const known = mains !== null && mains.length > 0 && {mains};
    if (isSettled && isHeld)
      return {processes: groups, isWhole: true, ...known, ...byFreezing(groups[0])};
    if (isSettled && unit !== null) {
      return {...unit, processes: [...(unit.processes ?? []), ...groups]};
    }
    return {processes: isHeld ? groups : [...groups, ...this.#outside(order)], isWhole: false};
  }

  async #isOrWasHeld(order: Order): Promise<boolean> {
    const was = this.#stoppedWhole.get(keyOf(order));
    return (await this.holdsAll(order)) || (await was) === true;
  }

  #pidsOf(order: Order): readonly number[] {
    try {
      return this.#groups.pidsOf(order);
    } catch {
      return []; // The group can not be read, which must not prevent the stop command.
    }
  }

  #outside(order: Order): readonly ProcessSet[] {
    if (this.#groups.isContained(order)) return [];
    const action = traitsOf(order.resource).tracked ?? 'start';
    return [{marks: marksOf(this.#host, order, action), leader: null}];
  }

  /** What the stop command starts is not among them: it may be the passive side of the resource. */
  #leftovers(order: Order): readonly ProcessSet[] {
    return [...this.#groups.setsOf(order, ['main', 'trigger']), ...this.#outside(order)];
  }

  /** The processes that its manager names, unless the cgroup has had all of them. */
  async #named(driver: Driver, order: Order): Promise<readonly ProcessFacts[]> {
    if (driver.pids === undefined || (await this.#isOrWasHeld(order))) return [];
    const deadlineMs = Math.min(order.resource.probeMs, order.context.deadlineMs / 4);
    return processesWith(await driver.pids(order.resource, {...order.context, deadlineMs}));
  }

  async #clear(driver: Driver, order: Order, graceMs: number): Promise<StepOutcome> {
    const context = begun(order.context);
    this.#stoppedWhole.set(keyOf(order), this.#isOrWasHeld(order));
    const outcome = await timed(async () =>
      endProcesses({
        sets: this.#leftovers(order),
        known: await this.#named(driver, order),
        context,
        graceMs,
        kill: 'tree',
        onFound: (found) =>
          context.log(
            graceMs === 0
              ? `sending SIGKILL to ${processesText(found)}`
              : `the stop has left ${processesText(found)}: sending SIGTERM`,
          ),
      }),
    );
    if (outcome.code !== 'nothing-to-do') context.log(outcome.detail);
    if (outcome.kind === 'done') {
      this.#survived.delete(keyOf(order));
      await this.#groups.release(order);
    } else this.#survived.add(keyOf(order));
    return outcome;
  }

  /** Names the processes that have survived the last stop. Null if there are none any more. */
  async #survivors(order: Order): Promise<string | null> {
    if (!this.#survived.has(keyOf(order))) return null;
    const found = await findProcesses(this.#leftovers(order));
    if (!found.ok) return found.error;
    if (found.value.length > 0) return `${processesText(found.value)} has survived the stop`;
    this.#survived.delete(keyOf(order));
    return null;
  }
}

// Knows the unit of a resource whose start only hands its work to systemd, as the scripts in
// /etc/init.d do. The driver of units says what the guard can do with it.

interface Order {
  readonly resource: ResourceConfig;
  readonly context: DriverContext;
}

const unitName = String.raw`(\w[\w:.@-]*?)`;
const unitStarts = [
  String.raw`/etc(?:/rc\.d)?/init\.d/${unitName}(?:\.sh)? start`,
  String.raw`(?:\S*/)?(?:service|invoke-rc\.d) ${unitName} start`,
  String.raw`(?:\S*/)?systemctl start ${unitName}(?:\.service)?`,
].map((one) => new RegExp(`^${one}$`));

/** The unit that this command starts where systemd runs, or null. */
function unitStartedBy(argv: readonly string[]): string | null {
  const found = unitStarts.map((one) => one.exec(argv.join(' '))?.[1]).find(Boolean);
  return found === undefined ? null : `${found}.service`;
}

class HandedUnits {
  readonly #host: DriverHost;
  #driver: Driver | undefined;
  /** The resources whose unit was looked at since their last action or probe. */
  readonly #current = new Set<string>();

  constructor(host: DriverHost) {
    this.#host = host;
  }

  expire(order: Order): void {
    this.#current.delete(keyOf(order));
  }

  /** Like `lastKillTarget`, but asks systemd again if the answer has expired. */
  killTarget(order: Order): Promise<KillTarget | null> {
    const isCurrent = this.#current.has(keyOf(order));
    this.#current.add(keyOf(order));
    return this.lastKillTarget(order, !isCurrent);
  }

  /** Null unless the resource has a unit, and that had processes. */
  async lastKillTarget({resource, context}: Order, mustAsk = false): Promise<KillTarget | null> {
    const unit = unitStartedBy(traitsOf(resource).startCommand?.(resource) ?? []);
    // sd_booted(3) looks for this folder.
    if (unit === null || !existsSync('/run/systemd/system')) return null;
    const own: SystemdResource = {...resource, type: 'app.systemd', unit};
    await loadDrivers([own]);
    this.#driver ??= factoryOf(own.type)(this.#host);
    if (mustAsk) await this.#driver.probe(own, context);
    const killTarget = await this.#driver.killTarget?.(own, context);
    return killTarget?.processes === undefined ? null : killTarget;
  }
}
