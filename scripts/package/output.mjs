import {spawnSync} from 'node:child_process';
import {root} from '../lib/process.mjs';

/** Runs a program and returns its output. If the program fails, the error contains its message. */
export function outputOf([command, ...args], options = {}) {
  const env = {...process.env, LC_ALL: 'C.UTF-8', TZ: 'UTC'};
  const settings = {cwd: root, env, encoding: 'utf8', maxBuffer: 1 << 26, ...options};
  const {status, stdout, stderr, error} = spawnSync(command, args, settings);
  if (status === 0) return stdout;
  throw new Error(`${command} failed: ${error?.message ?? (stderr.trim() || stdout.trim())}`);
}
