// Namespaces for the tests that root runs. Each function returns the words that precede a command.
// Other users cannot create namespaces, and their tests cannot create nodes either.

import {spawnSync} from 'node:child_process';

/** Returns no words where the namespace cannot be created, because a container may forbid it. */
function ifPossible(words) {
  if (process.platform !== 'linux' || process.getuid() !== 0) return [];
  return spawnSync(words[0], [...words.slice(1), 'true']).status === 0 ? words : [];
}

/**
 * A network namespace that has only the loopback interface, so that a client which misses its node
 * reaches nothing. HA_TEST_ONLINE names the previous namespace, for test/online.ts.
 */
export function withoutNetwork() {
  const script = 'ip link set lo up && HA_TEST_ONLINE=/proc/$PPID/ns/net exec "$@"';
  return ifPossible(['unshare', '--net', 'sh', '-c', script, 'sh']);
}

/**
 * A process namespace, so that a daemon which resets its node can end the tests, but not this
 * machine. The shell remains as process 1, and reaps orphaned processes.
 */
export function withOwnProcesses() {
  const unshare = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc'];
  return ifPossible([...unshare, 'bash', '-c', '"$@"; exit', 'bash']);
}
