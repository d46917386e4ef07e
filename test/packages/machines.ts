/**
 * Two machines with a real systemd over a fresh Debian, and a network between them that exists
 * nowhere else. What they write is in memory. They die with the test.
 */

import {execFile, spawn, type ChildProcess} from 'node:child_process';
import {mkdir, mkdtemp, readFile, rm, writeFile} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {dirname, join} from 'node:path';
import {promisify} from 'node:util';
import {setTimeout as sleep} from 'node:timers/promises';
import {noForwarding} from '../no-forwarding.ts';

const call = promisify(execFile);
const outputMax = 32 * 1024 * 1024;
/** Longer than anything that apt does here on a busy machine. */
const commandMs = 600_000;

/** How long a booted machine may take for anything, ms. Others may use the processors. */
const patienceMs = 300_000;

export async function until(what: string, condition: () => Promise<boolean>): Promise<void> {
  const dueMs = performance.now() + patienceMs;
  while (!(await condition())) {
    if (performance.now() > dueMs) throw new Error(`waited in vain until ${what}`);
    await sleep(200);
  }
}

export interface Outcome {
  readonly code: number;
  /** Standard output and error, as they came. */
  readonly text: string;
}

export class Machine {
  readonly name: string;
  readonly #child: ChildProcess;
  readonly #log: string;

  constructor(name: string, {child, log}: {child: ChildProcess; log: string}) {
    this.name = name;
    this.#child = child;
    this.#log = log;
  }

  /** Runs lines of a shell as root; the exit code is that of the last one. */
  async type(lines: string): Promise<Outcome> {
    const enter = ['-t', await this.#first(), '-m', '-p', '-n', '-u', '-i', '-w'];
    const login = [
      'env',
      '-i',
      'HOME=/root',
      'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    ];
    const argv = [
      ...enter,
      ...login,
      'DEBIAN_FRONTEND=noninteractive',
      'sh',
      '-c',
      `exec 2>&1\n${lines}`,
    ];
    const options = {timeout: commandMs, maxBuffer: outputMax};
    return call('nsenter', argv, options).then(
      ({stdout}) => ({code: 0, text: stdout}),
      (error: {code?: unknown; stdout?: string; message: string}) => {
        if (typeof error.code !== 'number') throw new Error(`${this.name}: ${error.message}`);
        return {code: error.code, text: error.stdout ?? ''};
      },
    );
  }

  /** The same, for lines that have to succeed. */
  async run(lines: string): Promise<string> {
    const {code, text} = await this.type(lines);
    if (code !== 0) throw new Error(`${this.name}: exit code ${code} of: ${lines}\n${text}`);
    return text;
  }

  async boot(): Promise<void> {
    await until(`${this.name} has booted`, async () => {
      if (this.#child.exitCode !== null) throw new Error(await readFile(this.#log, 'utf8'));
      const state = await this.type('systemctl is-system-running').catch(() => null);
      return /running|degraded/.test(state?.text ?? '');
    });
    await this.run(ownNetworkUnit);
  }

  /** Power loss: every process ends at once. */
  async cutPower(): Promise<void> {
    const gone = new Promise((resolve) => {
      this.#child.once('exit', resolve);
    });
    if (this.#child.exitCode !== null) return;
    process.kill(Number(await this.#first()), 'SIGKILL');
    await gone;
  }

  /** Process 1 of the machine: below the shell that started nspawn, and below nspawn. */
  async #first(): Promise<string> {
    const nspawn = await childOf(String(this.#child.pid));
    return childOf(nspawn);
  }
}

/** Until it is mounted from inside, at each boot, /sys shows the network of the machine outside. */
const ownNetworkUnit = `cat >/etc/systemd/system/own-network.service <<'END'
[Unit]
Before=ha.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=mkdir -p /run/sys
ExecStart=mount -t sysfs sysfs /run/sys
ExecStart=mount --bind /run/sys/class/net /sys/class/net
ExecStart=mount --bind /run/sys/devices/virtual/net /sys/devices/virtual/net
[Install]
WantedBy=multi-user.target
END
systemctl enable --now own-network`;

async function childOf(pid: string): Promise<string> {
  const {stdout} = await call('pgrep', ['-P', pid]);
  return stdout.trim().split('\n')[0] ?? '';
}

export interface Pair {
  readonly node1: Machine;
  readonly node2: Machine;
  /** The network namespace of the switch between them. */
  readonly net: string;
  /** A folder that both see as /shared, like a shared disk. */
  readonly shared: string;
  remove(): Promise<void>;
}

/** `base`: the file system of both. `packages`: a folder that both see as /packages. */
export async function startPair({base, packages}: {base: string; packages: string}): Promise<Pair> {
  const folder = await mkdtemp(join(tmpdir(), 'ha-packages-'));
  const net = `ha-${process.pid}`;
  const shared = join(folder, 'shared');
  await mkdir(shared);
  await call('sh', ['-c', networkScript(net)]);
  const start = async (name: string): Promise<Machine> => {
    const own = join(folder, name);
    await mkdir(own);
    const log = join(own, 'log');
    const script = join(own, 'boot');
    await writeFile(script, bootScript({own, name, base, packages, net: `${net}-${name}`}));
    const argv = ['--pdeathsig', 'TERM', 'unshare', '--mount', '--propagation', 'private'];
    const child = spawn('setpriv', [...argv, 'bash', script], {stdio: 'ignore', detached: true});
    const machine = new Machine(name, {child, log});
    await machine.boot();
    return machine;
  };
  const [node1, node2] = await Promise.all([start('node1'), start('node2')]);
  return {
    node1,
    node2,
    net,
    shared,
    async remove() {
      await Promise.all([node1.cutPower(), node2.cutPower()]);
      for (const name of ['node1', 'node2']) await call('ip', ['netns', 'del', `${net}-${name}`]);
      await call('ip', ['netns', 'del', net]);
      await rm(folder, {recursive: true, force: true});
    },
  };
}

/** Two switches in a namespace of their own; each machine has a cable to both. */
function networkScript(net: string): string {
  return `set -e
net=${net}
ip netns add $net
ip netns exec $net sh -c '${noForwarding}'
for link in 0 1; do
  ip -n $net link add br$link type bridge
  ip -n $net link set br$link up
done
for node in 1 2; do
  own=$net-node$node
  ip netns add $own
  ip netns exec $own sh -c '${noForwarding}'
  ip -n $own link set lo up
  for link in 0 1; do
    ip -n $net link add n$node.$link type veth peer name eth$link netns $own
    ip -n $net link set n$node.$link master br$link up
    ip -n $own addr add 192.0.2.$((link * 128 + node))/25 dev eth$link
    ip -n $own link set eth$link up
  done
done`;
}

interface BootOrder {
  readonly own: string;
  readonly name: string;
  readonly base: string;
  readonly packages: string;
  readonly net: string;
}

function bootScript({own, name, base, packages, net}: BootOrder): string {
  return `exec >${own}/log 2>&1
set -e
cd ${own}
mkdir t root
mount -t tmpfs -o size=1g tmpfs t
mkdir t/upper t/work
mount -t overlay overlay -o lowerdir=${base},upperdir=t/upper,workdir=t/work root
printf '192.0.2.1 node1\\n192.0.2.2 node2\\n127.0.0.1 localhost\\n' >${own}/root/etc/hosts
echo ${name} >${own}/root/etc/hostname
set +e
# In a control group of its own: else machines at the same time end each other's units.
for tree in /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
  [ -e $tree/cgroup.procs ] || continue
  mkdir $tree/machine-$$ && echo $$ >$tree/machine-$$/cgroup.procs
done
trap 'kill $!' TERM
# A reboot ends nspawn with this code, and nothing outside the machine.
code=133
while [ $code = 133 ]; do
systemd-nspawn --quiet --machine=ha-$$ --directory=${own}/root --boot --register=no --keep-unit \\
  --network-namespace-path=/run/netns/${net} --link-journal=no --hostname=${name} \\
  --capability=CAP_NET_ADMIN,CAP_NET_RAW --bind-ro=${packages}:/packages \\
  --bind=${dirname(own)}/shared:/shared systemd.show_status=0 </dev/null &
wait $!
code=$?
done
for tree in /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
  [ -e $tree/machine-$$ ] || continue
  echo $$ >$tree/cgroup.procs
  find $tree/machine-$$ -depth -type d -exec rmdir {} +
done`;
}
