/**
 * How long a container may take for its own shutdown. `lxc-stop`, `docker stop` and `podman stop`
 * get this time as an argument, in seconds. After this time, they kill the container.
 */

/**
 * The fraction of the stop timeout that the container gets for a graceful shutdown. The rest of the
 * time is reserved for killing the container.
 */
const shutdownShare = 3 / 4;

export function shutdownSeconds(deadlineMs: number): string {
  return String(Math.max(1, Math.floor((deadlineMs * shutdownShare) / 1_000)));
}
