/** Trials of one product, one after the other. A site that one has spoilt is built anew. */

import {mkdirSync, rmSync} from 'node:fs';
import {join} from 'node:path';
import {projectRoot} from '../../cluster/harness/node.ts';
import {sweepDeadRuns} from '../../cluster/harness/sweep.ts';
import {Site, type Entrant} from './site.ts';

const logs = join(projectRoot, 'node_modules/.cache/bench-sites');

const beganMs = performance.now();
function say(text: string): void {
  process.stderr.write(`bench: ${((performance.now() - beganMs) / 1_000).toFixed(0)} s: ${text}\n`);
}

/** Removes the sites and logs that an earlier run has left behind. */
export async function beginRun(): Promise<void> {
  await sweepDeadRuns();
  rmSync(logs, {recursive: true, force: true});
  mkdirSync(logs, {recursive: true});
  say(`the logs are in ${logs}`);
}

let siteCount = 0;

export class Lane {
  readonly name: string;
  readonly #entrant: Entrant;
  readonly #isTimed: boolean;
  #site: Site | null = null;
  #log = '';

  constructor(entrant: Entrant, {isTimed}: {readonly isTimed: boolean}) {
    this.name = entrant.product.name;
    this.#entrant = entrant;
    this.#isTimed = isTimed;
  }

  /** Null: the trial has failed. That is a result, and the others go on. */
  async run<Value>(what: string, trial: (site: Site) => Promise<Value>): Promise<Value | null> {
    try {
      const site = this.#site ?? (await this.#build());
      site.note(what);
      const value = await trial(site);
      const said = JSON.stringify(value ?? 'done').replaceAll(/(?<=\.\d\d)\d+/g, '');
      site.note(said);
      say(`${this.name}: ${what}: ${said.slice(0, 200)} (${this.#log})`);
      return value;
    } catch (error) {
      this.#site?.note(String(error));
      say(`${this.name}: ${what}: FAILED (${this.#log}): ${String(error).slice(0, 500)}`);
      await this.close();
      return null;
    }
  }

  async close(): Promise<void> {
    const site = this.#site;
    this.#site = null;
    await site?.close(join(logs, this.#log)).catch((error: unknown) => say(String(error)));
  }

  async #build(): Promise<Site> {
    siteCount += 1;
    this.#log = `site-${siteCount}.log`;
    const site = await Site.build(this.#entrant, this.#isTimed);
    this.#site = site;
    await site.start();
    return site;
  }
}
