/** The test's end of `plant-process.ts`: plants errors in a daemon, and hears which threw. */

import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import {connect} from 'node:net';
import {join} from 'node:path';
import {text} from 'node:stream/consumers';
import {fileURLToPath} from 'node:url';
import type {DaemonPlace, Site, TestDaemon} from '../harness.ts';

export interface Told {
  /** CLASS.METHOD of what has thrown since the last answer. */
  readonly thrown: readonly string[];
  /** Classes that anything was planted in. */
  readonly classes: readonly string[];
}

export interface PlantOrder {
  /** Below `src/`: each method of the classes there throws once. */
  readonly plant?: string;
  /** Of them these alone: CLASS.METHOD. */
  readonly only?: readonly string[];
  readonly stray?: true;
  readonly break?: true;
  /** A FIFO that nobody writes to: a call to read it never ends. */
  readonly hang?: string;
  /** The process stands still for so long. */
  readonly stallMs?: number;
}

const program = new URL('plant-process.ts', import.meta.url);

/** For a daemon that takes orders. It runs from the sources, because those have the classes. */
export function plantable(site: Site): Pick<DaemonPlace, 'env' | 'program'> {
  const path = join(site.path, 'plants');
  return {
    program: fileURLToPath(new URL('../../../src/daemon/main.ts', import.meta.url)),
    env: {NODE_OPTIONS: `--import=${program.href}`, HA_TEST_PLANTS: path},
  };
}

export async function order(site: Site, to: TestDaemon, what: PlantOrder): Promise<Told> {
  const socket = connect(join(site.path, 'plants'));
  await once(socket, 'connect').catch(() => {
    throw new Error(`the daemon is gone: ${to.stdout}${to.stderr}`);
  });
  socket.write(`${JSON.stringify(what)}\n`);
  return JSON.parse(await text(socket)) as Told;
}

/** What threw between the last answer and the end of the process. */
export function lastThrown(site: Site): readonly string[] {
  return (JSON.parse(readFileSync(join(site.path, 'plants.last'), 'utf8')) as Told).thrown;
}
