/**
 * The daemon's side of one shared disk. A separate process does the I/O, so the daemon never waits
 * for the disk.
 */

import {backoff} from '../../base/common/backoff.ts';
import type {DiskConfig} from '../../config/types.ts';
import {attempt} from '../../base/host/faults.ts';
import {addressesSavedIn} from '../../base/host/remote-host.ts';
import {collectingFlag} from '../../base/host/collect-garbage.ts';
import {leanFlags, programUrl, startHelper, type Helper} from '../../base/host/start-helper.ts';
import {assert} from '../../base/common/assert.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {recordBytes} from '../layout.ts';
import {RoundQueue, type AccessResult} from '../store/round-queue.ts';
import {machineTimers, monotonicMs, packSlot, unpackSlot} from './disk-messages.ts';
import type {DiskCommand, DiskReport, DiskTask, SlotRange} from './disk-messages.ts';
import {fitsSlot} from '../slot.ts';
import type {StoreAccess} from '../store/store-access.ts';

/**
 * The result of an access, for the engine's input `disk-state`. It has no `identity` if the access
 * has failed, unless `isRolledBack` is set.
 */
export type DiskState = StoreAccess;

/** One node's access to its slot on a store, and to those of its peers. */
export interface StoreClient {
  /** The process that accesses the store, if that is not the caller. */
  readonly pid: number | null;
  write(bytes: Uint8Array): void;
  read(): void;
  close(): void;
}

export interface DiskClientOptions {
  readonly disk: DiskConfig;
  readonly node: NodeName;
  /** Set if the client never writes, and its reads must still be proven to be current. */
  readonly isWatcher?: true;
  /** The monotonic clock of the engine. */
  readonly nowMs: () => number;
  /**
   * Called with the slot of another node after each read. `issuedMs`: when the read was requested.
   */
  readonly onSlot: (node: NodeName, bytes: Uint8Array, issuedMs: number) => void;
  readonly onState: (state: DiskState) => void;
  /** Called with a log message, such as a warning that direct I/O is not supported. */
  readonly onNote: (text: string) => void;
}

/**
 * Node.js options that reduce the memory use of the disk process. The process does about one disk
 * access per second, so it needs no extra threads or optimizing compilers. The small heap also
 * makes a memory leak show up quickly.
 */
const helperFlags = [
  '--max-old-space-size=16',
  '--max-semi-space-size=1',
  '--v8-pool-size=0',
  '--single-threaded',
  '--no-opt',
  '--no-maglev',
  '--no-sparkplug',
  '--disable-sigusr1',
];
const bucketFlags = [collectingFlag, ...leanFlags];
/** The timeout for starting the disk process, ms. It is generous even for a busy machine. */
const startMsMax = 10_000;
const restartMsMin = 500;
const restartMsMax = 10_000;
/**
 * The maximum length of a line from the disk process. The longest valid line has about 44,000
 * characters: a slot of 64 blocks in base64.
 */
const lineCharsMax = 1_000_000;

export class DiskClient implements StoreClient {
  readonly #options: DiskClientOptions;
  readonly #task: DiskTask;
  readonly #queue: RoundQueue;
  #helper: Helper | null = null;
  #lastId = 0;
  #startTimer: NodeJS.Timeout | null = null;
  #restartTimer: NodeJS.Timeout | null = null;
  #restarts = 0;
  #input = '';
  #identity: string | undefined;
  #closed = false;

  constructor(options: DiskClientOptions) {
    this.#options = options;
    this.#task = taskOf(options);
    if (this.#task.bucket !== undefined) this.#identity = this.#task.device.replace(/\/+$/, '');
    const {disk, nowMs, onSlot} = options;
    this.#queue = new RoundQueue({
      timers: {...machineTimers, nowMs},
      ioMs: disk.ioMs,
      renewMs: disk.renewMs,
      begin: (write) => this.#begin(write),
      onSlot: (node, bytes, issuedMs) => onSlot(node as NodeName, bytes, issuedMs),
      onResult: (result) => this.#tell(result),
    });
    this.#start();
  }

  /** The process id of the disk process, for `ha hb -s`. Null if it does not run. */
  get pid(): number | null {
    return this.#helper?.pid ?? null;
  }

  /**
   * Writes this node's slot. If a disk access is still running, the write is queued until that
   * access has ended. Only one write is queued: a newer call replaces the data of an older one.
   */
  write(bytes: Uint8Array): void {
    assert(fitsSlot(this.#options.disk, bytes), 'a slot has the wrong length');
    this.#queue.write(bytes);
  }

  /** Reads the other nodes' slots now, or as soon as the running access has ended. */
  read(): void {
    this.#queue.read();
  }

  /**
   * Ends the process. After this, no callback in the options is called any more. The process may
   * hang, so this function does not wait for it.
   */
  close(): void {
    this.#closed = true;
    this.#queue.close();
    for (const timer of [this.#startTimer, this.#restartTimer]) if (timer) clearTimeout(timer);
    this.#helper?.kill();
    this.#helper = null;
  }

  #start(): void {
    this.#input = '';
    this.#helper = startHelper({
      ...(this.#task.bucket === undefined
        ? {script: programUrl(new URL('./disk-helper.js', import.meta.url)), flags: helperFlags}
        : {script: programUrl(new URL('./bucket/helper.js', import.meta.url)), flags: bucketFlags}),
      isUrgent: true,
      environment: {HA_STATE: addressesSavedIn()},
      argument: JSON.stringify(this.#task),
      onText: (text) =>
        attempt(
          'reading the output of the disk I/O process',
          () => this.#hear(text),
          () => this.#giveUp(),
        ),
      onEnd: (how) => this.#ended(how),
    });
    const late = 'the I/O process for this disk did not start in time';
    this.#startTimer = setTimeout(() => this.#queue.fail(late), startMsMax);
  }

  #startAgain(): void {
    attempt(
      'starting a disk process',
      () => this.#start(),
      (why) => this.#ended(why),
    );
  }

  /**
   * Called if the output of the disk I/O process can not be read. The state of the process is then
   * unknown, so it is killed and replaced by a new one.
   */
  #giveUp(): void {
    this.#helper?.kill();
    if (!this.#closed) this.#ended('killed because its output could not be read');
  }

  #begin(write: Uint8Array | null): void {
    this.#lastId += 1;
    const command: DiskCommand = {
      id: this.#lastId,
      write: write && packSlot(write),
      writeBytes: write?.length ?? 0,
      untilMs: monotonicMs() + this.#options.disk.ioMs,
    };
    this.#helper?.tell(`${JSON.stringify(command)}\n`);
  }

  #hear(text: string): void {
    const lines = (this.#input + text).split('\n');
    this.#input = lines.pop() ?? '';
    assert(this.#input.length <= lineCharsMax, 'the disk process wrote a line that is too long');
    for (const line of lines) {
      if (!this.#closed) this.#take(JSON.parse(line) as DiskReport);
    }
  }

  #take(message: DiskReport): void {
    if (message.type === 'ready') {
      if (this.#startTimer !== null) clearTimeout(this.#startTimer);
      this.#queue.resume();
    } else if (message.type === 'open') {
      this.#identity = message.identity;
      if (message.note !== null) this.#options.onNote(`${this.#task.device}: ${message.note}`);
    } else if (message.id === this.#lastId) {
      if (message.type === 'done') this.#restarts = 0;
      if (message.type !== 'slot') return this.#queue.take(message);
      const bytes = new Uint8Array(unpackSlot(message.packed, this.#task.own.lengthBytes));
      this.#queue.take({type: 'slot', node: message.node, bytes});
    }
  }

  #tell(result: AccessResult): void {
    const fault = result.fault && `${this.#task.device}: ${result.fault}`;
    const identity = fault === null || result.isRolledBack === true ? this.#identity : undefined;
    this.#options.onState({...result, fault, ...(identity && {identity})});
  }

  #ended(how: string): void {
    this.#helper = null;
    if (this.#startTimer !== null) clearTimeout(this.#startTimer);
    const delayMs = backoff(restartMsMin, this.#restarts, restartMsMax);
    this.#restarts += 1;
    this.#restartTimer = setTimeout(() => this.#startAgain(), delayMs);
    this.#queue.fail(`the I/O process for this disk ended (${how})`);
  }
}

function taskOf({disk, node, isWatcher}: DiskClientOptions): DiskTask {
  const ranges = [...disk.slotBlock].map(([owner, block]): SlotRange => ({
    node: owner,
    offsetBytes: block * recordBytes,
    lengthBytes: disk.slotBlocks * recordBytes,
  }));
  const own = ranges.find((range) => range.node === node);
  const device = disk.device.get(node);
  assert(own !== undefined && device !== undefined, 'this node has no slot on the disk');
  const seat = {ioMs: disk.ioMs, renewMs: disk.renewMs, ...(isWatcher && {isWatcher})};
  const bucket = disk.bucket && {bucket: {...disk.bucket, ...seat}};
  return {device, own, peers: ranges.filter((range) => range !== own), ...bucket};
}
