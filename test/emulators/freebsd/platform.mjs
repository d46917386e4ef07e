/**
 * Loaded into every Node of an emulated FreeBSD machine: the daemon, the guard, their helpers and
 * `ha`. They find no /proc, no /sys and no program that FreeBSD lacks, and disks are character
 * devices. Each reach for something of Linux is noted in `reachedLog`, for the test to judge.
 */

import childProcess from 'node:child_process';
import fs from 'node:fs';
import {registerHooks, syncBuiltinESMExports} from 'node:module';
import net from 'node:net';
import os from 'node:os';
import {promisify} from 'node:util';

const reachedLog = '/run/logs/reached.log';
const emulated = '/usr/local/sbin';
/** It loads this file. */
const node = '/usr/local/bin/node';
const folders = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'];
/** FreeBSD or its packages have these programs too. Debian's play their part. */
const common = new Set(
  `sh bash cat env id kill sleep true false test uname hostname date ps pgrep nice renice ssh
  ssh-keygen logger su umount zfs zpool zdb ipmitool redis-cli redis-server rsync`.split(/\s+/),
);

const {existsSync, openSync, readSync, writeSync, closeSync, statSync} = fs;
const quiet = {throwIfNoEntry: false};
const noted = new Set();

function note(what) {
  if (noted.has(what)) return;
  noted.add(what);
  const file = openSync(reachedLog, 'a');
  writeSync(file, `${what}\n`);
  closeSync(file);
}

/** The file that plays `path`. Null if only Linux has it. */
function placeOf(path) {
  if (/^\/(?:proc|sys)(?:\/|$)/.test(path)) {
    note(path.replaceAll(/\/\d+/g, '/N'));
    return null;
  }
  const [, folder, name] = /^(.*)\/([^/]+)$/.exec(path) ?? [];
  if (!folders.includes(folder)) return path;
  if (existsSync(`${emulated}/${name}`)) return `${emulated}/${name}`;
  if (common.has(name) || !existsSync(path)) return path;
  note(`the program ${name}`);
  return null;
}

const absent = (call, path) =>
  Object.assign(new Error(`ENOENT: no such file or directory, ${call} '${path}'`), {
    code: 'ENOENT',
  });

/** sys/geom/geom_dev.c: a disk is a character device, and stat(2) does not tell its size. */
function disguise(stats, path) {
  if (!(stats?.mode > 0)) return stats;
  const {S_IFMT, S_IFCHR} = fs.constants;
  const isDisk = stats.isBlockDevice() || (stats.isFile() && /^\/dev\/(?!shm\/|fd\/)/.test(path));
  if (!isDisk) return stats;
  const as = typeof stats.mode === 'bigint' ? BigInt : Number;
  return Object.assign(stats, {mode: as((Number(stats.mode) & ~S_IFMT) | S_IFCHR), size: as(0)});
}

function coverFiles(call) {
  const [later, now] = [fs.promises[call], fs[`${call}Sync`]];
  const place = (path) => {
    if (typeof path !== 'string') return path;
    const found = placeOf(path);
    if (found === null) throw absent(call, path);
    return found;
  };
  fs.promises[call] = async (path, ...rest) => disguise(await later(place(path), ...rest), path);
  if (call === 'realpath') {
    // A disk is a link to a file here, but a device on FreeBSD.
    fs.promises.realpath = async (path, ...rest) => {
      const real = await later(place(path), ...rest);
      return String(path).startsWith('/dev/') && real.startsWith('/run/vda/') ? path : real;
    };
  }
  const covered = (path, ...rest) => disguise(now(place(path), ...rest), path);
  fs[`${call}Sync`] = Object.assign(covered, now);
}

const reads = ['access', 'lstat', 'opendir', 'readdir', 'readFile', 'readlink', 'realpath', 'stat'];
for (const call of [...reads, 'appendFile', 'mkdir', 'open', 'statfs', 'writeFile']) {
  coverFiles(call);
}
fs.existsSync = (path) => placeOf(String(path)) !== null && existsSync(path);
// sys/geom/geom_dev.c: nothing that is read from a disk comes from a cache.
const {openSync: openCovered} = fs;
fs.openSync = (path, flags, ...rest) => {
  const isDisk = typeof flags === 'number' && statSync(path, quiet)?.isBlockDevice();
  return openCovered(path, isDisk ? flags | fs.constants.O_DIRECT : flags, ...rest);
};
const {fstatSync} = fs;
fs.fstatSync = (...words) => disguise(fstatSync(...words), '');
const {open} = fs.promises;
fs.promises.open = async (path, ...rest) => {
  const file = await open(path, ...rest);
  const stat = file.stat.bind(file);
  return Object.assign(file, {stat: async (options) => disguise(await stat(options), path)});
};

function programOf(file) {
  if (file === process.execPath) return node;
  const paths = file.includes('/') ? [file] : folders.map((folder) => `${folder}/${file}`);
  const path = paths.find((one) => existsSync(one)) ?? paths[0];
  const place = placeOf(path);
  if (place === null) return `/nonexistent/${file}`;
  return place === path ? file : place;
}

function coverProgram(start) {
  return (file, args, ...rest) => {
    if (!Array.isArray(args)) return start(programOf(file), args, ...rest);
    // `sh -c SCRIPT sh PROGRAM ...` runs that program.
    const inner = args[0] === '-c' && args[1].includes('"$@"') ? 3 : -1;
    const words = args.map((word, index) =>
      index === inner || word === process.execPath ? programOf(word) : word,
    );
    return start(programOf(file), words, ...rest);
  };
}

const execFile = coverProgram(childProcess.execFile[promisify.custom]);
for (const call of ['spawn', 'spawnSync', 'execFile', 'execFileSync']) {
  childProcess[call] = coverProgram(childProcess[call]);
}
childProcess.execFile[promisify.custom] = execFile;

// sys/kern/uipc_usrreq.c: a local socket always has a file.
const {listen} = net.Server.prototype;
net.Server.prototype.listen = function (where, ...rest) {
  if (String(where?.path ?? where).startsWith('\0')) note('an abstract socket');
  return listen.call(this, where, ...rest);
};

// src/unix/bsd-ifaddrs.c of libuv lists each interface that is up, also without carrier.
const {networkInterfaces} = os;
const known = {};
const isUp = (name) => {
  const path = `/sys/class/net/${name}/flags`;
  if (!existsSync(path)) return false;
  const [file, flags] = [openSync(path, 'r'), Buffer.alloc(16)];
  const text = flags.toString('latin1', 0, readSync(file, flags));
  closeSync(file);
  return (Number(text) & 1) === 1;
};
os.networkInterfaces = () => {
  const now = networkInterfaces();
  const all = Object.entries(Object.assign(known, now));
  return Object.fromEntries(all.filter(([name]) => name in now || isUp(name)));
};

// A machine with the file /etc/without-koffi lacks that optional package.
const libc = new URL('libc.mjs', import.meta.url).href;
registerHooks({
  resolve(name, context, next) {
    if (name !== 'koffi') return next(name, context);
    if (existsSync('/etc/without-koffi')) throw new Error("Cannot find package 'koffi'");
    return {url: libc, shortCircuit: true};
  },
});

Object.defineProperty(process, 'platform', {value: 'freebsd'});
// The emulators that are written for Node are no part of the machine's software.
delete process.env.NODE_OPTIONS;
syncBuiltinESMExports();
