/**
 * A node that boots a system of its own, with that system's systemd. systemd-nspawn runs inside the
 * node's namespaces and cgroup, and keeps the settings of the kernel read-only. What the system
 * writes is in the directory of the node, and survives a power cut.
 */

export interface NodeSystem {
  /** The folder with its files. It is not changed. */
  readonly root: string;
  /** Further options of systemd-nspawn. A node does not see the host's /tmp. */
  readonly options: readonly string[];
}

/** Where a program belongs that is started in such a node, below the node's cgroup. */
export const initScope = 'payload/init.scope';

/** Lines for `sh`. The last one replaces the shell. A reboot ends the node. */
export function bootLines({root, options}: NodeSystem, name: string, directory: string): string[] {
  const layers = `lowerdir=${root},upperdir=${directory}/files,workdir=${directory}/work`;
  const nspawn = [
    'systemd-nspawn --quiet --boot --directory=/run/system --register=no --keep-unit',
    `--hostname=${name} --link-journal=no --resolv-conf=off --timezone=off`,
    '--capability=CAP_NET_ADMIN,CAP_NET_RAW',
    ...options,
    'systemd.show_status=0 systemd.journald.forward_to_console=1',
  ];
  return [
    `mkdir -p /run/system ${directory}/files ${directory}/work`,
    `mount -t overlay -o ${layers} none /run/system`,
    `echo ${name} >/run/system/etc/hostname`,
    'echo up',
    `exec ${nspawn.join(' ')} </dev/null >>${directory}/logs/console.log 2>&1`,
  ];
}
