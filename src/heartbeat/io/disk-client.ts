/**
 * The daemon's side of one shared disk. A separate process does the I/O, so the daemon never waits
 * for the disk. If an access exceeds the timeout `io`, the disk counts as faulty until that access
 * finishes.
 */

import {backoff} from '../../base/common/backoff.ts';
import type {DiskConfig} from '../../config/types.ts';
import {attempt} from '../../base/host/faults.ts';
import {addressesSavedIn} from '../../base/host/remote-host.ts';
import {leanFlags, programUrl, startHelper, type Helper} from '../../base/host/start-helper.ts';
import {assert} from '../../base/common/assert.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {requestBytes} from '../../base/common/lease-request.ts';
import {at, recordBytes} from '../layout.ts';
import type {DiskAction} from '../medium/round.ts';
import {monotonicMs, packSlot, unpackSlot} from './disk-messages.ts';
import type {DiskCommand, DiskReport, DiskTask, SlotRange} from './disk-messages.ts';

/** The result of a disk access, for the engine's input `disk-state`. */
export interface DiskState {
  readonly action: DiskAction;
  /**
   * When the access was requested. After a successful write, the lease of this node counts from
   * this time.
   */
  readonly issuedMs: number;
  /** The error. Null if the access has succeeded. */
  readonly fault: string | null;
  /** The number of the heartbeat that was written. */
  readonly sequence?: number;
  /** Set if the slot holds a request of the guard after this write. */
  readonly isAsked?: true;
  /**
   * The medium's own identifier, such as a WWID or a bucket's URL. It is absent if the medium has
   * none, and if the access has failed, unless `isRolledBack` is set.
   */
  readonly identity?: string;
  /**
   * Set, together with a fault, if this node's slot has lost a write that had been read back. It is
   * reported before any slot of a peer that is read from that state of the medium.
   */
  readonly isRolledBack?: true;
}

type Details = Pick<DiskState, 'sequence' | 'isAsked' | 'isRolledBack'>;

export interface DiskClientOptions {
  readonly disk: DiskConfig;
  readonly node: NodeName;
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

/** A request to the disk process that has not ended yet. */
interface Round {
  readonly id: number;
  readonly issuedMs: number;
  readonly sequence: number;
  /**
   * The operations of this request (write, read) whose results have not been reported to the engine
   * yet. The first one is in progress.
   */
  actions: readonly DiskAction[];
  /** Reports a fault if the process does not answer in time. */
  timer: NodeJS.Timeout;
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
const actionsAll: readonly DiskAction[] = ['write', 'read'];
/** The timeout for starting the disk process, ms. It is generous even for a busy machine. */
const startMsMax = 10_000;
const restartMsMin = 500;
const restartMsMax = 10_000;
/**
 * The maximum length of a line from the disk process. The longest valid line has about 44,000
 * characters: a slot of 64 blocks in base64.
 */
const lineCharsMax = 1_000_000;

export class DiskClient {
  readonly #options: DiskClientOptions;
  readonly #task: DiskTask;
  #helper: Helper | null = null;
  #round: Round | null = null;
  #lastId = 0;
  #pending: {readonly bytes: Uint8Array; readonly issuedMs: number} | null = null;
  #readDue = true;
  #readTimer: NodeJS.Timeout | null = null;
  #startTimer: NodeJS.Timeout | null = null;
  #restartTimer: NodeJS.Timeout | null = null;
  /** True if the process accepts commands. */
  #ready = false;
  #restarts = 0;
  #input = '';
  #identity: string | undefined;
  #closed = false;

  constructor(options: DiskClientOptions) {
    this.#options = options;
    this.#task = taskOf(options);
    if (this.#task.bucket !== undefined) this.#identity = this.#task.device.replace(/\/+$/, '');
    this.#start();
  }

  /** The process id of the disk process, for `ha hb -s`. Null if it does not run. */
  get pid(): number | null {
    return this.#helper?.pid ?? null;
  }

  /** True if that is a whole slot, or all of it but the place of the guard's request. */
  fits({length}: Uint8Array): boolean {
    return [length, length + requestBytes].includes(this.#task.own.lengthBytes);
  }

  /**
   * Writes this node's slot. If a disk access is still running, the write is queued until that
   * access has ended. Only one write is queued: a newer call replaces the data of an older one.
   */
  write(bytes: Uint8Array): void {
    assert(this.fits(bytes), 'a slot has the wrong length');
    if (this.#closed) return;
    this.#pending = {bytes, issuedMs: this.#options.nowMs()};
    this.#next();
  }

  /** Reads the other nodes' slots now, or as soon as the running access has ended. */
  read(): void {
    if (this.#closed) return;
    this.#readDue = true;
    this.#next();
  }

  /**
   * Ends the process. After this, no callback in the options is called any more. The process may
   * hang, so this function does not wait for it.
   */
  close(): void {
    this.#closed = true;
    const {timer} = this.#round ?? {};
    for (const each of [this.#readTimer, this.#startTimer, this.#restartTimer, timer]) {
      if (each) clearTimeout(each);
    }
    this.#helper?.kill();
    this.#helper = null;
  }

  #start(): void {
    this.#input = '';
    this.#helper = startHelper({
      ...(this.#task.bucket === undefined
        ? {script: programUrl(new URL('./disk-helper.js', import.meta.url)), flags: helperFlags}
        : {script: programUrl(new URL('./bucket/helper.js', import.meta.url)), flags: leanFlags}),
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
    this.#startTimer = setTimeout(() => {
      const issuedMs = this.#options.nowMs();
      for (const action of actionsAll)
        this.#state(action, issuedMs, 'the I/O process for this disk did not start in time');
    }, startMsMax);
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

  /** Sends the next request if the process is free and there is something to do. */
  #next(): void {
    if (this.#round !== null || !this.#ready) return;
    const pending = this.#pending;
    this.#pending = null;
    if (pending === null && !this.#readDue) return;
    this.#readDue = false;
    this.#lastId += 1;
    this.#round = {
      id: this.#lastId,
      issuedMs: pending?.issuedMs ?? this.#options.nowMs(),
      sequence: pending === null ? 0 : Buffer.from(pending.bytes).readUIntBE(at.sequence, 6),
      actions: pending === null ? ['read'] : ['write', 'read'],
      timer: this.#stuckTimer(),
    };
    const command: DiskCommand = {
      id: this.#lastId,
      write: pending && packSlot(pending.bytes),
      writeBytes: pending?.bytes.length ?? 0,
      untilMs: monotonicMs() + this.#options.disk.ioMs,
    };
    this.#helper?.tell(`${JSON.stringify(command)}\n`);
    if (this.#readTimer !== null) clearTimeout(this.#readTimer);
    this.#readTimer = setTimeout(() => this.read(), this.#options.disk.renewMs);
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
      this.#ready = true;
      this.#next();
    } else if (message.type === 'open') {
      this.#identity = message.identity;
      if (message.note !== null) this.#options.onNote(`${this.#task.device}: ${message.note}`);
    } else if (message.id === this.#round?.id) {
      clearTimeout(this.#round.timer);
      this.#progress(this.#round, message);
    }
  }

  #progress(round: Round, message: Exclude<DiskReport, {type: 'ready' | 'open'}>): void {
    if (message.type === 'done') {
      this.#round = null;
      this.#restarts = 0;
      this.#report(round, 'read', null);
      this.#next();
      return;
    }
    round.timer = this.#stuckTimer();
    if (message.type === 'wrote')
      this.#report(round, 'write', null, {
        sequence: round.sequence,
        ...(message.isAsked && {isAsked: true}),
      });
    else if (message.type === 'failed')
      this.#report(
        round,
        message.action,
        message.text,
        message.isRolledBack && {isRolledBack: true},
      );
    else if (message.type === 'slot') {
      const bytes = new Uint8Array(unpackSlot(message.packed, this.#task.own.lengthBytes));
      this.#options.onSlot(message.node as NodeName, bytes, round.issuedMs);
    }
  }

  /**
   * Reports the result of a read or write to the engine, at most once per operation. A timeout does
   * not count as a result: if an operation finishes after its timeout was reported, its result is
   * still reported here.
   */
  #report(round: Round, action: DiskAction, text: string | null, details?: Details): void {
    if (!round.actions.includes(action)) return;
    round.actions = round.actions.filter((other) => other !== action);
    this.#state(action, round.issuedMs, text, details);
  }

  #state(action: DiskAction, issuedMs: number, text: string | null, details?: Details): void {
    const fault = text && `${this.#task.device}: ${text}`;
    const identity = text === null || details?.isRolledBack === true ? this.#identity : undefined;
    this.#options.onState({action, issuedMs, fault, ...details, ...(identity && {identity})});
  }

  #stuckTimer(): NodeJS.Timeout {
    const {ioMs} = this.#options.disk;
    return setTimeout(() => {
      const round = this.#round;
      if (round === null) return;
      for (const action of round.actions) {
        this.#state(action, round.issuedMs, `a ${round.actions[0]} timed out after ${ioMs} ms`);
      }
    }, ioMs);
  }

  #ended(how: string): void {
    const round = this.#round;
    this.#helper = null;
    this.#ready = false;
    this.#round = null;
    for (const timer of [this.#startTimer, round?.timer]) if (timer) clearTimeout(timer);
    const delayMs = backoff(restartMsMin, this.#restarts, restartMsMax);
    this.#restarts += 1;
    this.#restartTimer = setTimeout(() => this.#startAgain(), delayMs);
    const text = `the I/O process for this disk ended (${how})`;
    const issuedMs = round?.issuedMs ?? this.#options.nowMs();
    for (const action of actionsAll) this.#state(action, issuedMs, text);
  }
}

function taskOf({disk, node}: DiskClientOptions): DiskTask {
  const ranges = [...disk.slotBlock].map(([owner, block]): SlotRange => ({
    node: owner,
    offsetBytes: block * recordBytes,
    lengthBytes: disk.slotBlocks * recordBytes,
  }));
  const own = ranges.find((range) => range.node === node);
  const device = disk.device.get(node);
  assert(own !== undefined && device !== undefined, 'this node has no slot on the disk');
  const bucket = disk.bucket && {bucket: {...disk.bucket, ioMs: disk.ioMs}};
  return {device, own, peers: ranges.filter((range) => range !== own), ...bucket};
}
