/**
 * `ha demo` runs a cluster of two nodes on this machine, demonstrates a takeover, and then lets the
 * user try the cluster. With `--once` it ends after the demonstration, and its exit code says
 * whether every step was confirmed.
 */

import {readFile} from 'node:fs/promises';
import {createServer, type Server} from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';
import {fileURLToPath} from 'node:url';
import {programUrl} from '../../base/host/start-helper.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Invocation} from '../../cli/command-line/invocation.ts';
import type {Output} from '../../cli/terminal/process-context.ts';
import {system} from '../../base/os/system.ts';
import {
  demoNodes,
  makeDirectory,
  writeLayout,
  type DemoPaths,
  type DemoNodeName,
  type DemoPorts,
} from './layout.ts';
import type {Sight} from './sight.ts';
import {DemoNode} from './node.ts';
import {play, type Failure, type Proof} from './player.ts';
import {formatAge} from '../../base/common/duration.ts';
import {picture, summary, wrap, type Scene} from './picture.ts';
import {story, type Step} from './steps.ts';
import {World} from './world.ts';
import {Deadline} from '../../base/os/deadline.ts';

/** The minimum terminal size for the live display. A smaller terminal gets plain lines. */
const rowsMin = 24;
const columnsMin = 80;
const logLines = 8;
const tendMs = 500;

/** True if the program runs from its TypeScript sources, without a build. */
const isSource = import.meta.url.endsWith('.ts');
const webServer = fileURLToPath(programUrl(new URL('./web-server.js', import.meta.url)));

export async function demo({flags, world}: Invocation): Promise<number> {
  const stop = new AbortController();
  const offInterrupt = world.onInterrupt(() => stop.abort());
  const launcher = await launcherText(flags['launcher']);
  const ports = await choosePorts();
  const paths = await makeDirectory();
  const stage = new World({paths, nodes: makeNodes(paths), webPort: ports.web});
  try {
    await writeLayout({paths, ports, launcher, webServer});
    await stage.makeSecret();
    const url = `http://127.0.0.1:${ports.web}/`;
    const once = flags['once'] === true;
    return await perform(stage, {paths, url, out: world.stdout, once, signal: stop.signal});
  } finally {
    await stage.close();
    offInterrupt();
  }
}

interface Show {
  readonly paths: DemoPaths;
  readonly url: string;
  readonly out: Output;
  readonly once: boolean;
  readonly signal: AbortSignal;
}

async function perform(stage: World, show: Show): Promise<number> {
  const {out, paths, url, signal} = show;
  const screen = chooseScreen(out);
  out.write(`All files are in ${paths.directory} until the demo ends.\n`);
  const startMs = performance.now();
  const doneMs: number[] = [];
  const poller = new Poller(
    () => stage.look(),
    (sight) => {
      const elapsedMs = performance.now() - startMs;
      if (!signal.aborted)
        screen.sight({sight, url, elapsedMs, steps: story, doneMs, rows: out.rows});
    },
  );
  const failure = await Promise.race([
    aborted(signal),
    play({
      world: stage,
      steps: story,
      signal,
      nextSight: () => poller.next(),
      onBegin: (step, number) => screen.begin(step, number),
      onProof: (proof) => {
        doneMs.push(proof.durationMs);
        screen.proof(proof);
      },
    }),
  ]);
  if (failure === null && !show.once && !signal.aborted) {
    screen.say(hints(paths, url));
    await tend(stage, signal);
  }
  await poller.close();
  if (signal.aborted) return show.once ? exitCodes.failed : exitCodes.done;
  return failure === null
    ? succeed(show, doneMs.length)
    : fail(stage, show, {...failure, step: doneMs.length});
}

/** Runs the cluster for the user until Ctrl-C, and restarts daemons that have ended. */
async function tend(stage: World, signal: AbortSignal): Promise<void> {
  const gone = aborted(signal);
  while (!signal.aborted) {
    await Deadline.in(tendMs).race(gone);
    if (signal.aborted) return;
    // Ignore a failed restart: `revive` tries again after `reviveMs`, and until then the screen
    // shows the daemon as down.
    await stage.revive(reviveMs).catch(() => undefined);
  }
}

function succeed({out}: Show, stepCount: number): number {
  out.write(`\nThe demo succeeded: ${stepCount} of ${stepCount} steps were confirmed.\n`);
  return exitCodes.done;
}

async function fail(
  stage: World,
  {out}: Show,
  failure: Failure & {readonly step: number},
): Promise<number> {
  out.write(`\nStep ${failure.step + 1} failed: ${story[failure.step]?.title ?? ''}\n`);
  for (const sentence of failure.missing) out.write(`  ${sentence}\n`);
  for (const name of demoNodes) {
    out.write(`Last lines of the daemon log on ${name}:\n`);
    for (const line of await stage.logOf(name, logLines)) out.write(`  ${line}\n`);
  }
  return exitCodes.failed;
}

function chooseScreen(out: Output): Screen {
  const live = out.isTerminal && out.rows >= rowsMin && out.columns >= columnsMin;
  const write = (text: string): void => out.write(text);
  return live ? liveScreen(write) : plainScreen(write);
}

function aborted(signal: AbortSignal): Promise<null> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve(null);
    else signal.addEventListener('abort', () => resolve(null), {once: true});
  });
}

async function choosePorts(): Promise<DemoPorts> {
  const [web = 0, multicast = 0, beat1 = 0, beat2 = 0, peer1 = 0, peer2 = 0] = await freePorts(6);
  const beat = {node1: beat1, node2: beat2};
  return {web, multicast, beat, peer: {node1: peer1, node2: peer2}};
}

function makeNodes(paths: DemoPaths): Readonly<Record<DemoNodeName, DemoNode>> {
  const program = isSource
    ? [process.execPath, fileURLToPath(new URL('../../cli/main.ts', import.meta.url))]
    : [fileURLToPath(new URL('../../../bin/ha', import.meta.url))];
  const make = (name: DemoNodeName): DemoNode =>
    new DemoNode({name, paths: paths.of(name), program});
  return {node1: make('node1'), node2: make('node2')};
}

async function launcherText(file: Invocation['flags'][string]): Promise<string | null> {
  return typeof file === 'string' ? readFile(file, 'utf8') : null;
}

// Finds free ports, so that two demos, or a demo and a daemon, do not collide.

const attemptsMax = 64;

/** Returns `count` different ports that are free for TCP. On Linux they are also free for UDP. */
export async function freePorts(count: number): Promise<readonly number[]> {
  // Where they are not listed, the daemon reports a conflict.
  const udp = new Set(await system.network.files?.boundUdpPorts());
  const held: Server[] = [];
  const ports: number[] = [];
  try {
    // Keep each port bound until all are found, so that the kernel can not hand out a port twice.
    for (let attempt = 0; ports.length < count && attempt < attemptsMax; attempt += 1) {
      const {server, port} = await listenAnywhere();
      held.push(server);
      if (!udp.has(port)) ports.push(port);
    }
  } finally {
    await Promise.all(held.map(close));
  }
  if (ports.length < count) throw new Error(`found only ${ports.length} of ${count} free ports`);
  return ports;
}

function listenAnywhere(): Promise<{readonly server: Server; readonly port: number}> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      resolve({server, port: typeof address === 'object' && address !== null ? address.port : 0});
    });
  });
}

function close(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
  });
}

// Polls the state of the demo continuously, so that the display is also updated while a command
// runs.

const pauseMs = 100;

class Poller {
  readonly #look: () => Promise<Sight>;
  readonly #onSight: (sight: Sight) => void;
  #waiting: ((sight: Sight) => void)[] = [];
  #closed = false;
  readonly #loop: Promise<void>;

  constructor(look: () => Promise<Sight>, onSight: (sight: Sight) => void) {
    this.#look = look;
    this.#onSight = onSight;
    this.#loop = this.#run();
  }

  /** Returns a fresh observation: the result of the first poll that starts after this call. */
  next(): Promise<Sight> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#loop;
  }

  async #run(): Promise<void> {
    while (!this.#closed) {
      const waiting = this.#waiting;
      this.#waiting = [];
      const sight = await this.#look();
      this.#onSight(sight);
      for (const resolve of waiting) resolve(sight);
      await sleep(pauseMs);
    }
  }
}

// Shows the demo: as a live display on a terminal, otherwise as plain lines.

interface Screen {
  begin(step: Step, number: number): void;
  sight(scene: Scene): void;
  proof(proof: Proof): void;
  /** Prints lines that stay on the screen, such as commands to try. */
  say(lines: readonly string[]): void;
}

type Write = (text: string) => void;

const up = (count: number): string => (count === 0 ? '' : `\u001B[${count}A`);
const clearLine = '\u001B[K';
const clearBelow = '\u001B[J';

/** Draws each picture over the previous one. Other text stays above it. */
function liveScreen(write: Write): Screen {
  let drawn = 0;
  return {
    begin: () => {},
    proof: () => {},
    sight(scene) {
      const lines = picture(scene);
      const text = lines.map((line) => `${line}${clearLine}\n`).join('');
      write(`${up(drawn)}\r${text}${clearBelow}`);
      drawn = lines.length;
    },
    say(lines) {
      write(`${up(drawn)}\r${clearBelow}${lines.join('\n')}\n\n`);
      drawn = 0;
    },
  };
}

/** Prints a line for each event, for pipes, logs and small terminals. */
function plainScreen(write: Write): Screen {
  const last: Partial<Record<DemoNodeName | 'http', string>> = {};
  const print = (line: string): void => write(`${line}\n`);
  const note = (key: DemoNodeName | 'http', text: string, elapsedMs: number): void => {
    if (last[key] === text) return;
    last[key] = text;
    print(`   ${formatAge(elapsedMs).padStart(8)}  ${key.padEnd(6)} ${text}`);
  };
  const http = ({http: seen}: Sight): string =>
    seen.node === null ? 'nobody answers' : `${seen.node} answers`;
  return {
    begin(step, number) {
      print(`${number}. ${step.title}`);
      for (const line of wrap(step.why, 74, '   ')) print(line);
    },
    sight({sight, elapsedMs}) {
      for (const name of demoNodes) note(name, summary(sight, name), elapsedMs);
      note('http', http(sight), elapsedMs);
    },
    proof({durationMs, seen}) {
      const text = `seen after ${formatAge(durationMs)}: ${seen.join('; ')}`;
      for (const line of wrap(text, 74, '   ')) print(line);
    },
    say(lines) {
      for (const line of lines) print(line);
    },
  };
}

// What the user can type in another terminal while the demo runs.

/**
 * How long the demo waits before it restarts a stopped daemon, so that the user can watch the other
 * node take over.
 */
const reviveMs = 15_000;

/** Returns lines of at most 80 characters, with commands that are ready to copy. */
function hints(paths: DemoPaths, url: string): readonly string[] {
  const [first, second] = demoNodes;
  return [
    `Now try it yourself. To control ${first}, open another terminal and run:`,
    `  . ${paths.of(first).environment}`,
    'Then try these commands (they also work on node2):',
    '  ha status                        is everything in order?',
    '  ha explain web                   why does web run where it does?',
    `  ha switch web --to ${second}         move web to ${second}`,
    '  ha freeze web --why "lunch"      pause automatic actions until ha unfreeze web',
    '  ha events -f                     follow the events',
    `  curl ${url}`,
    'Crash the node (first command), or stop only its daemon (second command):',
    `  kill -9 $(head -n 1 $HA_RUN/daemon.pid) $(cat ${paths.of(first).webPid})`,
    '  ha daemon stop --keep',
    `The demo restarts a stopped daemon after ${reviveMs / 1_000} s.`,
    '',
    'The demo now waits for you. Press Ctrl-C here to end it and remove its files.',
  ];
}
