/**
 * All limits that a user can reach, and what happens if one is exceeded. docs/reference/limits.md
 * is made from this table. test/limits tests each limit.
 */

interface Limit {
  readonly most: number;
  /** What is limited, as docs/reference/limits.md prints it. */
  readonly of: string;
  readonly unit?: 'bytes';
  /** What happens if the limit is exceeded: an error code, or a short description. */
  readonly beyond: string;
}

/**
 * Returns its argument unchanged. It exists only to give `most` the type `number` instead of a
 * literal type.
 */
const table = <Name extends string>(rows: Readonly<Record<Name, Limit>>): typeof rows => rows;

const tooMany = 'HA_CONF_TOO_MANY';
const badValue = 'HA_CONF_BAD_VALUE';
const outOfRange = 'HA_CONF_OUT_OF_RANGE';
const kib = 1_024;
const mib = 1_024 * kib;
const busy = 'Refused with exit code 109. Repeat the command later.';

/**
 * Limits on the size of the cluster. The numbers of nodes and links are limited because a heartbeat
 * has a maximum size, and must report what its sender has heard from each node on each link.
 */
const cluster = table({
  nodes: {most: 8, of: 'nodes in a cluster', beyond: tooMany},
  heartbeats: {most: 8, of: '`[hb#N]` sections (network links plus disks)', beyond: tooMany},
  services: {most: 1_024, of: 'services', beyond: tooMany},
  nameChars: {
    most: 64,
    of: 'characters in the name of a node or service',
    beyond: 'HA_CONF_BAD_NAME',
  },
  slotBlocks: {
    most: 64,
    of: "blocks in one node's slot on a heartbeat disk (`slot_blocks`)",
    beyond: outOfRange,
  },
  slot: {
    most: 2 ** 40,
    of: "block number where a node's slot on a heartbeat disk begins (`slot`)",
    beyond: outOfRange,
  },
  fenceLevels: {most: 9, of: 'fencing levels (`[fence#NODE.LEVEL]`)', beyond: outOfRange},
  pingTargets: {most: 8, of: '`targets` in `[ping]`', beyond: 'HA_CONF_PING_TARGETS'},
  endpoints: {most: 9, of: '`endpoints` in `[arbitrator#1]`', beyond: tooMany},
  arrays: {most: 32, of: '`[array#NAME]` sections', beyond: tooMany},
  webAddresses: {most: 8, of: '`listen` addresses in `[web]`', beyond: tooMany},
  alerts: {most: 16, of: '`[alert#N]` sections', beyond: tooMany},
});

const files = table({
  entries: {most: 8_192, of: 'entries in the configuration directory', beyond: tooMany},
  fileBytes: {
    most: 512 * kib,
    unit: 'bytes',
    of: 'size of a file',
    beyond: 'HA_CONF_FILE_TOO_LARGE',
  },
  lines: {most: 10_000, of: 'lines in a file', beyond: tooMany},
  sections: {most: 512, of: 'sections in a file', beyond: tooMany},
  lineChars: {most: 2_048, of: 'characters in a line', beyond: 'HA_CONF_LINE_TOO_LONG'},
  valueChars: {
    most: 8_192,
    of: 'characters in a value, after joining continuation lines and expanding references',
    beyond: 'HA_CONF_VALUE_TOO_LONG',
  },
  words: {most: 64, of: 'words in a command', beyond: badValue},
  references: {most: 20, of: 'nested references', beyond: 'HA_CONF_REFERENCE'},
  brackets: {most: 20, of: 'nested parentheses in an expression', beyond: 'HA_CONF_EXPRESSION'},
  findings: {
    most: 200,
    of: 'messages of each severity (error, warning, note) that `ha check` prints',
    beyond: 'HA_CONF_MORE_FINDINGS',
  },
  clusterKeys: {most: 2, of: 'keys in `secret.key`', beyond: 'HA_KEY_FORMAT'},
  copiedBytes: {
    most: mib,
    unit: 'bytes',
    of: "total size of a service's files that `ha import opensvc` copies",
    beyond: 'HA_SYNC_UNREADABLE',
  },
  copiedFiles: {
    most: 256,
    of: 'files and directories that `ha import opensvc` copies',
    beyond: 'HA_SYNC_UNREADABLE',
  },
  copiedDepth: {
    most: 4,
    of: 'depth of the directories that `ha import opensvc` copies',
    beyond: 'HA_SYNC_UNREADABLE',
  },
  appliedBytes: {
    most: 16 * mib,
    unit: 'bytes',
    of: 'total size of the files that `ha apply` distributes',
    beyond: 'The command fails, and nothing is changed.',
  },
  appliedFiles: {
    most: 16_384,
    of: 'files and directories below the configuration directory, for `ha apply`',
    beyond: 'The command fails, and nothing is changed.',
  },
  appliedDepth: {
    most: 8,
    of: 'depth of the directories that `ha apply` distributes',
    beyond: 'The command fails, and nothing is changed.',
  },
  generations: {
    most: 50,
    of: 'versions in `ha config history`',
    beyond: 'The oldest version is deleted.',
  },
  historyBytes: {
    most: 32 * mib,
    unit: 'bytes',
    of: 'total size of the distinct files in all versions',
    beyond: 'The oldest versions are deleted.',
  },
});

const service = table({
  resources: {most: 64, of: 'resources in a service', beyond: tooMany},
  launchers: {most: 128, of: 'launchers in `NAME.d`', beyond: tooMany},
  conditions: {most: 64, of: 'conditions in a key such as `start_requires`', beyond: badValue},
  scheduleChars: {most: 2_048, of: 'characters in a schedule', beyond: badValue},
  scheduleEntries: {most: 32, of: 'entries in a schedule', beyond: badValue},
  interfaceChars: {most: 15, of: 'characters in the name of an interface', beyond: badValue},
  poolFolders: {most: 32, of: 'entries in `devs` for a ZFS pool', beyond: tooMany},
  rawDevices: {most: 64, of: 'devices in `devs` for `type = raw`', beyond: tooMany},
  arrayDisks: {most: 64, of: 'devices in `devs` for `type = md`', beyond: tooMany},
  reservedDisks: {most: 64, of: 'devices in `devs` for a SCSI reservation', beyond: tooMany},
  hastResources: {most: 64, of: 'HAST resources that change their role together', beyond: tooMany},
  nfsClients: {most: 64, of: 'clients in `opts` for an NFS share', beyond: badValue},
  iscsiClients: {most: 64, of: '`clients` of an iSCSI disk', beyond: badValue},
  iscsiPortals: {most: 16, of: '`portals` of an iSCSI disk', beyond: badValue},
  storedBytes: {
    most: 64 * kib,
    unit: 'bytes',
    of: 'size of a file in `secrets/` or `configs/`',
    beyond: 'The resource does not start.',
  },
  storedFiles: {
    most: 256,
    of: 'files that one `OBJECT/*` selects',
    beyond: 'The resource does not start.',
  },
  agentParameters: {most: 256, of: 'parameters of an OCF agent', beyond: tooMany},
});

const running = table({
  orders: {most: 256, of: 'commands in progress', beyond: busy},
  clients: {most: 64, of: '`ha` commands connected to one daemon at the same time', beyond: busy},
  followers: {most: 32, of: '`ha events -f` commands running at the same time', beyond: busy},
  requests: {most: 16, of: 'requests in progress on one connection to the socket', beyond: busy},
  requestBytes: {
    most: 64 * kib,
    unit: 'bytes',
    of: 'size of a request on the socket',
    beyond: 'Refused with exit code 2. The connection is closed.',
  },
  answerChars: {
    most: 64 * mib,
    of: 'characters in a response from the daemon (the largest status needs about ten million)',
    beyond: 'The command fails.',
  },
  activeDirectives: {
    most: 4_096,
    of: 'freezes, stops and drains that are in effect at the same time',
    beyond: 'Refused with exit code 109.',
  },
  liftedDirectives: {
    most: 2_048,
    of: 'cancelled directives, such as freezes, that the cluster remembers',
    beyond:
      'The oldest are forgotten. A node that has missed one of these cancellations ' +
      'reinstates the directive.',
  },
  whyChars: {
    most: 500,
    of: 'characters in a reason (`--why`)',
    beyond: 'The text is truncated, and a message says so.',
  },
  events: {
    most: 10_000,
    of: 'records shown by one `ha events` command (`--limit`)',
    beyond: 'Refused with exit code 2.',
  },
  socketPathBytes: {
    most: 103,
    of: 'bytes in the path of the socket (`--run`)',
    beyond: 'HA_SOCKET_PATH',
  },
  plans: {
    most: 32,
    of: 'services that a node starts or stops at the same time (at most 28 may be starting)',
    beyond: 'The others wait. Up to 32 starts that have lasted more than 5 s are not counted.',
  },
  tasks: {most: 4, of: 'tasks that a node runs at the same time', beyond: 'The others wait.'},
  wakeConnections: {
    most: 50_000,
    of: "connections to one node's services whose clients are made to reconnect after a takeover",
    beyond: 'The other clients are not notified. The log and the journal say so.',
  },
  alertFaults: {
    most: 500,
    of: 'faults that a node tracks for alerts',
    beyond:
      'Resolved faults are forgotten. If all faults are unresolved, a new fault causes no alert.',
  },
  alertNotes: {
    most: 200,
    of: 'records of sent alerts, which the nodes share so that no alert is sent twice',
    beyond: 'The oldest alerts might be sent twice.',
  },
  webTokens: {most: 100, of: 'tokens in `web-tokens`', beyond: 'No token is accepted.'},
  webRevocations: {
    most: 1_000,
    of: 'names of revoked HTTP tokens',
    beyond: 'The oldest revocation is no longer passed on to other nodes.',
  },
  webConnections: {
    most: 512,
    of: 'connections to the HTTP port; at most 128 from one address',
    beyond: 'An old connection is closed to make room for the new one.',
  },
  webRequests: {
    most: 30_000,
    of: 'requests per minute from one address to the HTTP port, not counting health checks',
    beyond: 'Refused with status 429, and logged once a minute.',
  },
  webChecks: {
    // Enough for a load balancer that checks 1,000 services every 500 ms.
    most: 120_000,
    of: 'health checks per minute from one address',
    beyond: 'Refused with status 429, and logged once a minute.',
  },
  webOrderBytes: {
    most: 16 * kib,
    unit: 'bytes',
    of: 'size of a command over HTTP',
    beyond: 'Refused with status 413.',
  },
  webFollowers: {
    most: 128,
    of: 'HTTP clients connected to the event stream',
    beyond: 'Refused with status 503.',
  },
  outputBytes: {
    most: 64 * kib,
    unit: 'bytes',
    of: 'stored output of a script',
    beyond: 'The middle of the output is replaced by a note.',
  },
  journalFiles: {
    most: 8,
    of: 'journal files, about 8 MiB each',
    beyond: 'The oldest file is deleted.',
  },
  frameBytes: {
    most: 1_200,
    unit: 'bytes',
    of: 'size of a network heartbeat',
    beyond: 'The heartbeat is dropped and counted as `oversized`.',
  },
  faults: {
    most: 32,
    of: 'faults in one run of `ha simulate` or `ha drill`',
    beyond: 'Refused.',
  },
});

/** The limits, grouped as in docs/reference/limits.md. */
export const limits = {cluster, files, service, running};
