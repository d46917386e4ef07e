/**
 * Loaded into a daemon before its program: on demand each method of a class throws once, or rejects
 * where it is async, and is whole again. The classes are those that the source has: a new one is
 * there without a word here. `plants.ts` says what may be ordered; the answer is what has thrown
 * since the last time.
 */

import {EventEmitter} from 'node:events';
import {readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {readFile} from 'node:fs/promises';
import {createServer} from 'node:net';
import {createInterface} from 'node:readline';
import type {PlantOrder} from './plants.ts';

const source = new URL('../../../src/', import.meta.url);
type Methods = Record<string, unknown>;

/** These are the deciding core: what throws there ends the daemon, and must. */
const core = new Set([
  'Loop',
  'LagMeter',
  'Executor',
  'PlanRunner',
  'HmacAuthenticator',
  'Boundary',
]);
/** As are these: the engine holds true what it was told to keep in memory for the next write. */
const kept = new Set(['remember', 'setService', 'setNode']);
/** What throws within a plan leaves its service in doubt, which only a person can end. */
const plan = new Set(['RecordRequests', 'Standing', 'StepReports', 'Undo']);
const thrown: string[] = [];
const classes = new Set<string>();

async function plant(folder: string, only?: readonly string[]): Promise<void> {
  for (const name of readdirSync(new URL(folder, source), {recursive: true, encoding: 'utf8'})) {
    const file = new URL(`${folder}${name}`, source);
    if (!name.endsWith('.ts') || !/^export class /m.test(readFileSync(file, 'utf8'))) continue;
    const all = (await import(file.href)) as Record<string, unknown>;
    for (const value of Object.values(all)) {
      const isClass = typeof value === 'function' && /^class\b/.test(String(value));
      if (!isClass || core.has(value.name) || plan.has(value.name)) continue;
      plantIn(value.name, value.prototype as Methods, only);
    }
  }
}

function plantIn(title: string, methods: Methods, only?: readonly string[]): void {
  for (const [name, {value: whole}] of Object.entries(Object.getOwnPropertyDescriptors(methods))) {
    if (typeof whole !== 'function' || name === 'constructor' || kept.has(name)) continue;
    if (only?.includes(`${title}.${name}`) === false) continue;
    classes.add(title);
    const isAsync = whole.constructor.name === 'AsyncFunction';
    methods[name] = function throwOnce(): unknown {
      methods[name] = whole;
      thrown.push(`${title}.${name}`);
      const error = new Error(`planted in ${title}.${name}`);
      if (isAsync) return Promise.reject(error);
      throw error;
    };
  }
}

/** What nobody catches: a timer, a promise, an emitter without a listener for its errors. */
function stray(): void {
  setTimeout(() => {
    throw new Error('stray from a timer');
  });
  void Promise.reject(new Error('stray from a promise'));
  setImmediate(() => new EventEmitter().emit('error', new Error('stray from an emitter')));
}

/** The core itself fails from now on. */
async function breakCore(): Promise<void> {
  const {PeerView} = await import('../../../src/heartbeat/peer-view.ts');
  PeerView.prototype.heardList = () => {
    throw new Error('the core is broken');
  };
}

/** As a machine does that has too much to do. */
function stall(ms: number): void {
  setImmediate(() => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms));
}

const server = createServer((socket) => {
  socket.on('error', () => undefined);
  createInterface({input: socket}).on('line', (line) => {
    const order = JSON.parse(line) as PlantOrder;
    void (async () => {
      if (order.plant !== undefined) await plant(order.plant, order.only);
      if (order.stray === true) stray();
      if (order.hang !== undefined) void readFile(order.hang);
      if (order.break === true) await breakCore();
      if (order.stallMs !== undefined) stall(order.stallMs);
      socket.end(JSON.stringify({thrown: thrown.splice(0), classes: [...classes]}));
    })();
  });
});
const path = process.env['HA_TEST_PLANTS'];
if (path !== undefined && process.argv[1]?.endsWith('main.ts') === true) {
  const early = process.env['HA_TEST_EARLY']; // CLASS.METHOD of what throws while it starts.
  if (early !== undefined) await plant('daemon/', [early]);
  rmSync(path, {force: true}); // Of a daemon that has ended.
  server.listen(path).unref();
  process.on('exit', () => writeFileSync(`${path}.last`, JSON.stringify({thrown})));
}
