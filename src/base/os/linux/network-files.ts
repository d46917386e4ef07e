/** The files in which Linux shows its network. Other systems do not have them. */

export function netFile(process: number | 'self', name: 'if_inet6' | 'fib_trie'): string {
  return `/proc/${process}/net/${name}`;
}

/** The words before a command that runs it in the network namespace of a process. */
export function enterNetwork(pid: number): readonly string[] {
  return ['nsenter', `--net=/proc/${pid}/ns/net`];
}

/** The switch that keeps the other addresses of a network when its first one is removed. */
export function switchOf(device: string): string {
  return `/proc/sys/net/ipv4/conf/${device}/promote_secondaries`;
}

/** Prints the addresses of a host, and its full name after the first `STREAM`. */
export function hostLookup(name: string): readonly string[] {
  return ['getent', 'ahosts', name];
}
