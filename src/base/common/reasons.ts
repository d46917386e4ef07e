/**
 * Every reason code that a decision can have, with its explanation. A test checks the manual
 * against this table. The codes never change, because scripts use them.
 */

export const reasons = {
  // Reasons for a start.
  'rank-first': 'this node comes first in the placement order',
  'last-owner': 'this node ran the service last',
  'placed-here': 'the placement policy prefers this node',
  'no-other-candidate': 'no other node can run the service',
  'acknowledged': 'all other nodes that could run the service have agreed that this node starts it',
  'handed-over': 'the node that ran the service has stopped it and handed it over to this node',
  'clean-leave': 'the other node shut down cleanly, after its services had stopped',
  'disk-lease-expired':
    "the other node's lease has expired, so that node must have stopped the service",
  'fenced': 'the other node was fenced, and is confirmed powered off',
  'fencing': 'the other node is being fenced',
  'fence-failed': 'the other node could not be fenced, or is not confirmed powered off',
  'fenced-recently': 'the other node was fenced recently, and it is too early to fence it again',
  'fence-lied':
    'a node sends heartbeats although its fence device reported it as off, so the device is ' +
    'not trusted',
  'fence-unsure': 'the other node is alive, but its fence device does not report it as on',
  'arbiter-granted': 'the lease on the witness has expired, which permits the takeover',
  'operator-confirmed-dead': 'an operator confirmed that the other node is dead',
  'outside-sees-us':
    "the other node is unreachable, and this node's own links or ping targets work",
  'silence-accepted':
    'the other node is unreachable, and a service with class = none is taken over without proof',
  'operator-order': 'an operator gave the command',
  'adopted': 'a check found the service already running, so it is left running',
  'found-stopped': 'a check found the service stopped',
  'unverified-boot':
    'the service cannot be checked, so its last start or stop since the boot counts',
  'never-started':
    'the service cannot be checked and no start is recorded, so it counts as stopped',
  'unverified-reboot':
    'the service cannot be checked; it counts as stopped, because the machine was rebooted',
  // Reasons to wait or to refuse a start.
  'peer-runs-it': 'another node runs the service or is starting it',
  'claimed-twice': 'another service claims the same resource, such as a disk, and may hold it',
  'unacknowledged': 'another node is alive, but has not acknowledged this start yet',
  'peer-alive': 'the other node is alive',
  'peer-unheard': 'another node has sent no heartbeat since this daemon started',
  'listening':
    'this daemon has just started, and waits to learn whether another node has a newer ' +
    'configuration',
  'peer-silent-briefly':
    'the other node is missing heartbeats, but their timeout has not expired yet',
  'peer-not-proven-dead': 'the other node has not been confirmed powered off',
  'peer-disk-alive': 'the other node still renews its lease',
  'copy-behind': "this node's replica lacks the last writes of the failed node",
  'copy-unheard': 'another node may have written without this one, and might have newer data',
  'disk-wait': "the other node's lease has not expired yet",
  'disk-unreadable':
    'the shared disk or bucket has failed or cannot be trusted, so no lease can be checked on it',
  'medium-disqualified':
    'the nodes do not see the same data in a shared disk, bucket or witness, so it grants no lease',
  'medium-replaced':
    'a shared disk, bucket or witness was replaced or restored, so its history is incomplete',
  'ping-unanswered':
    'the ping targets do not answer, so this node might be cut off from the network',
  'quorum-granted':
    'the other node has been without quorum for so long that it must have stopped the service',
  'quorum-wait':
    'the other node might have lost quorum only moments ago, so its services might still run',
  'no-quorum': 'this node has no quorum, as it is in contact with too few nodes',
  'arbiter-wait': 'the other node might still hold its lease on the witness',
  'arbiter-unreachable':
    'the witness does not answer or cannot be trusted, so no lease can be checked or renewed',
  'arbiter-no-member':
    'the other node has no slot on this witness, so the witness proves nothing about it',
  'arbiter-back': 'this node can reach the witness again, and holds a lease there',
  'arbiter-at-risk': 'the witness works, but reports a problem of its own',
  'last-node': 'this node has an extended lease while all other nodes are shut down',
  'arbiter-lost': 'this node has no lease on the witness',
  'no-right': 'this node has neither a stable lease nor contact with all other nodes',
  'proof-too-weak':
    "the other node's lease has expired, but the service also requires fencing or a watchdog reset",
  'lease-unguarded': "the other node's lease has expired, but nothing on that node enforces it",
  'peer-stop-failed':
    'the other node failed to stop the service, so the service might still run there',
  'peer-state-unknown': 'the state of the service on the other node is not known yet',
  'peer-frozen': 'the service is frozen on the other node',
  'peer-node-frozen': 'the service may run on a node that is frozen',
  'peer-maintenance':
    'the daemon of the other node was stopped for maintenance, and its services keep running',
  'auth-failing':
    'the other node might be alive, as its heartbeats still arrive with a wrong signature',
  'links-degraded': 'a heartbeat link to the other node does not work correctly',
  'one-way': 'heartbeats from the other node arrive, but that node receives none from this node',
  'frozen': 'the service is frozen here',
  'node-frozen': 'this node is frozen',
  'cluster-frozen': 'the whole cluster is frozen',
  'node-drained': 'this node is drained',
  'node-leaving': 'this daemon is shutting down',
  'service-removed': 'a service was removed from the configuration, and can only be stopped',
  'thing-held': 'a node still holds a resource of the service for another service',
  'service-renamed': 'a service was renamed, and has kept its state',
  'not-a-member': "this node is not one of the service's nodes",
  'config-skew': 'the configuration differs between the nodes',
  'duplicate-node': 'another machine uses the name of this node',
  'track-failed': 'a [track#N] check of the service fails on this node',
  'track-passed': 'a [track#N] check of the service succeeds again on this node',
  'role-changed': 'this node runs on_passive, on_fault or on_shutdown of the service',
  'waiting-for-command': 'the start waits for a [track#N] check, or for on_passive or on_fault',
  'clients-cut-off': 'clients cannot reach the node where the service runs',
  'enough-instances': 'the clone has its number of instances without this node',
  'surplus-instance': 'the clone has more instances than flex_target',
  'too-few-instances': 'without this instance the clone would have fewer than flex_min',
  'better-placed-peer':
    'another node comes earlier in the placement order and is ready to start the service',
  'parent-down': 'a parent service is down',
  'parent-first': 'the start waits for a service in soft_parents',
  'children-first': 'the stop waits until the children of the service are down',
  'children-left': 'the service stops although one of its children is not down yet',
  'affinity': 'an affinity rule keeps the service off this node',
  'isolated': 'all links of this node are down, so this node is cut off',
  'stalled':
    "this daemon was blocked for some time, and rechecks the cluster's state before it acts",
  'plan-impossible': "the service's resources cannot be started as configured",
  'other-site': "the service moves to the other site only on an operator's command",
  'manual-takeover': 'a takeover needs an operator (takeover = manual)',
  'not-orchestrated': 'only an operator can start the service',
  'damping':
    'this node took the service over recently, and the next takeover is delayed to prevent ' +
    'flapping',
  'hand-over-pending':
    'the service was stopped for a move, and the target node has not started it yet',
  'clients-woken':
    'the clients that were connected to the former node were sent a packet that ends their wait',
  'clients-not-woken': 'some clients of the former node may wait until their own timeout',
  'clock-stepped': "this node's wall clock was set to another time",
  'clocks-compared': "this node has measured the offset of another node's clock, for the history",
  'drill': 'this fault is part of a drill',
  'config-proposed': 'a new configuration waits for the other nodes; the old one stays active',
  'config-refused': 'the new configuration was refused; the daemon continues with the old one',
  'config-partial': 'a part of this daemon could not apply the new configuration',
  'default-changed': 'the upgrade has changed a default that this service relied on',
  'state-damaged':
    'the state directory was damaged: nothing starts until an operator has checked the services',
  'journal-refused': 'the state directory is not writable, so this node starts no service',
  'watchdog-arming': 'a service of class data starts only after the watchdog is armed',
  'watchdog-required': 'the watchdog is not armed, but [watchdog] has mode = required',
  // Reasons for a stop or a failure.
  'lease-lost':
    'this node has lost its lease, and has also lost contact with at least one other node',
  'self-fenced': 'this node lost its lease and could not stop the service, so it resets itself',
  'guard-suspended':
    'the lease has expired, so the guard has paused the processes and removed the addresses',
  'guard-resumed': 'no other node has taken the suspended service over, so it resumes',
  'guard-stopping':
    'the lease is about to expire and the daemon does not act, so the guard runs the stop',
  'guard-stopped': 'the guard has stopped the service before its lease expired',
  'guard-ended': 'the guard has killed the service, because its lease had expired',
  'guard-unplugged':
    'the daemon sent no heartbeats, so the guard has removed the addresses of the service',
  'guard-reset':
    'the guard could not stop the service when its lease expired, so it has reset this node',
  'guard-left':
    'the guard could neither stop the service nor reset this node when the lease expired',
  'guard-failed': 'this node has no guard, so its services may outlive their lease',
  'guard-replaced': 'the guard had ended or did not answer, and a new one has taken its place',
  'watchdog-armed': 'the watchdog is armed: it resets this node if the lease is lost',
  'watchdog-released': 'the watchdog was disarmed, because no service on this node needs it',
  'watchdog-failed': 'this node cannot arm its watchdog, or cannot send keepalives to it',
  'reservation-lost':
    "another machine has reserved the service's disks, or removed this node's reservation",
  'clients-elsewhere': 'the service moves because clients can reach another node, but not this one',
  'failback': 'the service moves back to a node that it prefers',
  'failback-due': 'the service will move back to a node that it prefers',
  'failback-waits': 'the service prefers another node, but cannot move there now',
  'failback-off': 'the service prefers another node, but stays where an operator has put it',
  'failback-given-up': 'the service prefers another node, but its moves there have not lasted',
  'higher-epoch':
    'the service also runs on another node, which has precedence and keeps running it',
  'dual-active': 'the service runs on two nodes at once (split brain)',
  'resource-failed': 'a resource is down and has reached its restart limit',
  'check-fails':
    'a program runs but fails its check; it stays, because neither a restart nor a move would help',
  'monitor-none':
    'a resource has failed and is not restarted any more; the service is neither stopped nor moved',
  'monitor-freezestop':
    'a resource is down and has reached its restart limit, so the service is stopped and frozen',
  'monitor-reboot':
    'a resource is down and has reached its restart limit, so this node resets itself',
  'service-down': 'the service should run, but has been down for some time',
  'resource-broken': 'a resource of a running service is broken',
  'resource-unknown': 'several checks of a resource gave no clear answer',
  'not-serving': 'the service runs, but a new client is not served',
  'resource-impaired': 'a resource of a running service has lost redundancy',
  'commits-waiting': 'the primary confirms no writes, because it waits for a standby',
  'data-kept': 'old data was set aside, because it may hold writes that exist nowhere else',
  'restart-pending': 'a new program or setting takes effect only with a restart',
  'stray-address': "a service's address is configured on a node where the service does not run",
  'address-removed': 'another program has removed an address, which is added again',
  'restarting-resource': 'a resource is down and is being restarted on this node',
  'standby-started': 'a resource that runs on every node was down here, and is being started',
  'standby-failed': 'a resource that runs on every node cannot be started here',
  'not-promotable': 'the instance on this node does not run, or must not become the primary now',
  'stray-primary': 'an instance was found promoted on a node that does not own the service',
  'rest-ordered': 'a passive replica on this node was disconnected and is being reconnected',
  'rest-failed': 'a passive replica on this node is disconnected and cannot be reconnected',
  'copy-outdated':
    "another node's writes do not reach this node's replica, so the replica is marked as outdated",
  'part-ordered': "an operator started or stopped some of the service's resources",
  'part-stopped':
    "an operator stopped some of the service's resources; they stay down until they are " +
    'started again',
  'part-failed': "some of the service's resources failed to start or stop",
  'step-begun':
    'progress report: a start or stop has begun its next step (not saved in the journal)',
  'step-running':
    'progress report: a start or stop is still busy with a step (not saved in the journal)',
  'copy-running':
    'progress report: data is being copied to another node (not saved in the journal)',
  'copy-ended':
    'progress report: a data transfer to another node has ended (not saved in the journal)',
  'start-done': 'the service was started on this node',
  'stop-done': 'the service was stopped on this node',
  'start-failed-clean': 'a resource failed to start, and the start was undone',
  'not-possible-now':
    'the service cannot start now; nothing was changed, and the start is retried later',
  'possible-again': 'the problem that blocked the start is gone, so the service can start again',
  'start-paused': 'the start failed on this node, which now pauses before it may try again',
  'start-again': 'the pause after a failed start is over, so this node may try again',
  'undo-failed': 'a resource failed to start, and the start could not be undone',
  'stop-failed': 'a resource could not be stopped, or its check still reports it as up',
  'outcome-unknown': 'an action ended without a clear result',
  'move-waits': 'a switchover waits until the other node is ready',
  'move-refused': 'a switchover was refused, and has stopped nothing',
  'pause-failed': 'a connection pooler could not be paused before a planned stop',
  'shutdown': 'this daemon was asked to shut down',
  'waiting-for-probe': "the service's checks have not given a clear result yet",
  'only-watching': 'another cluster manager still runs the service, so ha only watches it',
  'unmanaged': 'ha only watches the service, which has no primary or no active cluster manager',
  'left-running': 'a start or stop begun by the previous daemon might still be running',
  'cleared': 'an operator cleared the failure',
  'declared':
    "an operator set the service's recorded state by hand; nothing was started or stopped",
  'frozen-by-operator': 'an operator froze the service',
  'unfrozen': 'the freeze was lifted',
} as const;

export type ReasonCode = keyof typeof reasons;
