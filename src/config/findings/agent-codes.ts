/** Findings about agents, systemd units, DRBD and hast.conf. They are part of `configCodes`. */

import type {CodeEntry} from './code-entry.ts';

export const agentCodes = {
  HA_CONF_OCF_AGENT: {
    severity: 'warning',
    sentence: 'This host cannot run the agent that an [ocf#N] section names.',
    remedy: 'Install the agent (Debian: resource-agents), or correct "type".',
  },
  HA_CONF_OCF_METADATA: {
    severity: 'warning',
    sentence: 'An agent has no metadata, so its parameters cannot be checked.',
    remedy: 'Run the agent with "meta-data" by hand. A working agent prints XML and exits with 0.',
  },
  HA_CONF_OCF_PACEMAKER: {
    severity: 'warning',
    sentence: "An agent calls Pacemaker's command-line tools, which do not work without Pacemaker.",
    remedy:
      'Test a start before you rely on the agent. To move an address in a cloud, set ' +
      '"provider" in [ip#N] instead.',
  },
  HA_CONF_OCF_PARAMETER: {
    severity: 'warning',
    sentence: 'An [ocf#N] section has a key that neither ha nor the agent knows.',
    remedy: 'Correct the key\'s name. Run the agent with "meta-data" to list its parameters.',
  },
  HA_CONF_OCF_REQUIRED: {
    severity: 'error',
    sentence: 'A required parameter of an agent is missing.',
    remedy: 'Add a line PARAMETER = VALUE to the section.',
  },
  HA_CONF_OCF_VALUE: {
    severity: 'warning',
    sentence: 'The value of an agent parameter has the wrong type.',
    remedy: 'Correct the value.',
  },
  HA_CONF_OCF_DEPRECATED: {
    severity: 'note',
    sentence: 'A parameter of an agent is deprecated.',
    remedy: "Use the replacement that the agent's metadata names.",
  },
  HA_CONF_OCF_TIMEOUT: {
    severity: 'warning',
    sentence: 'A timeout is shorter than the agent recommends.',
    remedy: 'Increase the timeout. Otherwise ha might abort a slow action that would succeed.',
  },
  HA_CONF_OCF_PROMOTABLE: {
    severity: 'error',
    sentence: 'The key "promotable" does not match the roles that the agent supports.',
    remedy:
      'To run a primary with standbys, set promotable = yes. To run a single instance ' +
      'without promotion, which agents such as pgsql and mysql support, set unpromoted = ' +
      'yes.',
  },
  HA_CONF_CLIENT: {
    severity: 'warning',
    sentence:
      'A program with type = simple is only a client that asks another manager to run the ' +
      'workload, so ha cannot tell whether the workload has ended.',
    remedy:
      'Use a dedicated resource type, such as [container#N]. Alternatively, add a "check" ' +
      'command that tests whether the workload is running, and a "stop" command that stops ' +
      'it and exits with 0 even if it was not running.',
  },
  HA_CONF_HAST_FILE: {
    severity: 'warning',
    sentence: 'hast.conf is invalid, or does not define the HAST resource for this host.',
    remedy: 'Correct hast.conf on both nodes, then run "service hastd onereload".',
  },
  HA_CONF_MOUNTD: {
    severity: 'warning',
    sentence: "On FreeBSD, an NFS share requires a running mountd that reads ha's exports file.",
    remedy: 'Add /var/run/ha.exports to mountd_flags in rc.conf, and restart mountd.',
  },
  HA_CONF_NO_HOLD: {
    severity: 'note',
    sentence:
      'This host cannot hold back client packets, so clients may get errors while the service ' +
      'starts or stops.',
    remedy: 'On Linux, install nftables. To accept the errors, set hold_clients = no.',
  },
  HA_CONF_ADDRESS_MANAGED: {
    severity: 'note',
    sentence: 'A network manager on this host removes service addresses, which ha then adds again.',
    remedy:
      'With systemd-networkd, set KeepConfiguration=static. NetworkManager has no such ' +
      'setting.',
  },
  HA_CONF_ADDRESS_FOREIGN: {
    severity: 'warning',
    sentence: 'Another program, such as cloud-init, adds a service address to this host.',
    remedy:
      'Unless the daemon was stopped with --keep, remove the address, and keep cloud-init or ' +
      "the provider's network agent from adding it again.",
  },
  HA_CONF_PROVIDER_LIMIT: {
    severity: 'warning',
    sentence: "The regular checks of the addresses use up most of the provider's rate limit.",
    remedy: 'Increase holder_interval in each [ip#N], and ready_interval in [DEFAULT].',
  },
  HA_CONF_NOT_REPEATED: {
    severity: 'note',
    sentence:
      'After a split brain, both nodes have run post_start, and the node that keeps the service ' +
      'does not run it again.',
    remedy:
      'If post_start routes the service address to the active node, replace it with the key ' +
      '"provider" or "claim" in [ip#N].',
  },
  HA_CONF_HAST_ASYNC: {
    severity: 'warning',
    sentence: 'A HAST resource is asynchronous, so a takeover might lose the last writes.',
    remedy:
      'Write "replication memsync" into hast.conf, or "fullsync" if this ' +
      'version of HAST does not support memsync.',
  },
  HA_CONF_DEVD_RULE: {
    severity: 'error',
    isRisk: true,
    sentence: 'A devd rule changes HAST roles or moves a pool without going through the daemon.',
    remedy: 'Remove the rule on both nodes, then run "service devd restart".',
  },
  HA_CONF_CARP_SKEW: {
    severity: 'warning',
    sentence: 'The advskew in rc.conf lets a booting node take the address from the active node.',
    remedy:
      'In rc.conf on every node, set an advskew that is higher than the one in the service ' +
      'file, for example 100.',
  },
  HA_CONF_DRBD_FENCING: {
    severity: 'warning',
    sentence:
      'When DRBD loses its peer, it keeps writing without first marking the peer as outdated. ' +
      'A takeover might lose these writes, so it needs an operator unless auto_takeover = yes.',
    remedy:
      'Add the fence-peer handler from docs/reference/hooks.md to the DRBD resource on both ' +
      'nodes, then run "drbdadm adjust all".',
  },
  HA_CONF_DRBD_ROLES: {
    severity: 'error',
    isRisk: true,
    sentence:
      'A setting in drbd.conf allows two primaries, ' +
      'or lets DRBD promote a node by itself. Both nodes could then write at once.',
    remedy: 'Remove this setting from drbd.conf on both nodes, then run "drbdadm adjust all".',
  },
  HA_CONF_POOLER: {
    severity: 'warning',
    sentence: 'This node cannot pause a PgBouncer that is listed in "poolers".',
    remedy: 'Start the pooler, or correct the user, password or database that the finding names.',
  },
  HA_CONF_DATABASE: {
    severity: 'warning',
    sentence: 'A PostgreSQL setting or file on this host endangers the service or its data.',
    remedy: 'Correct the line that the finding names, on all nodes.',
  },
  HA_CONF_DATABASE_UNFIT: {
    severity: 'error',
    sentence:
      'PostgreSQL cannot run with replication, because of a setting, its data directory or the ' +
      'password file.',
    remedy: 'Correct what the finding names, on all nodes.',
  },
  HA_CONF_UNIT_MISSING: {
    severity: 'warning',
    sentence: 'systemd on this host does not know the unit, or cannot load it.',
    remedy: 'Install the unit. If you changed its file, run "systemctl daemon-reload".',
  },
  HA_CONF_UNIT_MASKED: {
    severity: 'warning',
    sentence: 'A unit is masked, so it cannot start.',
    remedy: 'Run "systemctl unmask" with the name of the unit.',
  },
  HA_CONF_UNIT_ENABLED: {
    severity: 'error',
    isRisk: true,
    sentence:
      'A systemd unit is enabled, so it starts at boot on this host, ' +
      'even if ha runs the service on another node. The daemon starts nevertheless, and stops ' +
      'the unit.',
    remedy: 'Run "systemctl disable" with the name of the unit.',
  },
  HA_CONF_UNIT_ONESHOT: {
    severity: 'warning',
    sentence:
      'A unit with Type=oneshot becomes inactive when its command ends, so ha never sees it as up.',
    remedy: 'Write RemainAfterExit=yes into the unit.',
  },
  HA_CONF_UNIT_TIMEOUT: {
    severity: 'warning',
    sentence:
      "ha's start or stop timeout is shorter than the unit's, " +
      'so ha would give up before systemd reports the result.',
    remedy:
      'Make start_timeout longer than TimeoutStartSec=, ' +
      'and stop_timeout longer than TimeoutStopSec=.',
  },
} as const satisfies Record<string, CodeEntry>;
