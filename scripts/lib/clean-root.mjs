// `npm test -- --clean-root`: the tests in a root of their own. It has Debian's base and the list
// of packages.mjs, so a package that is missing there makes a test fail, whatever this machine has.
// With `--stranger` they also run as another user would run them, on another machine.

import {createHash} from 'node:crypto';
import {existsSync, mkdirSync, readdirSync, renameSync, rmSync} from 'node:fs';
import {join, relative} from 'node:path';
import {build} from './build.mjs';
import {installPackages, rootPackages, wanted} from './packages.mjs';
import {ownNode, root, run, say, spawned} from './process.mjs';

const folder = '/var/cache/understudy-clean-root';
/** The systems that test/suite/prefetch.ts downloads. */
const downloads = '/var/cache/understudy-tests';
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
mkdir -p ".$project" ".$downloads" run/lock former
mount --bind "$downloads" ".$downloads"
mount --rbind "$project" ".$project"
# Debian's installer writes this file, and no package does.
printf '127.0.0.1 localhost\\n::1 localhost\\n127.0.1.1 %s\\n' "$(uname -n)" >etc/hosts
pivot_root . former
cd "$project"
umount -l /former
ip link set lo up
"$@"
# The shell stays, as process 1, and takes in those whose parent has ended.
exit 0`;

const elsewhere = '/home/some one/my project';

/**
 * Runs "$@" inside that root, on a copy of the project that was never built. Whatever a test may
 * take from its machine by mistake is unusual: the user, the folder, the modes of the files, the
 * boot id, the host name, a time zone with quarters of an hour, and a language with a dotless i.
 */
const asStranger = `set -e
home=\${elsewhere%/*}
useradd --uid 4711 --home-dir "$home" stranger
mkdir -p "$elsewhere"
tar -c --anchored --exclude={./.git,./.build,./dist,./release,./node_modules/.cache} . |
  tar -x -C "$elsewhere"
cd "$elsewhere"
chown -R stranger: "$home"
chmod -R g+w .
localedef -i tr_TR -f UTF-8 tr_TR.UTF-8
cat /proc/sys/kernel/random/uuid >/run/boot_id
mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
hostname Laptop-7.example.org
exec setpriv --reuid stranger --regid stranger --clear-groups env -i CI=true HOME="$home" \\
  USER=stranger PATH=/usr/bin:/bin LANG=tr_TR.UTF-8 TZ=Pacific/Chatham "$@"`;

/** With arguments only the tests they select; resolves to the exit code. */
export async function testCleanRoot(words) {
  const args = words.filter((word) => word !== '--stranger');
  const isStranger = args.length < words.length;
  if (process.getuid?.() !== 0) {
    say('expected root, because only root can make a root file system');
    return 1;
  }
  installPackages(rootPackages);
  const built = await build();
  if (built !== 0) return built;
  mkdirSync(downloads, {recursive: true});
  const fetched = isStranger ? 0 : await run(['node', 'test/suite/prefetch.ts']);
  if (fetched !== 0) return fetched;
  const base = await cleanRoot();
  if (base === null) return 1;
  const namespaces = ['--mount', '--net', '--uts', '--pid'];
  const own = [...namespaces, '--propagation', 'private', '--fork', '--kill-child'];
  const user = isStranger ? ['bash', '-c', asStranger, 'bash'] : [];
  // This is `npm test`. The Node of the machine is not in the root, and neither is its npm.
  const tests = [relative(root, ownNode), 'scripts/run.mjs', 'test', ...args];
  return spawned(['unshare', ...own, 'bash', '-c', enter, 'bash', ...user, ...tests], {
    PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    HOME: '/root',
    LANG: 'C.UTF-8',
    // A test that lacks its program must fail, not be skipped.
    CI: 'true',
    base,
    downloads,
    project: root,
    elsewhere,
  });
}
