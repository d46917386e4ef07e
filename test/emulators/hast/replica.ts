/**
 * The two copies of one emulated HAST resource: which extents the other node lacks, and who is
 * right when they meet again, by the counters of both. Paths are those of FreeBSD's sources.
 */

import {
  closeSync,
  fstatSync,
  fsyncSync,
  openSync,
  readFileSync,
  readSync,
  statSync,
  writeSync,
} from 'node:fs';
import {connect, type Socket} from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';
import {endOf, metadataPath, type EmulatedResource, type Metadata} from './conf.ts';

interface Owner {
  readonly log: (text: string) => void;
  readonly hook: (event: string) => void;
  /** A primary has connected: a worker is needed. */
  readonly followed: () => void;
  /** The primary has gone; `clean`: it closed, so that nothing of it is on its way. */
  readonly left: (clean: boolean) => void;
  readonly role: () => 'init' | 'primary' | 'secondary';
  /** How long either believes in another one that says nothing, ms. */
  readonly silenceMs: () => number;
}

interface Message {
  readonly resource?: string;
  readonly localcnt?: number;
  readonly remotecnt?: number;
  readonly resuid?: string;
  readonly refused?: string;
  /** Of a primary: nothing was ever written. Of a secondary: it needs every extent. */
  readonly virgin?: boolean;
  /** Extent, with its bytes in base 64. */
  readonly extent?: number;
  readonly data?: string;
  /** That extent is on the disk of the other node. */
  readonly stored?: number;
  readonly done?: boolean;
}

/** Between two looks at what was written, and two tries to connect; 10 s in the real one. */
const scanMs = 40;
const retryMs = 200;
/** How long a worker that ends waits for the other node, and between two looks. */
const closeMsMax = 10_000;
const pollMs = 10;
/** Between two signs of life of a primary; 10 s in the real one. */
const keepaliveMs = 300;
/** A file whose time has not moved for so long was read after its last write. */
const settledMs = 100;

export class Replica {
  readonly #conf: EmulatedResource;
  readonly #owner: Owner;
  metadata: Metadata | null = null;
  isConnected = false;
  #socket: Socket | null = null;
  #shadow: Buffer = Buffer.alloc(0);
  #timer: NodeJS.Timeout | null = null;
  #triedMs = 0;
  #readMs = 0;
  #saidMs = 0;
  #heardMs = 0;
  /** Extents on their way: until they are known to be stored the other node may lack them. */
  readonly #sent = new Map<number, number>();
  #isClean = false;
  /** `flush` was called, so its caller names all written extents. */
  #isTold = false;
  #isVirgin = false;
  /** `localcnt` was raised since this worker began, or last met the other node. */
  #isCounted = false;

  constructor(conf: EmulatedResource, owner: Owner) {
    this.#conf = conf;
    this.#owner = owner;
  }

  /** sbin/hastd/primary.c: init_local(). False without metadata. */
  begin(): boolean {
    if (!this.#load()) return false;
    const metadata = this.metadata!;
    this.#isVirgin = metadata.resuid === '0';
    if (this.#isVirgin) metadata.resuid = String(process.pid) + String(Date.now());
    metadata.prevrole = 'primary';
    this.#isCounted = false;
    this.#shadow = readFileSync(this.#conf.local);
    this.#timer = setInterval(() => this.#scan(), scanMs);
    this.#keep();
    return true;
  }

  /**
   * Returns when the other node has all written data, or when the connection is lost. After the
   * first call only the extents that the caller names are compared, no longer the whole disk.
   */
  async flush(extents: readonly number[]): Promise<void> {
    if (this.#timer === null) return;
    this.#send(this.#isTold ? extents : undefined);
    this.#isTold = true;
    while (this.isConnected && this.#sent.size > 0) await sleep(pollMs);
  }

  /** What was written is sent before the worker ends. */
  async close(): Promise<void> {
    if (this.#timer !== null) {
      clearInterval(this.#timer);
      this.#timer = null;
      this.#isTold = false;
      this.#send();
      const dueMs = Date.now() + closeMsMax;
      while (this.#sent.size > 0 && Date.now() < dueMs) await sleep(pollMs);
      this.#say({done: true});
    }
    const socket = this.#socket;
    this.#socket = null;
    this.isConnected = false;
    if (socket === null || socket.destroyed) return;
    // sbin/hastd/control.c: the worker is killed, also while it tries to reach a node that is off.
    if (!socket.connecting) await new Promise<void>((resolve) => socket.end(() => resolve()));
    socket.destroy();
  }

  #load(): boolean {
    try {
      const text = readFileSync(metadataPath(this.#conf.local), 'utf8');
      this.metadata = JSON.parse(text) as Metadata;
      return true;
    } catch {
      this.#owner.log('Unable to read metadata.');
      return false;
    }
  }

  #keep(): void {
    const file = openSync(metadataPath(this.#conf.local), 'r+');
    // It overwrites the old text, so that a power cut never leaves an empty file.
    writeSync(file, JSON.stringify(this.metadata).padEnd(fstatSync(file).size), 0);
    fsyncSync(file);
    closeSync(file);
  }

  /** sbin/hastd/primary.c: guard_thread() connects again, keepalive_send() shows life. */
  #scan(): void {
    if (!this.isConnected && Date.now() - this.#triedMs > retryMs) this.#connect();
    if (this.isConnected && Date.now() - this.#saidMs > keepaliveMs) this.#say({});
    const isSilent = Date.now() - this.#heardMs > this.#owner.silenceMs();
    if (this.isConnected && isSilent) this.#socket?.destroy();
    if (this.#isTold) return;
    const {mtimeMs} = statSync(this.#conf.local);
    if (mtimeMs < this.#readMs - settledMs) return;
    this.#readMs = Date.now();
    this.#send();
  }

  /** Sends what has changed, of these extents or of all. */
  #send(some?: readonly number[]): void {
    const bytes = this.metadata!.extentsize;
    const file = openSync(this.#conf.local, 'r');
    const read = Buffer.alloc(bytes);
    const missed: number[] = [];
    for (const extent of some ?? this.#extents()) {
      const part = read.subarray(0, readSync(file, read, 0, bytes, extent * bytes));
      const known = this.#shadow.subarray(extent * bytes, (extent + 1) * bytes);
      if (part.equals(known)) continue;
      part.copy(known);
      this.#isVirgin = false;
      if (this.isConnected) this.#hand(extent, part);
      else missed.push(extent);
    }
    closeSync(file);
    this.#miss(missed);
  }

  #extents(): readonly number[] {
    const length = Math.ceil(this.#shadow.length / this.metadata!.extentsize);
    return Array.from({length}, (_, extent) => extent);
  }

  #hand(extent: number, part: Buffer): void {
    this.#sent.set(extent, (this.#sent.get(extent) ?? 0) + 1);
    this.#say({extent, data: part.toString('base64')});
  }

  #arrived(extent: number): void {
    const left = (this.#sent.get(extent) ?? 1) - 1;
    if (left > 0) this.#sent.set(extent, left);
    else {
      this.#sent.delete(extent);
      this.#synced(extent);
    }
  }

  /** sbin/hastd/primary.c: sync_thread() cleans an extent only after the other node has it. */
  #synced(extent: number): void {
    const metadata = this.metadata!;
    if (!metadata.dirty.includes(extent)) return;
    metadata.dirty = metadata.dirty.filter((one) => one !== extent);
    if (metadata.dirty.length > 0) return;
    this.#keep();
    this.#owner.hook('syncdone');
  }

  /** sbin/hastd/primary.c: write_complete() counts up at the first write without the other. */
  #miss(extents: readonly number[]): void {
    if (extents.length === 0) return;
    const metadata = this.metadata!;
    if (!this.#isCounted) metadata.localcnt += 1;
    this.#isCounted = true;
    metadata.dirty = [...new Set([...metadata.dirty, ...extents])];
    this.#keep();
  }

  #connect(): void {
    const {remote, name} = this.#conf;
    this.#triedMs = Date.now();
    if (remote === 'none' || this.#socket !== null) return;
    const socket = connect(endOf(remote));
    this.#socket = socket;
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#lost(socket));
    this.#listen(socket, '');
    // A connection to a node that is off can take long. Writes in that time must count, or the
    // other node would miss a split brain.
    socket.once('connect', () => {
      const {localcnt, remotecnt, resuid} = this.metadata!;
      const hello = {resource: name, localcnt, remotecnt, resuid, virgin: this.#isVirgin};
      socket.write(`${JSON.stringify(hello)}\n`);
    });
  }

  /** A primary at the door of a secondary. sbin/hastd/secondary.c: init_remote() */
  accept(socket: Socket, first: string): void {
    const role = this.#owner.role();
    const [line = ''] = first.split('\n');
    if (role !== 'secondary' || !this.#load()) {
      if (role === 'primary') {
        const asked = 'not as secondary as requested by the other node';
        this.#owner.log(`We act as primary for the resource and ${asked}.`);
      }
      socket.end(`${JSON.stringify({refused: role})}\n`);
      return;
    }
    const hello = JSON.parse(line) as Message;
    const metadata = this.metadata!;
    const {localcnt, remotecnt} = metadata;
    const virgin = metadata.resuid === '0' && hello.virgin !== true;
    if (metadata.resuid === '0') metadata.resuid = hello.resuid ?? '0';
    const isSplit = localcnt > (hello.remotecnt ?? 0) && (hello.localcnt ?? 0) > remotecnt;
    const reply = {localcnt, remotecnt, resuid: metadata.resuid, virgin};
    socket.write(`${JSON.stringify(isSplit ? {...reply, refused: 'split-brain'} : reply)}\n`);
    if (isSplit) {
      this.#owner.log('Split-brain detected, exiting.');
      this.#owner.hook('split-brain');
      socket.end();
      return;
    }
    metadata.prevrole = 'secondary';
    metadata.remotecnt = hello.localcnt ?? remotecnt;
    this.#keep();
    this.#socket = socket;
    this.isConnected = true;
    this.#owner.followed();
    this.#owner.hook('connect');
    if (localcnt > (hello.remotecnt ?? 0)) this.#sendBack();
    socket.on('close', () => this.#lost(socket));
    // It has waited long enough: what follows its end waits no more.
    socket.setTimeout(this.#owner.silenceMs(), () => {
      this.#isClean = true;
      socket.destroy();
    });
    this.#listen(socket, first.slice(line.length + 1));
  }

  /** HAST_SYNCSRC_SECONDARY in sbin/hastd/secondary.c: the primary is out of date. */
  #sendBack(): void {
    const metadata = this.metadata!;
    const {local} = this.#conf;
    const data = readFileSync(local);
    const bytes = metadata.extentsize;
    for (const extent of metadata.dirty) {
      const part = data.subarray(extent * bytes, (extent + 1) * bytes);
      this.#say({extent, data: part.toString('base64')});
    }
    metadata.dirty = [];
    this.#keep();
  }

  #listen(socket: Socket, begun: string): void {
    let text = begun;
    socket.on('data', (part) => {
      text += part.toString();
      const lines = text.split('\n');
      text = lines.pop() ?? '';
      for (const line of lines) this.#take(socket, JSON.parse(line) as Message);
    });
  }

  #take(socket: Socket, message: Message): void {
    this.#heardMs = Date.now();
    // A sign of life of a primary is answered.
    if (Object.keys(message).length === 0 && this.#timer === null) this.#say({});
    if (message.done === true) this.#isClean = true;
    else if (message.stored !== undefined) this.#arrived(message.stored);
    else if (message.extent !== undefined) this.#store(message.extent, message.data ?? '');
    else if (message.refused !== undefined) {
      if (message.refused === 'split-brain') this.#owner.hook('split-brain');
      socket.destroy();
    } else if (message.localcnt !== undefined) this.#met(message);
  }

  /** sbin/hastd/primary.c: init_remote(), and sync_thread() for what the secondary lacks. */
  #met(peer: Message): void {
    const metadata = this.metadata!;
    this.isConnected = true;
    this.#owner.hook('connect');
    const missing = peer.virgin === true ? this.#extents() : metadata.dirty;
    if (missing.length > 0) this.#owner.hook('syncstart');
    const bytes = metadata.extentsize;
    for (const extent of missing) {
      this.#hand(extent, this.#shadow.subarray(extent * bytes, (extent + 1) * bytes));
    }
    metadata.dirty = [...missing];
    this.#isCounted = false;
    metadata.remotecnt = peer.localcnt ?? metadata.remotecnt;
    this.#keep();
    if (missing.length === 0) this.#owner.log('Nodes are in sync.');
  }

  #store(extent: number, data: string): void {
    const file = openSync(this.#conf.local, 'r+');
    const part = Buffer.from(data, 'base64');
    const at = extent * this.metadata!.extentsize;
    writeSync(file, part, 0, part.length, at);
    // The real one writes to a raw disk. Here a power cut would lose what is in the page cache.
    fsyncSync(file);
    closeSync(file);
    this.#say({stored: extent});
    if (this.#timer !== null) part.copy(this.#shadow, at);
  }

  #say(message: Message): void {
    this.#saidMs = Date.now();
    this.#socket?.write(`${JSON.stringify(message)}\n`);
  }

  #lost(socket: Socket): void {
    if (this.#socket !== socket) return;
    this.#socket = null;
    const was = this.isConnected;
    this.isConnected = false;
    if (!was) return;
    this.#miss([...this.#sent.keys()]);
    this.#sent.clear();
    this.#owner.hook('disconnect');
    this.#owner.left(this.#isClean);
    this.#isClean = false;
  }
}
