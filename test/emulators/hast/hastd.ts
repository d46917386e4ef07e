/**
 * hastd(8) without the kernel's part. Each node runs one, over files in place of disks: the device
 * of a primary is a link to its file, and what is written there goes to the other node over TCP, in
 * whole extents. Roles live in memory. Workers are processes with the titles of real ones. What
 * goes wrong is in a file, read anew each time: see `Faults`. Paths are those of FreeBSD's sources.
 */

import {spawn, type ChildProcess} from 'node:child_process';
import {appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync} from 'node:fs';
import {createServer} from 'node:net';
import {join} from 'node:path';
import {endOf, readConf, type EmulatedResource} from './conf.ts';
import {Replica} from './replica.ts';

interface Faults {
  /** Until the device of a primary is there, ms. */
  readonly deviceDelayMs?: number;
  /** Resources whose worker dies before it has made a device. */
  readonly dies?: readonly string[];
  /** How long the worker of a secondary outlives its primary, ms; 20 s in the real one. */
  readonly lingerMs?: number;
  /** FreeBSD 9.0: no `list`, and `status` prints the blocks. */
  readonly old?: boolean;
  /** The control socket takes a request and never answers. */
  readonly hangs?: boolean;
  /** How many writes the disk of each running worker has failed. */
  readonly failedWrites?: number;
  /** If set, the mode is `async`, and the primary has confirmed this many bytes without sending them. */
  readonly queuedBytes?: number;
}

/** sbin/hastd/secondary.c: hastd_secondary() waits for twice HAST_KEEPALIVE. */
const lingerMsDefault = 20_000;

type Role = 'init' | 'primary' | 'secondary';

const [node = '', confPath = '', folder = ''] = process.argv.slice(2);
const conf = readConf(confPath, node);
const devices = join(folder, 'dev');
mkdirSync(devices, {recursive: true});
for (const {device} of conf.resources) rmSync(join(devices, device), {force: true});

function faults(): Faults {
  const path = join(folder, 'faults.json');
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Faults) : {};
}

function log(text: string): void {
  appendFileSync(join(folder, 'hastd.log'), `${text}\n`);
}

/** Hooks that still run. They may write files, so hastd does not end before them. */
const hooks = new Set<ChildProcess>();
let isEnding = false;

const execsIn = ({resources}: typeof conf): ReadonlyMap<string, string> =>
  new Map(resources.map(({name, exec}) => [name, exec]));
let execs = execsIn(conf);
// sbin/hastd/hastd.c: hastd_reload(). Here only `exec` may change.
process.on('SIGHUP', () => (execs = execsIn(readConf(confPath, node))));

class Resource {
  readonly conf: EmulatedResource;
  role: Role = 'init';
  worker: ChildProcess | null = null;
  readonly replica: Replica;

  constructor(resource: EmulatedResource) {
    this.conf = resource;
    this.replica = new Replica(resource, {
      log: (text) => log(`[${resource.name}] (${this.role}) ${text}`),
      hook: (event) => this.hook(event),
      followed: () => this.#follow(),
      left: (clean) => this.#linger(clean),
      role: () => this.role,
      silenceMs: () => faults().lingerMs ?? lingerMsDefault,
    });
  }

  /** sbin/hastd/hooks.c: hook_exec() does not wait. sbin/hastd/event.c names the events. */
  hook(event: string, ...words: readonly string[]): void {
    const {name} = this.conf;
    const exec = execs.get(name) ?? '';
    if (exec === '' || isEnding) return;
    // The name of the node is for hooks of tests, which both nodes share.
    const env = {...process.env, HAST_NODE: node};
    const hook = spawn(exec, [event, name, ...words], {stdio: 'ignore', env});
    hook.on('error', () => log('hook failed'));
    hooks.add(hook);
    hook.on('close', () => hooks.delete(hook));
  }

  /** sbin/hastd/control.c: control_set_role_common() */
  async setRole(role: Role): Promise<void> {
    const old = this.role;
    if (role === old) return;
    this.role = role;
    await this.replica.close();
    await this.#endWorker();
    if (role === 'primary') this.#lead();
    this.hook('role', old, role);
  }

  /** sbin/hastd/primary.c: hastd_primary(). If it dies: child_exit() of sbin/hastd/hastd.c. */
  #lead(): void {
    const {name, device} = this.conf;
    const worker = this.#work('primary');
    const {dies = [], deviceDelayMs = 0} = faults();
    setTimeout(() => {
      if (this.worker !== worker) return;
      if (dies.includes(name) || !this.replica.begin()) {
        worker.kill('SIGKILL');
        log(`[${name}] (primary) Worker process exited ungracefully (pid=0, exitcode=71).`);
        log(`[${name}] (primary) Changing resource role back to init.`);
        this.worker = null;
        this.role = 'init';
        return;
      }
      symlinkSync(this.conf.local, join(devices, device));
      log(`[${name}] (primary) Device hast/${device} created.`);
    }, deviceDelayMs);
  }

  /** sbin/hastd/hastd.c: listen_accept(). A secondary has a worker only while it has a primary. */
  #follow(): void {
    this.worker ??= this.#work('secondary');
  }

  /** sbin/hastd/secondary.c: recv_thread() ends the worker when the connection ends. */
  #linger(clean: boolean): void {
    const {worker} = this;
    if (this.role !== 'secondary' || worker === null) return;
    const ms = clean ? 0 : (faults().lingerMs ?? lingerMsDefault);
    setTimeout(() => {
      if (this.worker === worker && !this.replica.isConnected) void this.#endWorker();
    }, ms);
  }

  /** setproctitle() in sbin/hastd/primary.c and sbin/hastd/secondary.c */
  #work(role: Role): ChildProcess {
    const title = `hastd: ${this.conf.name} (${role})`;
    const worker = spawn('bash', ['-c', `exec -a "${title}" sleep 3600`], {stdio: 'ignore'});
    this.worker = worker;
    return worker;
  }

  async #endWorker(): Promise<void> {
    const {worker} = this;
    this.worker = null;
    rmSync(join(devices, this.conf.device), {force: true});
    if (worker === null || worker.exitCode !== null || worker.signalCode !== null) return;
    const ended = new Promise((resolve) => worker.once('exit', resolve));
    worker.kill('SIGTERM');
    await ended;
  }

  end(): void {
    this.worker?.kill('SIGKILL');
    rmSync(join(devices, this.conf.device), {force: true});
  }

  /** sbin/hastctl/hastctl.c: control_list(). Only a worker has numbers: sbin/hastd/control.c. */
  block(): string {
    const {name, device, local, remote, replication} = this.conf;
    const {metadata} = this.replica;
    const works = this.worker !== null;
    const bytes = works && metadata !== null ? metadata.extentsize : 0;
    const isPrimary = this.role === 'primary';
    const status = this.replica.isConnected ? 'complete' : 'degraded';
    const {old = false, failedWrites = 0, queuedBytes} = faults();
    const dirty = isPrimary ? (metadata?.dirty.length ?? 0) * bytes + (queuedBytes ?? 0) : 0;
    const failed = works ? failedWrites : 0;
    return [
      `${name}:`,
      `  role: ${this.role}`,
      `  provname: ${device}`,
      `  localpath: ${local}`,
      `  extentsize: ${bytes} (${bytes / 1024}KB)`,
      `  keepdirty: ${isPrimary ? 64 : 0}`,
      `  remoteaddr: ${remote}`,
      `  replication: ${queuedBytes === undefined ? replication : 'async'}`,
      ...(works ? [`  status: ${status}`] : []),
      `  dirty: ${dirty} (${dirty / 1024}KB)`,
      '  statistics:',
      '    reads: 0',
      '    writes: 0',
      ...(old ? [] : [`    local errors: read: 0, write: ${failed}, delete: 0, flush: 0`]),
    ].join('\n');
  }

  /** sbin/hastctl/hastctl.c: control_status() */
  row(): string {
    const {name, local, remote} = this.conf;
    const works = this.worker !== null;
    const status = works ? (this.replica.isConnected ? 'complete' : 'degraded') : '-';
    return `${name}\t${status.padEnd(9)}${this.role.padEnd(15)}${local}\t${remote}`;
  }
}

const resources = new Map(conf.resources.map((one) => [one.name, new Resource(one)]));

interface Request {
  readonly verb: string;
  readonly role?: Role;
  readonly names: readonly string[];
  /** For `flush`: the extents that were written since the last one. */
  readonly extents?: readonly number[];
}

/** sbin/hastd/control.c: control_handle(). `flush` is ours: see flush.c. */
async function answer({
  verb,
  role,
  names,
  extents = [],
}: Request): Promise<{out: string; code: number}> {
  const all = names.length === 0 || names[0] === 'all' ? [...resources.keys()] : names;
  if (verb === 'list' && faults().old === true) return {out: '', code: 64};
  const isTable = verb === 'status' && faults().old !== true;
  const lines = isTable ? ['Name\tStatus\t Role\t\tComponents'] : [];
  let code = 0;
  for (const name of all) {
    const resource = resources.get(name);
    if (resource === undefined) {
      code = 1;
      lines.push(isTable ? `${name}\tERR1` : `${name}:\n  error: 1`);
    } else if (verb === 'flush') await resource.replica.flush(extents);
    else if (verb === 'role') await resource.setRole(role ?? 'init');
    else lines.push(isTable ? resource.row() : resource.block());
  }
  const isOrder = verb === 'role' || verb === 'flush';
  return {out: isOrder ? '' : `${lines.join('\n')}\n`, code};
}

/** null: whoever began to speak was ended on the way. */
function parsed(text: string): object | null {
  try {
    return JSON.parse(text) as object;
  } catch {
    return null;
  }
}

rmSync(conf.control, {force: true});
createServer({allowHalfOpen: true}, (socket) => {
  let text = '';
  socket.on('error', () => socket.destroy());
  socket.on('data', (part) => (text += part.toString()));
  socket.on('end', () => {
    if (faults().hangs === true) return;
    const request = parsed(text) as Request | null;
    if (request === null) socket.destroy();
    else void answer(request).then((said) => socket.end(JSON.stringify({err: '', ...said})));
  });
  // sbin/hastd/proto_uds.c
}).listen({path: conf.control, backlog: 8});

// sbin/hastd/hastd.c: listen_accept()
const {host, port} = endOf(conf.listen);
createServer((socket) => {
  socket.once('data', (part) => {
    const hello: {resource?: string} | null = parsed(part.toString().split('\n')[0]!);
    const found = resources.get(hello?.resource ?? '');
    if (found === undefined) socket.destroy();
    else found.replica.accept(socket, part.toString());
  });
  socket.on('error', () => socket.destroy());
}).listen(port, host, () => console.log('ready'));

process.on('SIGTERM', () => {
  isEnding = true;
  for (const resource of resources.values()) resource.end();
  const ended = [...hooks].map((hook) => new Promise((resolve) => hook.once('close', resolve)));
  void Promise.all(ended).then(() => process.exit(0));
});
