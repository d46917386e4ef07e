/**
 * Plays a recipe of docs/recipes from empty machines: its set-up, its rehearsal, and power cuts of
 * the active node, while a client writes. `CRASHES=20` plays twenty instead of one, without the
 * pause that the nodes make between two takeovers, and prints how long the client had to wait.
 * `LONG=1` goes on after the failover, and `BARE=1` hides the programs that the page does not
 * install. The extended tests set both. `PUBLISH=1` writes the gaps into docs/figures.json.
 */

import {setTimeout as delay} from 'node:timers/promises';
import {describe, expect, vi} from 'vitest';
import type {JournalRecord} from '../../../src/journal/types.ts';
import {isPublishing, publish} from '../../bench/figures.ts';
import {row} from '../../bench/measure.ts';
import type {Cluster, ClusterOptions} from '../../cluster/harness/cluster.ts';
import {clusterTest} from '../../cluster/harness/cluster-test.ts';
import {packagesOf} from './bare.ts';
import {recipeBlocks, type PageBlock} from './blocks.ts';
import {Client, type Traffic} from './client.ts';
import {hang, isHangTimed} from './hang.ts';
import {Machine, type Disks} from './machine.ts';
import {readyMs, untilMissed, untilReady} from './ready.ts';
import {typeBlocks} from './type-blocks.ts';

export interface Recipe extends Traffic {
  /** Name of the service on the page. */
  readonly service: string;
  /** Disks that all machines see, or that the test emulates for each of them. */
  readonly disks?: Disks | ((cluster: Cluster) => Promise<Disks>);
  /** Lines of sh at each boot: programs of "What you need" that the nodes of the harness lack. */
  readonly boot?: readonly string[];
  /** What else stands in "What you need": management controllers, further links or nodes. */
  readonly machines?: Omit<ClusterOptions, 'disk' | 'diskPath'>;
  /** Packages beside those of the page: for "What you need", or for what the test emulates. */
  readonly packages?: readonly string[];
  /** Lines of sh on the active machine: they need room, and leave an absent copy far behind. */
  readonly churn?: string;
  /** Called while no machine is on, and after a hang: for what a server keeps in memory only. */
  readonly whileAllOff?: () => void;
  /** What is around the machines: routers, other servers, hypervisors. */
  readonly around?: (cluster: Cluster, machines: readonly Machine[]) => Promise<void>;
  /** Types the blocks that are not for a shell of the machines. False for any other block. */
  readonly typeOwn?: (block: PageBlock, cluster: Cluster) => Promise<boolean>;
  /** The server that the page's check watches. In the long form it hangs, and must be replaced. */
  readonly watched?: string;
  /** The service that runs it, if that is another one. */
  readonly watchedBy?: string;
  /** Set if that is quick enough for the short form too. */
  readonly hangsInGate?: true;
  /** Further assertions at the end. */
  readonly after?: (cluster: Cluster, machines: readonly Machine[]) => void | Promise<void>;
}

const crashes = Number(process.env['CRASHES'] ?? 1);
const isLong = process.env['LONG'] === '1';
/** The long form takes as long as so many power cuts. */
const longCrashes = (isLong ? 6 : 0) + (isHangTimed ? 1 : 0);
const fullMs = 20_000;
const crashMsMax = 300_000;

/** The set-up and the rehearsal. For several power cuts its cluster gets `damping = 0`. */
function blocksOf(name: string): readonly PageBlock[] {
  const blocks = recipeBlocks(name).filter(({section}) => /^(?:Set up|Rehearse)/.test(section));
  if (crashes === 1 && !isLong) return blocks;
  const init = /^ha init.*\n/m;
  const undamp = String.raw`sed -i '/^\[cluster\]/a damping = 0' /etc/ha/cluster.conf`;
  expect(blocks.some(({text}) => init.test(text))).toBe(true);
  return blocks.map((block) => ({...block, text: block.text.replace(init, `$&${undamp}\n`)}));
}

/** `name` is one of test/docs/recipes.ts. */
export function recipeTest(name: string, recipe: Recipe): void {
  vi.setConfig({testTimeout: crashMsMax * (crashes + longCrashes + 1)});
  describe(`the recipe ${name}`, () => {
    const options = {...recipe.machines, disk: 'none'} as const;
    clusterTest('leads to a service that survives a power cut', options, (cluster) =>
      new Play(cluster, recipe).run(name),
    );
  });
}

/** `gaps` are those of the power cuts, the shortest first. */
function publishGaps(
  page: string,
  plannedMs: number,
  gaps: readonly number[],
  verifiedWrites: number,
): void {
  const cuts = {value: gaps[gaps.length >> 1]!, worst: gaps.at(-1)!, runs: gaps.length};
  const load = isLong ? ', while other tests were running' : '';
  const how = `The recipe ran as printed on two nodes${load}.`;
  publish(`recipes/${page}`, `${how} A client sent a request every 200 ms.`, [
    row({what: 'the rehearsal with `ha switch`', value: plannedMs, unit: 'ms', runs: 1}),
    row({what: 'power cuts of the active node', unit: 'ms', ...cuts, counts: {verifiedWrites}}),
  ]);
}

async function shutDown(machine: Machine): Promise<void> {
  await machine.type('ha daemon stop --yes');
  await machine.powerOff();
}

async function expectNoWarning({node}: Machine): Promise<void> {
  const {stdout} = await node.exec(['ha', 'check', '--json']);
  const {findings} = JSON.parse(stdout) as {findings: readonly {severity: string}[]};
  expect(findings.filter(({severity}) => severity !== 'note')).toEqual([]);
}

class Play {
  readonly #cluster: Cluster;
  readonly #recipe: Recipe;
  #machines: readonly Machine[] = [];

  constructor(cluster: Cluster, recipe: Recipe) {
    this.#cluster = cluster;
    this.#recipe = recipe;
  }

  async run(page: string): Promise<void> {
    const blocks = blocksOf(page);
    const {disks, boot, packages = []} = this.#recipe;
    const made = typeof disks === 'function' ? await disks(this.#cluster) : disks;
    this.#machines = await Machine.install(this.#cluster, made ?? {}, {
      setup: boot,
      packages: (name) => [...packagesOf(blocks, name), ...packages],
    });
    await this.#recipe.around?.(this.#cluster, this.#machines);
    const client = await Client.plug(this.#cluster, this.#recipe);
    const isRehearsal = ({section}: PageBlock): boolean => section.startsWith('Rehearse');
    await this.#type(blocks.filter((block) => !isRehearsal(block)));
    await this.#untilReady();
    for (const machine of this.#machines) await expectNoWarning(machine);
    await client.start();
    await client.served();
    const beganMs = performance.now();
    await this.#type(blocks.filter(isRehearsal));
    // The rehearsal may switch one off.
    for (const machine of this.#machines) if (!machine.node.isOn) await machine.powerOn();
    await client.served();
    const planned = client.gapSince(beganMs);

    const gaps: number[] = [];
    while (gaps.length < crashes) {
      const gap = await this.#crash(client);
      gaps.push(gap);
      expect(await client.missing(), `lost by power cut ${gaps.length}`).toEqual([]);
      console.info(`power cut ${gaps.length}: ${gap.toFixed(0)} ms without an answer`);
    }
    if (isLong) await this.#liveOn(client);
    const {watched: program, hangsInGate = false, whileAllOff} = this.#recipe;
    const service = this.#recipe.watchedBy ?? this.#recipe.service;
    if (program !== undefined && (isHangTimed || hangsInGate)) {
      await hang(await this.#untilReady(), {service, program, client, onEnded: whileAllOff});
      await this.#untilReady();
    }
    expect(await client.lost()).toEqual([]);
    await this.#recipe.after?.(this.#cluster, this.#machines);
    gaps.sort((left, right) => left - right);
    const [shortest, median, longest] = [0, gaps.length >> 1, -1].map((at) => gaps.at(at));
    const figures = {planned, shortest, median, longest};
    const words = Object.entries(figures).map(([word, ms]) => `${word} ${ms?.toFixed(0)} ms`);
    const requests = `${client.count} requests answered, ${client.verified} writes read back`;
    console.info(`${gaps.length} power cuts, ${requests}; ${words.join(', ')}`);
    if (isPublishing()) publishGaps(page, planned, gaps, client.verified);
  }

  /** Cuts the power of the active node; how long the client waited. Then the node is repaired. */
  async #crash(client: Client): Promise<number> {
    const active = await this.#untilReady();
    const cutMs = performance.now();
    await active.powerOff();
    await client.served();
    const gap = client.gapSince(cutMs);
    await this.#printSteps(Date.now() - (performance.now() - cutMs));
    await active.powerOn();
    await this.#untilReady();
    return gap;
  }

  /** Where the time of a gap has gone. */
  async #printSteps(cutWallMs: number): Promise<void> {
    const survivor = this.#machines.find(({node}) => node.isOn)!;
    const lines = (await survivor.type('ha events --json --limit 100')).trim().split('\n');
    const steps = lines.flatMap((line) => {
      const {at, kind, cause} = JSON.parse(line) as JournalRecord;
      const ms = Math.round(Date.parse(at) - cutWallMs);
      return ms < 0 ? [] : [`${ms} ms ${kind}: ${cause?.detail ?? ''}`];
    });
    console.info(steps.join('\n'));
  }

  /** After each event the service must be back by itself, be ready to move, and have all writes. */
  async #liveOn(client: Client): Promise<void> {
    const {service, churn = ':', whileAllOff} = this.#recipe;
    const events: Record<string, (active: Machine, other: Machine) => Promise<unknown>> = {
      'the service goes back': async (active, other) => {
        await active.type(`ha switch ${service}`);
        expect((await this.#untilReady()).name).toBe(other.name);
      },
      'one reboots after the other': async (active, other) => {
        for (const machine of [other, active]) {
          await shutDown(machine);
          await client.served();
          await machine.powerOn();
          await this.#untilReady();
        }
      },
      'both are shut down': async (active, other) => {
        for (const machine of [active, other]) {
          await client.served();
          await shutDown(machine);
        }
        whileAllOff?.();
        await Promise.all([active.powerOn(), other.powerOn()]);
      },
      'both lose their power': async (active, other) => {
        await Promise.all([active.powerOff(), other.powerOff()]);
        whileAllOff?.();
        await Promise.all([active.powerOn(), other.powerOn()]);
      },
      'the disk of the active machine fills': async (active) => {
        const makeRoom = await active.fillDisk();
        await active.node.exec(['sh', '-c', churn], {deadlineMs: readyMs});
        await delay(fullMs);
        await makeRoom();
      },
      'the other machine falls behind, and then takes over': async (active, other) => {
        await other.powerOff();
        await client.served();
        await active.type(churn);
        await untilMissed(active, other);
        await other.powerOn();
        await this.#crash(client);
      },
    };
    for (const [title, happen] of Object.entries(events)) {
      const active = await this.#untilReady();
      const beganMs = performance.now();
      console.info(`${title} ...`);
      await happen(
        active,
        this.#machines.find((one) => one !== active)!,
      );
      await this.#untilReady();
      await client.served();
      expect(await client.missing(), `lost when ${title}`).toEqual([]);
      console.info(`${title}: ${client.gapSince(beganMs).toFixed(0)} ms without an answer`);
    }
  }

  #untilReady(): Promise<Machine> {
    return untilReady(this.#machines, this.#recipe.service);
  }

  async #type(blocks: readonly PageBlock[]): Promise<void> {
    for (const block of blocks) {
      const isTyped = await this.#recipe.typeOwn?.(block, this.#cluster);
      if (isTyped !== true) await typeBlocks(this.#machines, [block]);
    }
  }
}
