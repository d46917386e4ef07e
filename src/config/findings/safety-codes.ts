/** The error and warning codes for settings that make a takeover unsafe or impossible. */

import {error, note, risk, warning, type CodeEntry} from './code-entry.ts';

export const safetyCodes = {
  HA_CONF_CLAIMED_TWICE: error(
    'Two sections claim the same resource, such as an address, a device or a port. If the ' +
      'active configuration already has this error, the daemon keeps using that ' +
      'configuration and raises an alarm.',
    'Give each service its own address, device or port, or remove one of the two sections.',
  ),
  HA_CONF_CLONE: error(
    'A service with topology = flex has a resource or a key that requires a single active node.',
    'Move the resource to a failover service, or remove the key.',
  ),
  HA_CONF_I1_DEAD: error(
    'The dead time is too short to tolerate three lost heartbeats, so a healthy node might look ' +
      'dead (timing rule I1).',
    'Increase "dead" or reduce "beat".',
  ),
  HA_CONF_I2_DISK_DEAD: error(
    'The dead time of a disk heartbeat is too short to tolerate two slow writes, so a healthy ' +
      'node might look dead (timing rule I2).',
    'Increase "dead" or reduce "io".',
  ),
  HA_CONF_I3_LEASE: error(
    'A disk lease can expire if three renewals in a row time out, ' +
      'so a healthy node might stop its services (timing rule I3).',
    'Increase "lease", or reduce "io" and "renew".',
  ),
  HA_CONF_I7_GRACE: error(
    'The wait before a service starts ("grace") is too short to receive two heartbeats from each ' +
      'node (timing rule I7).',
    'Remove the key "grace". ha then computes it.',
  ),
  HA_CONF_I6_WATCHDOG: error(
    'A watchdog timeout is too short, so a brief stall of ' +
      'the daemon might reset a healthy node (timing rule I6).',
    'Increase "timeout" in [watchdog], or reduce "stall".',
  ),
  HA_CONF_I13_PROMISE: error(
    'The dead time is too short. Even between healthy nodes, one heartbeat acknowledgement might ' +
      'expire before the next one arrives (timing rule I13).',
    'Increase "dead" or reduce "beat".',
  ),
  HA_CONF_I12_ARBITER: error(
    'The lease on the witness can expire if two requests in a row time out, ' +
      'so a healthy node might stop its services (timing rule I12).',
    'Increase "ttl" or reduce "timeout" in [arbitrator#1].',
  ),
  HA_CONF_ARBITER_PLAIN: warning(
    "The connection to the witness is not encrypted. An attacker could make a node's lease " +
      'appear to have expired.',
    'Use https:// endpoints with ca_file, cert_file and key_file, or reach the witness over a ' +
      'separate network.',
  ),
  HA_CONF_ARBITER_FEW: warning(
    'The etcd cluster has only two members, so it loses quorum if either one fails.',
    'Use three members on three machines, or a single member.',
  ),
  HA_CONF_QUORUM: error(
    'no_quorum requires at least three nodes, and its values "stop" and "self-fence" cannot be ' +
      'combined with a disk heartbeat or a witness.',
    'Remove no_quorum, or use at least three nodes. With a disk heartbeat or a witness, ' +
      'write no_quorum = freeze.',
  ),
  HA_CONF_ARBITER_FILE: error(
    'This host cannot read a certificate, key or password file for the witness.',
    'Make sure that the file exists and that the daemon can read it.',
  ),
  HA_CONF_ARBITER_WRITABLE: warning(
    'Another user can change a key, password or certificate file for the witness.',
    'Copy the file to the configuration directory, and configure the path of the copy.',
  ),
  HA_CONF_ARBITER_SECRET: error(
    'Other users can read a key or password file for the witness.',
    'Run "chmod 600" with the path of the file.',
  ),
  HA_CONF_PROOF_MISSING: warning(
    'A service will not fail over automatically. Its class requires confirmation that the ' +
      'failed node has stopped it, and this configuration cannot provide that.',
    'Add fencing, or a lease on a shared disk or on a third machine (a witness). Without ' +
      'fencing, a service with disks or replication (class data) also needs watchdogs.',
  ),
  HA_CONF_PING_TARGETS: error(
    'The list "targets" in [ping] is empty, too long, or shorter than the number in "needed".',
    'Correct the keys "targets" and "needed" in [ping].',
  ),
  HA_CONF_PING_SLOW: error(
    'The ping interval is too long. A node might notice too late that it is cut off.',
    'Reduce "interval" in [ping], or remove the key so that ha computes the interval.',
  ),
  HA_CONF_WEB_NAME: warning(
    'An entry of "names" in [web] is a URL, or contains a port or a wildcard.',
    'List each host name in full, without a scheme, port or path, such as ha.example.net.',
  ),
  HA_CONF_WEB_PLAIN: warning(
    'The HTTP port accepts unencrypted tokens over the network.',
    'Remove tls = no from [web], or listen only on 127.0.0.1 behind a proxy with TLS.',
  ),
  HA_CONF_SYSTEM_LACKS: error(
    "A resource requires a feature that this host's operating system does not have.",
    'Remove the resource or the key, or remove this node from "nodes" of the service.',
  ),
  HA_CONF_WATCHDOG_MISSING: warning(
    'This host does not have the configured watchdog.',
    'Load the watchdog driver, correct the key "device", or write mode = off.',
  ),
  HA_CONF_WATCHDOG_VIRTUAL: warning(
    'The watchdog of a virtual machine stops while the machine is paused, so the other ' +
      'nodes cannot be sure that this node was reset. Services of class data require that ' +
      'certainty.',
    'Write assume = no-vm-pause in [watchdog] if this machine is never paused, or use fencing.',
  ),
  HA_CONF_GUARD_SLOW_STOP: warning(
    'A recent stop of a service took longer than the time reserved for it at the end of a lease.',
    'Make the stop faster, or make the lease more than twice as long as the stop.',
  ),
  HA_CONF_GUARD_RESETS: warning(
    'The guard cannot terminate some resource of the service, so it resets the node if the ' +
      'stop does not finish in time.',
    'Make sure that the stop finishes within the time reserved for it at the end of the ' +
      'lease. To forbid the reset, set guard_reset = no.',
  ),
  HA_CONF_GUARD_UNGUARDED: warning(
    'The guard can neither terminate a service nor reset its node, so an expired lease does ' +
      'not permit a takeover.',
    'Let the guard reset the node, or add fencing.',
  ),
  HA_CONF_GUARD_NO_RESET: warning(
    'The guard cannot reset a node, so a process that survives SIGKILL keeps running after the ' +
      'lease has expired.',
    'The daemon needs root, CAP_SYS_BOOT and permission to call reboot(2), so check ' +
      'CapabilityBoundingSet= and SystemCallFilter= in its unit. If cluster.conf has ' +
      'guard_reset = no or self_fence = exit, remove that setting.',
  ),
  HA_CONF_GUARD_NO_CGROUPS: warning(
    'Services do not get cgroups on this host, so the guard may miss some of their processes.',
    'On Linux, run the daemon as root, with the cgroup file system mounted for writing. Its unit ' +
      'needs ProtectControlGroups=no.',
  ),
  HA_CONF_NATIVE_MISSING: warning(
    'ha cannot call a function of the C library on this host, so a feature or a safeguard is off.',
    'Install a release package, which includes koffi, on a system with glibc 2.28 or newer.',
  ),
  HA_CONF_NATIVE_FALLBACK: note(
    'The C library of this host lacks a function, so ha uses a slower alternative.',
    'No action is needed. The function is in glibc 2.34 and newer.',
  ),
  HA_CONF_GUARD_NO_FREEZER: warning(
    'A test of the cgroup freezer and of killing a cgroup failed on this host, so suspending a ' +
      'service may not work.',
    'Use Linux 5.2 or newer, with cgroup v2 mounted for writing. A security policy must allow ' +
      'writes to cgroup.freeze and cgroup.kill. Or write suspend_timeout = 0.',
  ),
  HA_CONF_GUARD_ONE_MACHINE: warning(
    'The nodes share one machine, so the guard never resets it, and a split brain is possible.',
    'Outside of tests, give each node its own machine, and do not send heartbeats over ' +
      'the loopback interface.',
  ),
  HA_CONF_GUARD_OLDER_NODE: warning(
    'A node runs release 0.5 or older. No service is started or taken over while that node is ' +
      'running.',
    'Upgrade that node to 0.6 first.',
  ),
  HA_CONF_CLASS_NONE: warning(
    'A service of class none runs on two nodes at once if the heartbeat links are cut.',
    'If you do not want this, remove "class = none". Then the resources determine the class.',
  ),
  HA_CONF_CLASS_LEASE_ALONE: note(
    'With class exclusive, PostgreSQL and a DRBD volume lose no confirmed write, but a primary ' +
      'that wakes up from a long pause can serve stale data for a moment.',
    'No action is needed. To rule this out too, add fencing, and use class data. See ' +
      '"PostgreSQL with a lease alone" in docs/safety.md.',
  ),
  HA_CONF_CLASS_UNSAFE: risk(
    'The class of a service is too weak for its data, so a takeover could destroy data or lose ' +
      'confirmed commits.',
    'Remove the key "class", so that the resources determine the class.',
  ),
  HA_CONF_CLASS_WEAK: warning(
    'A service with replicas or agents has class exclusive, so a node that wakes up from a long ' +
      'pause runs it for a moment beside the new owner.',
    'Remove the key "class", so that the service gets class "data". That class needs fencing, ' +
      'or a lease plus a watchdog on each node.',
  ),
  HA_CONF_NO_MEDIUM: note(
    'A pair with synchronous replication has no heartbeat disk, bucket or witness. After a ' +
      'blackout it waits for both nodes, and commits wait while a failed standby cannot be fenced.',
    'Add a witness, a bucket or a heartbeat disk, as described in docs/choose-a-proof.md. ' +
      'Without one, action = reboot in [fence#NODE] lets a node power on its missing peer.',
  ),
  HA_CONF_STRICT_NO_SPARE: note(
    'A database with synchronous_strict has no spare standby, so it confirms no commits while ' +
      'one node is down.',
    'Add a node. Alternatively, set synchronous_strict = no and run ha apply whenever you would ' +
      'rather accept commits that only one node has.',
  ),
} as const satisfies Record<string, CodeEntry>;
