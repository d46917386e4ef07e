/**
 * A new network namespace inherits `ip_forward` from the machine. A node that forwards passes
 * packets on to an address that it has given up, and so hides a stale cache of a neighbour.
 */

/** A shell command for the inside of a new namespace. */
export const noForwarding = 'echo 0 >/proc/sys/net/ipv4/ip_forward';
