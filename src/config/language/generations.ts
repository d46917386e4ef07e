/**
 * The names of sections and keys in OpenSVC, with the versions that have them: 1 is 1.x (`svcmgr`),
 * 2 is 2.x (`om` in Python), 3 is 3.x (`om` in Go). The reader of service files and
 * docs/reference/opensvc.md use these tables. A name is reported as unknown if it is neither in
 * these tables nor a key of ours.
 */

export type Generation = 1 | 2 | 3;
type Generations = readonly Generation[];

const all: Generations = [1, 2, 3];

/**
 * A section name from older versions of OpenSVC, with the family and type that replace it. For
 * example, `[vg#0]` is now `[disk#0]` with `type = vg`.
 */
export interface OldSection {
  readonly old: string;
  readonly family: string;
  readonly type: string;
  readonly generations: Generations;
}

const ofDisk = (old: string, type = old, generations: Generations = [1, 2]): OldSection => ({
  old,
  family: 'disk',
  type,
  generations,
});

export const oldSections: readonly OldSection[] = [
  ofDisk('drbd'),
  ofDisk('loop'),
  ofDisk('lv'),
  ofDisk('md'),
  ofDisk('pool', 'zpool'),
  ofDisk('raw'),
  ofDisk('vdisk'),
  ofDisk('vg'),
  ofDisk('vmdg', 'ldom'),
  ofDisk('vxdg'),
  ofDisk('vxvol'),
  ofDisk('zpool'),
  ofDisk('zvol'),
];

/**
 * An alias: OpenSVC calls the key `word`, and ha calls it `here`. `family` says in which sections
 * the alias is valid:
 * - `DEFAULT`
 * - a family of resources, such as `disk`
 * - one type within a family: `disk.hp3par` means `[disk#N]` with `type = hp3par`
 * - `hb`, for the heartbeats of cluster.conf
 */
export interface OtherName {
  readonly family: string;
  readonly word: string;
  readonly here: string;
  readonly generations: Generations;
  /**
   * Keys that take precedence over this alias. If the section sets one of them for the same nodes,
   * the alias (`word`) is not renamed to ha's name for it (`here`).
   */
  readonly unless?: readonly string[];
  /** True if `word` is not renamed when [DEFAULT] sets the key `here`. */
  readonly unlessInherited?: true;
}

const named = (family: string, word: string, here: string, generations: Generations): OtherName => {
  return {family, word, here, generations};
};

/**
 * Defines an alias that was added after ha 0.1. If a section has both the alias (`word`) and ha's
 * own key (`here`), the own key wins. Version 0.1 ignored the alias, so this keeps the meaning of
 * existing files unchanged.
 */
const added = (...row: Parameters<typeof named>): OtherName => {
  const name = named(...row);
  return {...name, unless: [name.here]};
};

/**
 * Defines an alias like `added`, with one more rule: ha's own key also wins if it is set in
 * [DEFAULT] and the alias is set in a section. This keeps the behaviour of ha 0.1.
 *
 * Do not use this for the alias `max_delay`: in OpenSVC 3, `max_delay` in a section overrides
 * `sync_max_delay` in [DEFAULT].
 */
const addedLast = (...row: Parameters<typeof named>): OtherName => ({
  ...added(...row),
  unlessInherited: true,
});

export const otherNames: readonly OtherName[] = [
  named('DEFAULT', 'affinity', 'hard_affinity', [2]),
  named('DEFAULT', 'anti_affinity', 'hard_anti_affinity', [2]),
  named('DEFAULT', 'cluster_type', 'topology', [1]),
  named('DEFAULT', 'flex_max_nodes', 'flex_max', [1, 2]),
  named('DEFAULT', 'flex_min_nodes', 'flex_min', [1, 2]),
  added('DEFAULT', 'max_delay', 'sync_max_delay', [3]),
  named('DEFAULT', 'service_type', 'env', [1]),
  named('disk', 'poolname', 'name', [1, 2]),
  named('disk', 'vgname', 'name', [1, 2]),
  named('disk.hp3par', 'group', 'rcg', [3]),
  added('disk.hp3par', 'max_delay', 'sync_max_delay', [3]),
  added('container', 'guest_os', 'guestos', [3]),
  named('container', 'docker_data_dir', 'container_data_dir', [1, 2]),
  named('container', 'net', 'netns', [1, 2]),
  named('container', 'run_command', 'command', [1, 2]),
  named('container', 'run_image', 'image', [1, 2]),
  added('task', 'net', 'netns', [2]),
  added('task', 'run_command', 'command', [2]),
  added('task', 'run_image', 'image', [2]),
  named('hb', 'dev', 'device', all),
  named('hb', 'intf', 'iface', all),
  named('hb', 'timeout', 'dead', all),
  named('hb.multicast', 'addr', 'group', all),
  named('hb.unicast', 'addr', 'address', all),
  {...addedLast('ip', 'addr', 'ipname', [3]), unless: ['ipname', 'name']},
  added('ip', 'container_rid', 'netns', [1, 2]),
  addedLast('ip', 'dev', 'ipdev', [3]),
  addedLast('ip', 'name', 'ipname', [3]),
  named('sync', 'group', 'rcg', [3]),
  added('sync', 'max_delay', 'sync_max_delay', [3]),
];

/** Sections of OpenSVC's cluster.conf that have no effect here, and what to write instead. */
export const leftSections: Readonly<Record<string, string>> = {
  dns: 'No action is needed.',
  hook: 'Move the command to a trigger key in the service file, such as post_start.',
  listener: 'No action is needed: the nodes connect to the port set by peer_port in [cluster].',
  network: 'Configure the address in an [ip#N] section of the service.',
  pool: 'Configure the file system in an [fs#N] section of the service.',
  relay: 'To use a third machine, set up a witness: ha help witness',
  stonith: 'To configure fencing, add a [fence#NODE] section for each node.',
  switch: 'No action is needed.',
  syslog: 'No action is needed: the log goes to the systemd journal.',
};

const byScript = 'Write [app#N] with commands that start, stop and check this resource.';
const byCloud =
  "Write [app#N] with your cloud provider's commands to start, stop and check this resource.";
const byTask =
  'Add a [task#N] with the command and its schedule. To react to a failure, set "on_error".';

/** Types that are not supported, and what to write instead. */
export const instead: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  container: {
    amazon: byCloud,
    esx: byScript,
    hpvm: byScript,
    jail: 'Write [rc#N] for the jail.',
    kvm:
      'Write [app#N] with start = virsh start NAME and stop = virsh shutdown NAME. ' +
      'Also add a check command.',
    ldom: byScript,
    lxd: byScript,
    openstack: byCloud,
    ovm: byScript,
    srp: byScript,
    vbox: byScript,
    vcloud: byCloud,
    vz: byScript,
    xen: byScript,
    zone: byScript,
  },
  disk: {
    advfs: byScript,
    amazon: byCloud,
    disk: 'Write type = raw, and list the disk in the key "devs".',
    gandi: byCloud,
    gce: byCloud,
    rados:
      'Write [app#N] with "start = rbd map NAME", "stop = rbd unmap NAME" and a check command.',
  },
  ip: {
    amazon: byCloud,
    crossbow: 'Write type = host.',
    gce: byCloud,
    route: 'Add the route in the [ip#N] section: post_start = ip route replace ...',
    zone: 'Write type = host.',
  },
  sync: {
    dds: 'Write type = rsync, or replicate the disk with [disk#N] and type = drbd.',
    s3: byTask,
  },
  task: {acme: 'Write a [task#N] whose command renews the certificate, such as certbot renew.'},
};

/**
 * Keys of OpenSVC 1.x that set another key on the listed nodes. For example, `disable_on = node2`
 * sets `disable = true` on node2.
 */
export const nodeLists = {
  disable_on: {key: 'disable', value: 'true'},
  enable_on: {key: 'disable', value: 'false'},
  monitor_on: {key: 'monitor', value: 'true'},
  optional_on: {key: 'optional', value: 'true'},
} as const;

/** The forms of a word in `secrets_environment` and `configs_environment`. */
export const storedForms: readonly {readonly form: string; readonly generations: Generations}[] = [
  {form: 'NAME=OBJECT/KEY', generations: [2, 3]},
  {form: 'OBJECT/KEY', generations: [3]},
  {form: 'OBJECT/*', generations: [3]},
];

/**
 * Keys that are known but have no effect here. The service runs correctly without them, so they
 * only cause a note.
 */
export interface LeftKeys {
  readonly family: string;
  readonly keys: readonly string[];
  readonly generations: Generations;
  /**
   * Why the keys have no effect, worded as a clause for the note: "ha neither creates nor removes
   * storage". Empty if the note gives only the hint.
   */
  readonly why: string;
  readonly hint: string;
}

const storage = {
  why: 'ha neither creates nor removes storage',
  hint: 'Create the storage before you configure the service.',
} as const;
const records = {
  why: 'ha does not update DNS records',
  hint: 'Create the DNS record for the address yourself.',
} as const;
const engine = {
  why: "ha uses the node's docker or podman, and does not start a separate engine for a service",
  hint: 'Make sure that each node has the images, or can pull them.',
} as const;
const limits = {
  why: "ha does not start or stop services because of a node's load",
  hint: 'No action is needed.',
} as const;

const installed = {
  generations: [2, 3],
  why: "ha does not install files from OpenSVC's configuration and secret objects",
  hint: 'Install these files and directories on each node yourself, before the service starts.',
} as const;
const backups = {
  generations: [3],
  why: 'this key pauses or resumes a program during a backup, but ha makes no backups',
  hint: 'No action is needed.',
} as const;

export const leftKeys: readonly LeftKeys[] = [
  {
    family: 'cluster',
    keys: ['secret'],
    generations: all,
    why: 'ha reads the cluster key from secret.key',
    hint: 'Run "ha init". Then remove this line: it holds a secret that other users might read.',
  },
  {
    family: 'cluster',
    keys: ['envs', 'vip'],
    generations: all,
    why: 'only the OpenSVC agent uses this key',
    hint: 'No action is needed.',
  },
  {
    family: 'cluster',
    keys: ['quorum'],
    generations: all,
    why: 'the key "class" of each service decides when another node may take it over',
    hint: 'To make a node stop its services when it loses quorum, write no_quorum = stop.',
  },
  {
    family: 'DEFAULT',
    keys: [
      'docker_daemon_args',
      'docker_daemon_private',
      'docker_data_dir',
      'docker_exe',
      'docker_swarm_args',
      'docker_swarm_managers',
      'dockerd_exe',
    ],
    generations: [1, 2],
    ...engine,
  },
  {
    family: 'DEFAULT',
    keys: ['flex_cpu_high_threshold', 'flex_cpu_low_threshold'],
    generations: [1, 2],
    ...limits,
  },
  {
    family: 'DEFAULT',
    keys: ['pre_monitor_action'],
    generations: [2, 3],
    why: 'ha does not support running a command before the monitor_action',
    hint: 'To run the command before each stop of the service, write pre_stop = COMMAND.',
  },
  {
    family: 'disk',
    keys: ['create_options', 'dsf', 'options', 'provisioner', 'pvs', 'vdev'],
    generations: all,
    ...storage,
  },
  {
    family: 'disk',
    keys: ['swap_roles'],
    generations: [3],
    why: 'at each start, ha queries both arrays and chooses the replication direction itself',
    hint: 'No action is needed.',
  },
  {family: 'fs', keys: ['provisioner'], generations: [1, 2], ...storage},
  {family: 'disk', keys: ['bitmap'], generations: [3], ...storage},
  {
    family: 'fs',
    keys: ['create_options', 'label', 'quota', 'refquota', 'refreservation', 'reservation'],
    generations: [2, 3],
    ...storage,
  },
  {
    family: 'fs',
    keys: ['configs', 'directories', 'dirperm', 'install', 'secrets', 'signal'],
    ...installed,
  },
  {family: 'volume', keys: ['configs', 'install', 'secrets', 'signal'], ...installed},
  {
    family: 'volume',
    keys: ['perm'],
    generations: [2, 3],
    why: 'this key applies only to files that OpenSVC installs into the volume',
    hint: 'To set the mode of the directories, write dirperm = 750.',
  },
  {
    family: 'volume',
    keys: ['volatile'],
    generations: [3],
    why: 'the volume is a directory on disk, so its files persist',
    hint: 'To keep the files in memory, mount a tmpfs on that directory: [fs#N] with type = tmpfs.',
  },
  {
    family: 'fs',
    keys: ['check_read'],
    generations: [3],
    why: 'each check already tests whether the file system responds',
    hint: 'No action is needed.',
  },
  {
    family: 'ip',
    keys: ['check_carrier'],
    generations: [3],
    why: 'ha does not check the carrier for an address inside a container',
    hint: 'No action is needed.',
  },
  {
    family: 'ip',
    keys: ['dns_name_suffix', 'dns_record_name', 'dns_update'],
    generations: all,
    ...records,
  },
  {
    family: 'ip',
    keys: ['network', 'provisioner'],
    generations: all,
    why: 'ha does not allocate addresses, so you must write the address in the service file',
    hint: 'Make sure that "ipname" is set to an address or a host name.',
  },
  {
    family: 'container',
    keys: ['container_data_dir', 'run_swarm'],
    generations: [1, 2],
    ...engine,
  },
  {
    family: 'task',
    keys: ['check', 'retcodes'],
    generations: [2, 3],
    why:
      'the result of a task does not change the state of the service; ' +
      '"ha schedule" shows the result',
    hint: 'To run a program after a failure, write on_error = /path/program.',
  },
  {
    family: 'task',
    keys: ['detach', 'rm'],
    generations: [2, 3],
    why: 'ha always waits until the container of a task exits, and then removes it',
    hint: 'No action is needed.',
  },
  {
    family: 'task',
    keys: ['confirmation', 'log', 'snooze'],
    generations: [2, 3],
    why: 'a task runs without confirmation, and its output goes to the log',
    hint: 'No action is needed.',
  },
  {
    family: 'task',
    keys: ['max_parallel', 'pace', 'stop'],
    generations: [3],
    why: 'two runs of a task never overlap, and ha stops a task with a signal',
    hint: 'No action is needed.',
  },
  {family: 'task', keys: ['install'], ...installed},
  {
    family: 'sync',
    keys: ['delay_snap', 'log'],
    generations: [3],
    why: 'ha logs every transfer, and each [sync#N] section runs on its own schedule',
    hint: 'No action is needed.',
  },
  {
    family: 'container',
    keys: ['quiesce', 'quiesce_input', 'quiesce_ready', 'quiesce_timeout', 'resume_input'],
    ...backups,
  },
  {family: 'app', keys: ['quiesce', 'resume'], ...backups},
  {
    family: 'container',
    keys: ['log_outputs'],
    generations: [3],
    why: 'docker or podman already keeps the output of the container',
    hint: 'To see the output, run: podman logs NAME.',
  },
  {
    family: 'container',
    keys: ['uxgrant'],
    generations: [3],
    why: "the container gets no access to OpenSVC's agent",
    hint: 'No action is needed unless programs in the container use the agent.',
  },
];

/**
 * Keys of OpenSVC that this program does not support. Ignoring such a key changes the service's
 * behaviour, so it causes a warning. `hint` says what to write instead.
 */
export const unsupportedKeys: readonly LeftKeys[] = [
  {
    family: 'ip',
    keys: ['vlan_mode', 'vlan_tag'],
    generations: [2, 3],
    why: '',
    hint: 'Set "ipdev" to the VLAN interface, such as eth0.12.',
  },
  {
    family: 'fs',
    keys: ['zone'],
    generations: all,
    why: 'ha does not support Solaris zones',
    hint: 'Remove the key, and set "mnt" to the full path of the mount point on the host.',
  },
  {
    family: 'fs',
    keys: ['subvol'],
    generations: [3],
    why: 'without subvol= in mnt_opt, the default subvolume is mounted',
    hint: 'Write mnt_opt = subvol=NAME.',
  },
  {
    family: 'task',
    keys: ['on'],
    generations: [3],
    why: 'a task runs only on its schedule, or when an operator starts it',
    hint: 'Give the task a schedule instead, such as schedule = @10m.',
  },
  {
    family: 'task',
    keys: ['container'],
    generations: [3],
    why: '',
    hint: 'Write command = podman exec NAME COMMAND, where NAME is the name of the container.',
  },
  {
    family: 'app',
    keys: ['netns'],
    generations: [2, 3],
    why: '',
    hint: 'Run the program in a [container#N], and move "netns" to that section.',
  },
  {
    family: 'container',
    keys: ['dns', 'dns_search'],
    generations: [2, 3],
    why: '',
    hint: 'Write run_args = --dns=192.0.2.53 --dns-search=example.com.',
  },
  {
    family: 'container',
    keys: ['rootless_group', 'rootless_user'],
    generations: [3],
    why: 'ha always starts containers as root',
    hint: 'Use an [app#N] instead: set "user", and give podman commands for start, stop and check.',
  },
];
