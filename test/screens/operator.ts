/**
 * A seed of the simulator with an operator who types blindly what `ha status` offers: first amid
 * the faults, then after their repair. No command may break a rule of safety, or interrupt clients
 * unless the screen has said so. After the repair each must also end its problem.
 */

import {Chance} from '../../src/base/common/chance.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {findCommand} from '../../src/cli/command-table/commands.ts';
import {drawCopies} from '../../src/tools/sim/copy-faults.ts';
import {drawEdits} from '../../src/tools/sim/edits/draw.ts';
import {drawMeddling} from '../../src/tools/sim/meddling.ts';
import {formatSchedule, type Schedule} from '../../src/tools/sim/schedule.ts';
import {drawSchedule} from '../../src/tools/sim/swarm.ts';
import {drawWorkday} from '../../src/tools/sim/workday.ts';
import {Stage} from '../sim/stage.ts';
import {Console} from './console.ts';

/** How many commands are typed amid the faults, and at most after their repair. */
const amidMax = 2;
const afterMax = 12;
/** The time that a command has for its effect, and that the cluster has after the repair, ms. */
const effectMs = 30_000;
const warning = /\binterrupt|\bpowers \S+ off\b|\bnext command (?:stops|restarts) /;

const refusals: readonly number[] = [exitCodes.frozen, exitCodes.noProof, exitCodes.unsafe];
const kinds = [drawWorkday, drawEdits, drawSchedule, drawCopies, drawMeddling, drawEdits];

interface Offer {
  readonly command: string;
  /** The paragraph of the screen, up to the command. */
  readonly said: string;
}

interface Step {
  readonly seat: string;
  readonly screen: string;
  readonly offer: Offer;
  readonly exit: number;
  readonly answer: string;
  /** The services that served before it, and were stopped. */
  readonly interrupted: readonly string[];
}

export interface Night {
  readonly typed: readonly string[];
  /** What went wrong, with the screen and the scenario. Null if nothing did. */
  readonly finding: string | null;
}

export async function playNight(seed: number): Promise<Night> {
  const night = new Operator(seed);
  const fault = await night.work();
  const typed = night.steps.map(({offer}) => offer.command);
  if (fault === null) return {typed, finding: null};
  const shown = night.steps.map(
    ({seat, screen, offer, answer}) => `${screen}\n${seat}$ ${offer.command}\n${answer}`,
  );
  return {typed, finding: [`seed ${seed}: ${fault}`, night.scenario, ...shown].join('\n')};
}

/** The run up to a moment before its repair. */
function scenarioOf(seed: number, chance: Chance): string {
  const draw = kinds[seed % kinds.length]!;
  const whole: Schedule = draw(seed, {nodes: null});
  const all = whole.actions.filter(({atMs}) => atMs < whole.quietFromMs);
  const actions = all.slice(0, chance.between(Math.ceil(all.length / 2), all.length));
  const endMs = actions.at(-1)!.atMs + chance.pick([1_000, 10_000, 60_000]);
  // No command helps a service whose stop always takes longer than it may.
  const services = whole.shape.services.map((one) =>
    one.stopMs < one.stopLimitMs ? one : {...one, stopLimitMs: 2 * one.stopMs},
  );
  const shape = {...whole.shape, services};
  return formatSchedule({...whole, shape, actions, endMs, quietFromMs: endMs}).replace(
    /settled .*\n/,
    '',
  );
}

/** What changes something. A start by force says that it may lose writes, so it waits for all. */
function offersIn(screen: string, isRepaired: boolean): readonly Offer[] {
  return screen.split('\n\n').flatMap((paragraph) =>
    [...paragraph.matchAll(/^ *-> +(ha (\S+).*?)(?: +# .*)?$/gm)]
      .filter(([, , verb]) => verb === 'apply' || findCommand(verb!)?.options.includes('no-wait'))
      .filter(([, command]) => isRepaired || !/^ha start .*--force/.test(command!))
      .map(({1: command, index}) => ({
        command: command!,
        said: paragraph.slice(0, index).replaceAll(/\s+/g, ' '),
      })),
  );
}

class Operator {
  readonly scenario: string;
  readonly steps: Step[] = [];
  readonly #seed: number;
  readonly #chance: Chance;
  readonly #stage: Stage;
  readonly #desks = new Map<string, Console>();
  /** The step that is left out, to see what happens without it. The run ends there. */
  readonly #omitted: number;

  constructor(seed: number, omitted = Infinity) {
    this.#seed = seed;
    this.#omitted = omitted;
    this.#chance = new Chance(seed ^ 0x09e7_0000);
    this.scenario = scenarioOf(seed, this.#chance);
    this.#stage = new Stage(this.scenario);
  }

  /** Returns what went wrong, or null. */
  async work(): Promise<string | null> {
    const amid = await this.#follow(amidMax, false);
    if (amid !== null || this.steps.length > this.#omitted) return amid;
    // A fencing that was under way may switch a node off after the first repair.
    for (const _ of [1, 2]) {
      this.#stage.do('repair-all');
      this.#stage.run(effectMs);
    }
    const before = this.steps.length;
    const after = await this.#follow(afterMax, true);
    return after ?? (this.steps.length - before < afterMax ? null : 'the advice has no end');
  }

  async #follow(most: number, isRepaired: boolean): Promise<string | null> {
    for (let count = 0; count < most; count += 1) {
      const step = await this.#step(isRepaired);
      if (step === null) break;
      if (this.steps.push(step) > this.#omitted) return null;
      const fault = this.#unsafe() ?? (await this.#judge(step, isRepaired));
      if (fault !== null) return fault;
    }
    return this.#unsafe();
  }

  #unsafe(): string | null {
    return this.#stage.broken.find((one) => !one.startsWith('L')) ?? null;
  }

  /** Types one of the commands that any node offers, unless its condition is not true. */
  async #step(isRepaired: boolean): Promise<Step | null> {
    const offers: Pick<Step, 'seat' | 'screen' | 'offer'>[] = [];
    for (const seat of this.#stage.awake) {
      const screen = await this.#status(seat);
      offers.push(...offersIn(screen, isRepaired).map((offer) => ({seat, screen, offer})));
    }
    while (offers.length > 0) {
      const chosen = offers.splice(this.#chance.between(0, offers.length - 1), 1)[0]!;
      const done = await this.#type(chosen.seat, chosen.offer.command);
      if (done !== null) return {...chosen, ...done};
    }
    return null;
  }

  async #type(seat: string, command: string) {
    const stage = this.#stage;
    const desk = this.#desks.get(seat)!;
    const [serving, from, refused] = [stage.serving, stage.records.length, desk.refused.length];
    const words = command.split(' ').slice(1);
    const asks = findCommand(words[0]!)!.options.includes('yes') && !words.includes('--yes');
    const isOmitted = this.steps.length === this.#omitted;
    // The files of a simulated node are no files, so these commands are actions of the simulator.
    const [, verb, where = seat] =
      /^ha (?:daemon )?(reload|apply)(?: --node (\S+))?/.exec(command) ?? [];
    if (verb !== undefined && !isOmitted) stage.do(`${verb} ${where}`);
    const {exit, stdout, stderr} =
      isOmitted || verb !== undefined
        ? {exit: exitCodes.done, stdout: '', stderr: ''}
        : await desk.ha(asks ? [...words, '--yes'] : words);
    if (desk.refused.length > refused) return null;
    stage.run(effectMs);
    const stops = stage.records
      .slice(from)
      .filter(({kind, data}) => kind === 'plan' && String(data['steps']).includes('stop '));
    const isHit = (name: string, node: string): boolean =>
      !stage.awake.includes(node) || stops.some((one) => one.service === name && one.node === node);
    const interrupted = [...serving]
      .filter(([name, nodes]) => nodes.every((node) => isHit(name, node)))
      .map(([name]) => name);
    return {exit, answer: stdout + stderr, interrupted};
  }

  async #judge({seat, offer, exit, interrupted}: Step, isRepaired: boolean) {
    const {command, said} = offer;
    if (interrupted.length > 0 && !warning.test(said)) {
      const without = new Operator(this.#seed, this.steps.length - 1);
      await without.work();
      const own = interrupted.filter((name) => !without.steps.at(-1)!.interrupted.includes(name));
      if (own.length > 0) return `${command} interrupts ${own.join(', ')} without a warning`;
    }
    if (exit === exitCodes.usage) return `${command} is no valid command`;
    if (!this.#stage.awake.includes(seat)) return null;
    if (isRepaired && exit !== exitCodes.done) return `${command} ends with ${exit}`;
    // Amid the faults a command may fail. But one that was refused must not be all that is offered.
    if (!isRepaired && !refusals.includes(exit)) return null;
    const left = offersIn(await this.#status(seat), true).map((one) => one.command);
    const hasWay = !isRepaired && left.some((one) => /^ha (?:confirm-dead|fence) /.test(one));
    if (hasWay || !left.includes(command)) return null;
    return `${command} ${isRepaired ? 'does not help' : 'is refused, and offered again'}`;
  }

  async #status(seat: string): Promise<string> {
    if (!this.#desks.has(seat)) this.#desks.set(seat, await Console.open(this.#stage, seat, true));
    return (await this.#desks.get(seat)!.ha(['status'])).stdout;
  }
}
