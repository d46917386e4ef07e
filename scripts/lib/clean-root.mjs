// `npm test -- --clean-root`: the tests in a root of their own. It has Debian's base and the list
// of packages.mjs, so a package that is missing there makes a test fail, whatever this machine has.

import {createHash} from 'node:crypto';
import {existsSync, mkdirSync, readdirSync, renameSync, rmSync} from 'node:fs';
import {join} from 'node:path';
import {build} from './build.mjs';
import {installPackages, rootPackages, wanted} from './packages.mjs';
import {ownNode, root, run, say, spawned} from './process.mjs';

const folder = '/var/cache/understudy-clean-root';
const release = 'bookworm';
/** Comes with mmdebstrap. Else dpkg waits for the disk after each of thousands of files. */
const withoutSync = '/usr/share/mmdebstrap/hooks/eatmydata';

/** The path of the root, or null if it can not be made. It is made anew when the list changes. */
async function cleanRoot() {
  const names = Object.keys(wanted).toSorted();
  const mark = createHash('sha256')
    .update([release, ...names].join(' '))
    .digest('hex');
  const base = join(folder, mark.slice(0, 12));
  if (existsSync(base)) return base;
  mkdirSync(folder, {recursive: true});
  for (const name of readdirSync(folder)) rmSync(join(folder, name), {recursive: true});
  say(`making ${base}, which takes some minutes ...`);
  const making = `${base}.tmp`;
  const kind = ['--mode=root', '--variant=minbase', '--format=directory'];
  const options = ['--quiet', `--hook-dir=${withoutSync}`, ...kind];
  const words = [...options, `--include=${names.join(',')}`, release, making];
  // What it mounts there must end with it, also if it is killed.
  const own = ['unshare', '--mount', '--propagation', 'private', 'timeout', '3600'];
  const code = await spawned([...own, 'mmdebstrap', ...words], process.env);
  if (code !== 0) {
    say('mmdebstrap failed: its message above says why');
    return null;
  }
  renameSync(making, base);
  return base;
}

/**
 * Runs "$@" in the root `$base`. Only changes to the project remain, in `$project`. It is mounted
 * last, because it may lie below /tmp.
 */
const enter = `set -e
mount -t tmpfs -o mode=755 tmpfs "$base/mnt"
cd "$base/mnt"
mkdir upper work root
mount -t overlay overlay -o "lowerdir=$base,upperdir=$PWD/upper,workdir=$PWD/work" root
cd root
mount --rbind /dev dev
mount --rbind /sys sys
mount -t proc proc proc
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs tmpfs tmp
mkdir -p ".$project" run/lock former
mount --rbind "$project" ".$project"
# Debian's installer writes this file, and no package does.
printf '127.0.0.1 localhost\\n::1 localhost\\n127.0.1.1 %s\\n' "$(uname -n)" >etc/hosts
pivot_root . former
cd "$project"
umount -l /former
"$@"
# The shell stays, as process 1, and takes in those whose parent has ended.
exit 0`;

/** With arguments only the tests they select; resolves to the exit code. */
export async function testCleanRoot(args) {
  if (process.getuid?.() !== 0) {
    say('expected root, because only root can make a root file system');
    return 1;
  }
  installPackages(rootPackages);
  const built = await build();
  if (built !== 0) return built;
  const old = await run(['node', 'test/upgrade/build-last.ts']);
  if (old !== 0 && args.includes('--all')) return old;
  const base = await cleanRoot();
  if (base === null) return 1;
  const own = ['unshare', '--mount', '--propagation', 'private', '--pid', '--fork', '--kill-child'];
  // The Node of the machine is not in the root.
  const tests = [ownNode, 'scripts/run.mjs', 'test', ...args];
  return spawned([...own, 'bash', '-c', enter, 'bash', ...tests], {
    PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    HOME: '/root',
    LANG: 'C.UTF-8',
    // A test that lacks its program must fail, not be skipped.
    CI: 'true',
    base,
    project: root,
  });
}
