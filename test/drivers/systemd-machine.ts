/**
 * A machine whose process 1 is a real systemd: a container over a copy-on-write view of this
 * system, with a network of its own, that starts nothing but the units of the test. It lives in a
 * mount namespace of its own and dies with whoever made it, so that nothing of it is left behind.
 */

import assert from 'node:assert';
import {execFile, spawn} from 'node:child_process';
import {existsSync} from 'node:fs';
import {readFile} from 'node:fs/promises';
import {promisify} from 'node:util';
import {eventually} from '../eventually.ts';
import {makeFolder, until} from './scripts.ts';

export const hasNspawn = existsSync('/usr/bin/systemd-nspawn') && process.getuid?.() === 0;

export interface Machine {
  /** A `systemctl` that speaks to the systemd inside. */
  readonly systemctl: string;
  /** Runs a command line inside; its standard output. */
  inside(line: string): Promise<string>;
  /** Shuts it down in order, as `systemctl reboot` does, and waits until it has booted again. */
  reboot(): Promise<void>;
  remove(): Promise<void>;
}

/** Seconds on a quiet machine. */
const shutdownMs = 120_000;

const target = `[Unit]
Requires=basic.target
After=basic.target
AllowIsolate=yes
`;

export interface MachineOptions {
  /** Folders of this machine that are there too, read only. */
  readonly binds?: readonly string[];
  /** Lines of a shell that lay out what is below `$root`, before it boots. */
  readonly layout?: string;
}

/** `units`: file name -> content; null: masked. */
export async function startMachine(
  units: Readonly<Record<string, string | null>>,
  {binds = [], layout = ''}: MachineOptions = {},
): Promise<Machine> {
  const folder = await makeFolder();
  for (const [name, text] of Object.entries({...units, 'own.target': target})) {
    if (text !== null) await folder.file(name, text);
  }
  const masked = Object.keys(units).filter((name) => units[name] === null);
  const script = await folder.script('boot', bootScript(folder.path, {masked, binds, layout}));
  const output = await folder.file('log', '');
  // TERM makes it shut the inside down; after a KILL the inside would go on.
  const argv = ['--pdeathsig', 'TERM', 'unshare', '--mount', '--propagation', 'private', script];
  const child = spawn('setpriv', argv, {stdio: 'ignore', detached: true});
  const gone = new Promise((resolve) => {
    child.once('exit', resolve);
  });
  const call = promisify(execFile);
  const below = async (pid: unknown): Promise<string> =>
    (await call('pgrep', ['-P', String(pid)])).stdout.trim().split('\n')[0] ?? '';
  const first = async (): Promise<string> => below(await below(child.pid));
  const enter = async (): Promise<string> => `nsenter -t ${await first()} -m -p -n -u -i`;
  const inside = async (line: string): Promise<string> =>
    (await call('sh', ['-c', `${await enter()} sh -c '${line}'`])).stdout;
  const booted = (): Promise<void> =>
    until('systemd has booted', async () => {
      if (child.exitCode !== null) throw new Error(await readFile(output, 'utf8'));
      return inside('systemctl is-active own.target').then(
        () => true,
        () => false,
      );
    });
  await booted();
  const systemctl = await folder.script('systemctl', `exec ${await enter()} systemctl "$@"`);
  return {
    systemctl,
    inside,
    // Nothing may enter a machine that shuts down. systemd sends SIGSTOP to all that is inside,
    // nsenter stops with its child, and the machine waits for ever for that child to be reaped.
    async reboot() {
      const systemd = await first();
      await call('kill', ['-s', 'RTMIN+5', systemd]);
      await eventually(() => assert(!existsSync(`/proc/${systemd}`), 'still up'), shutdownMs);
      await booted();
    },
    async remove() {
      process.kill(Number(await first()), 'SIGKILL');
      await gone;
      await folder.remove();
    },
  };
}

function bootScript(
  folder: string,
  {masked, binds, layout}: Required<MachineOptions> & {readonly masked: readonly string[]},
): string {
  const units = '$root/etc/systemd/system';
  return `exec >${folder}/log 2>&1
set -e
root=${folder}/root
mkdir -p ${folder}/t $root
mount -t tmpfs tmpfs ${folder}/t
mkdir ${folder}/t/upper ${folder}/t/work
mount -t overlay overlay -o lowerdir=/,upperdir=${folder}/t/upper,workdir=${folder}/t/work $root
mkdir -p ${units}
cp ${folder}/*.* ${units}/
for name in dbus.socket ${masked.join(' ')}; do ln -sf /dev/null ${units}/$name; done
${layout}
set +e
# In a control group of its own: else machines at the same time end each other's units.
for tree in /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
  [ -e $tree/cgroup.procs ] || continue
  mkdir $tree/machine-$$ && echo $$ >$tree/machine-$$/cgroup.procs
done
trap 'kill $!' TERM
# Under a name of its own: it has folders outside, which a machine that ends removes by name.
# It ends with 133 where the inside wants to boot again.
code=133
while [ $code = 133 ]; do
systemd-nspawn --quiet --machine=ha-$$ --directory=$root --boot --register=no --keep-unit \\
  --private-network --link-journal=no --hostname=inside \\
  ${binds.map((path) => `--bind-ro=${path}`).join(' ')} \\
  systemd.unit=own.target systemd.show_status=0 </dev/null &
wait $!
code=$?
done
for tree in /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
  [ -e $tree/machine-$$ ] || continue
  echo $$ >$tree/cgroup.procs
  find $tree/machine-$$ -depth -type d -exec rmdir {} +
done`;
}
