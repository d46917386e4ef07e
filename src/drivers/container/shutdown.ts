/**
 * Computes how long a container may take to shut down gracefully. `lxc-stop`, `docker stop` and
 * `podman stop` get this timeout in seconds, and kill the container when it expires.
 */

/**
 * The fraction of the stop timeout that the container gets for a graceful shutdown. The rest of the
 * time is reserved for killing the container.
 */
const shutdownShare = 3 / 4;

export function shutdownSeconds(deadlineMs: number): string {
  return String(Math.max(1, Math.floor((deadlineMs * shutdownShare) / 1_000)));
}
