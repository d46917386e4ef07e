/**
 * Loaded into every Node of an emulated illumos machine. They find no /proc and /sys of Linux, and
 * no program that illumos lacks. Each reach for one is noted, for the test to judge.
 */

import childProcess from 'node:child_process';
import fs from 'node:fs';
import {syncBuiltinESMExports} from 'node:module';
import {promisify} from 'node:util';

const {appendFileSync, existsSync} = fs;
/** It loads this file. */
const node = '/usr/bin/node';
/** usr/src/cmd has these programs too, or each distribution. Debian's play their part. */
const common = new Set(
  `sh bash perl cat env id kill sleep true false uname hostid date ps nice renice ssh logger node
  pgrep ha`.split(/\s+/),
);

function isThere(path) {
  const [, name] = /^(?:\/usr)?(?:\/local)?\/s?bin\/([^/]+)$/.exec(path) ?? [];
  const isOwn = name === undefined || common.has(name) || existsSync(`/etc/programs/${name}`);
  if (!/^\/(?:proc|sys)(?:\/|$)/.test(path) && (isOwn || !existsSync(path))) return true;
  appendFileSync('/run/reached', `${path}\n`);
  return false;
}

const hidden = (path) => (typeof path !== 'string' || isThere(path) ? path : `/nonexistent${path}`);

const calls = 'access lstat open opendir readdir readFile readlink realpath stat statfs writeFile';
for (const call of calls.split(' ')) {
  const [later, now] = [fs.promises[call], fs[`${call}Sync`]];
  fs.promises[call] = (path, ...rest) => later(hidden(path), ...rest);
  fs[`${call}Sync`] = Object.assign((path, ...rest) => now(hidden(path), ...rest), now);
}
fs.existsSync = (path) => existsSync(hidden(path));

function programOf(file) {
  if (file === process.execPath) return node;
  const paths = file.includes('/') ? [file] : [`/usr/sbin/${file}`, `/usr/bin/${file}`];
  return paths.every(isThere) ? file : `/nonexistent/${file}`;
}

const cover =
  (start) =>
  (file, args, ...rest) => {
    const own = (word) => (word === process.execPath ? node : word);
    return start(programOf(file), Array.isArray(args) ? args.map(own) : args, ...rest);
  };
const execFile = cover(childProcess.execFile[promisify.custom]);
for (const call of ['spawn', 'spawnSync', 'execFile', 'execFileSync']) {
  childProcess[call] = cover(childProcess[call]);
}
childProcess.execFile[promisify.custom] = execFile;

Object.defineProperty(process, 'platform', {value: 'sunos'});
syncBuiltinESMExports();
