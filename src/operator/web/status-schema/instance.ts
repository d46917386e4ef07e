/** The part of the status that describes a service on one node. */

import {z} from 'zod';
import {readyWords, type AgedCheck} from '../../../base/common/readiness.ts';
import {serviceStates} from '../../../base/common/words.ts';
import {monitorActionWords} from '../../../config/types.ts';
import type {FreezeInfo} from '../../../state/saved-state.ts';
import type {CopyState, ReadinessView, RoleView} from '../../../state/view-services.ts';
import type {
  HoldView,
  OlderView,
  RepairView,
  ResourceFaultView,
} from '../../../state/view-local-instance.ts';
import type {StatusJson} from '../../status/json.ts';
import {
  anything,
  count,
  flag,
  instant,
  keys,
  ms,
  of,
  onlyTrue,
  text,
  texts,
  withKeysOf,
} from '../schema-of.ts';

export const avail = z.enum(['up', 'down', 'warn', 'n/a']);
export const rid = [text, 'The resource ID, such as `app#1`.'] as const;

export const cause = keys({
  reason: [text, 'A reason code.'],
  detail: [text, 'The details, as text.'],
}).meta({id: 'Cause'});

export const ordered = {
  by: [text, 'Who issued the directive.'],
  why: [text, 'The reason that the operator gave.'],
  since: [text, 'When the directive took effect.'],
  untilMs: [ms.nullable(), "The value of `until` on this daemon's monotonic clock."],
  until: [
    text.nullable(),
    'When the directive expires, or null if it lasts until an operator ends it.',
  ],
} as const;

export const freeze = of<FreezeInfo>()(keys(ordered)).meta({id: 'Freeze'});

const lacks = keys({
  bytes: [z.number().exactOptional(), 'A lower bound on the missing data, in bytes.'],
  ms: [ms.exactOptional(), 'An upper bound on the time span of the missing writes.'],
})
  .meta({id: 'Lack'})
  .nullable();

const check = of<AgedCheck>()(
  keys({
    about: [
      text,
      'What was checked: a resource, a section such as `fence#node1`, or a keyword such as ' +
        '`start`.',
    ],
    word: [
      z.enum([...readyWords, 'n/a']),
      'The result of the check. `n/a` means that there is nothing to measure.',
    ],
    detail: [text, 'What the check found, as text.'],
    remedy: [
      text.exactOptional(),
      'A command that may fix the problem. Run it on the node that was checked.',
    ],
    ageMs: [ms, 'The time since the check ran.'],
    isMendedByMove: [
      onlyTrue,
      'True if the problem hinders only a failover, because a switchover would fix it on ' +
        'the way. For example, a switchover updates an overdue replica with a final transfer.',
    ],
    loses: [
      text.exactOptional(),
      'What a move to that node would lose, such as unlogged tables. A switchover asks for ' +
        'confirmation first.',
    ],
    isProof: [
      onlyTrue,
      'True if the check tests fencing or a lease, which a switchover does not need.',
    ],
    score: [
      z.number().exactOptional(),
      'The promotion score of the instance. The instance with the highest score is promoted.',
    ],
    bars: [
      onlyTrue,
      'True if this check bars the instance from promotion, for example because its ' +
        'replication has stopped. Only `--force` overrides that.',
    ],
    reach: [
      keys({
        era: [
          z.number(),
          'A number that increases with each promotion, like a PostgreSQL timeline. It is ' +
            'compared before `bytes`.',
        ],
        bytes: [z.number(), 'The replication position, in bytes.'],
        ms: [ms, 'The age of the last write that the replica is known to have.'],
      }).exactOptional(),
      'How far the replica on that node has advanced.',
    ],
    copy: [
      keys({
        writer: [text.nullable(), 'The node that last wrote to the data.'],
        isWhole: [
          flag.nullable(),
          'True if the replica holds a complete state of the data, even if that state is old.',
        ],
        lacks: [lacks, 'The data that a start on that node would lose.'],
        isDiverged: [
          onlyTrue,
          'True if both sides have been written to since they were last in sync.',
        ],
      }).exactOptional(),
      'The state of the replica. Present only for a resource whose data is replicated.',
    ],
  }),
).meta({id: 'Check'});

const readiness = of<ReadinessView>()(
  keys({
    word: [z.enum(readyWords), 'Whether the node could take the service over.'],
    startWord: [
      z.enum(readyWords),
      'The same result without the checks of fencing and leases. It applies to a switchover.',
    ],
    why: [
      check.nullable(),
      'The check with the worst result. Null if all checks have passed, or if the node has ' +
        'not reported any yet.',
    ],
    checks: [
      z.array(check),
      'The individual checks. For a node that is ready, only `ha status SVC` lists all of ' +
        'them.',
    ],
    ageMs: [
      ms.exactOptional(),
      'The time since the resources were checked. Present only for this node.',
    ],
  }),
).meta({id: 'Readiness'});

const role = of<RoleView>()(
  keys({
    word: [
      z.enum(['primary', 'standby', 'changing', 'down', 'unknown']),
      'The role of the instance. `changing` means that it is being promoted or demoted.',
    ],
    lag: [
      lacks.exactOptional(),
      'The replication lag. Present only for a standby that measures it.',
    ],
    archive: [
      keys({
        lagBytes: [z.number(), 'The amount of log that has not been archived yet.'],
        hasGap: [
          z.boolean(),
          'True if the archive may lack a part of the log that the primary does not have ' +
            'either.',
        ],
      }).exactOptional(),
      'The state of the log archive. Present only for a primary that archives its log, and ' +
        'only in the status from that node.',
    ],
  }),
).meta({id: 'Role'});

const copyState = of<CopyState>()(
  keys({
    word: [
      z.enum(['complete', 'in-quorum', 'asynchronous', 'incomplete', 'unknown']),
      'Whether the replica has every committed write. `in-quorum` means that each commit ' +
        'waits for some of several replicas, of which this is one.',
    ],
    why: [text, 'The reason, as text.'],
    lacks: [lacks, 'The data that the replica lacks.'],
    newer: [texts, 'While the service is down, the reachable nodes whose replica is newer.'],
    uncompared: [
      texts,
      'While the service is down, the reachable nodes whose replica may be newer.',
    ],
    stateLost: [onlyTrue, "True if the replica's node has lost its saved state."],
  }),
).meta({id: 'CopyState'});

const fault = of<ResourceFaultView>()(
  keys({
    rid,
    kind: [
      z.enum(['broken', 'unknown', 'unserved', 'impaired', 'stray']),
      'The kind of fault. `broken` means that the resource has failed, `unknown` that its ' +
        'checks are inconclusive, and `impaired` that it works but has a defect such as lost ' +
        'redundancy. `stray` means that an IP address is up on a node that does not run the ' +
        'service. `unserved` means that the resource runs, but a new client is not served.',
    ],
    detail: [text, 'A description of the fault.'],
    severity: [
      z.enum(['note', 'warning', 'critical']),
      'How serious the fault is. A `note` raises no alarm.',
    ],
    ageMs: [ms, 'The time since the fault began.'],
  }),
).meta({id: 'Fault'});

const repair = of<RepairView>()(
  keys({
    rid,
    failedChecks: [count, 'The number of consecutive failed checks.'],
    failedChecksMax: [
      count,
      'The number of consecutive failed checks after which the resource counts as failed.',
    ],
    restarts: [count, 'The number of restarts that still count against the limit.'],
    restartsMax: [count, 'The number of restarts that are allowed.'],
    next: [
      z.enum(['restart', ...monitorActionWords]),
      'The action that the next failure would trigger. `restart` restarts the resource, ' +
        '`switch` moves the service, and `freezestop` stops and freezes the service, so that ' +
        'no node takes it over. `reboot` and `crash` reset the node.',
    ],
    forgetMs: [
      ms.nullable(),
      'The time until the restart count is reset, if the resource stays healthy.',
    ],
  }),
).meta({id: 'Repair'});

const older = of<OlderView>()(
  keys({
    rid,
    why: [
      z.enum(['changed', 'renamed', 'removed', 'disabled', 'taken']),
      "What has happened to the resource's configuration section since the resource " +
        'started. `taken` means instead that this resource cannot start yet, because a ' +
        'resource that still runs with old settings holds something that it needs, such as ' +
        'its address or disk.',
    ],
    detail: [text, 'The same information as text.'],
  }),
).meta({id: 'Older'});

const hold = of<HoldView>()(
  keys({
    leftMs: [ms, "The time until the guard's deadline for the service."],
    loose: [texts, 'The resources that the guard cannot terminate.'],
    suspendMs: [
      ms.exactOptional(),
      'The longest time for which the service would stay suspended. Present only if the ' +
        'guard would suspend it.',
    ],
    suspended: [onlyTrue, 'True if the service is currently suspended.'],
  }),
).meta({id: 'Hold'});

export const instance = withKeysOf<StatusJson['services'][string]['instances'][string]>()(
  keys({
    state: [
      z.enum(serviceStates),
      'The state of the service on that node. It is `UNKNOWN` if the node is unreachable.',
    ],
    epoch: [count.exactOptional(), "The service's epoch, as known to that node."],
    avail: [avail.exactOptional(), 'Whether the service is up on that node.'],
    since: [instant.exactOptional(), 'When the service entered this state.'],
    unguarded: [
      flag.exactOptional(),
      'True if the service might keep running on that node after its lease expires.',
    ],
    readiness: [
      readiness.nullable().exactOptional(),
      'Whether that node could take over. Null on the active node, and until the node has ' +
        'reported its readiness.',
    ],
    role: [
      role.exactOptional(),
      'The role of the instance. Present only if the service has a promotable resource.',
    ],
    copy: [
      copyState.exactOptional(),
      "The state of that node's replica. Present only if the service replicates its data " +
        'and has been started before.',
    ],
    reason: [text.exactOptional(), 'The reason code for the current state.'],
    detail: [text.exactOptional(), 'The details of that reason, as text.'],
    waiting: [cause.nullable().exactOptional(), 'What the service is waiting for.'],
    waitMs: [
      ms.nullable().exactOptional(),
      'The longest time until the wait is evaluated again, or null if only an event can ' +
        'end it.',
    ],
    tries: [count.exactOptional(), 'The number of consecutive failed starts.'],
    nextTryAt: [
      text.nullable().exactOptional(),
      'When the start will be retried, or null if no retry is scheduled.',
    ],
    verified: [flag.exactOptional(), 'True if health checks of the resources confirm the state.'],
    freeze: [freeze.nullable().exactOptional(), 'Who froze the service, when and why.'],
    progress: [
      anything.nullable().exactOptional(),
      'The current step of a start or stop, with the keys `rid`, `action`, `step`, ' +
        '`steps`, `phase` and `detail`.',
    ],
    planAgeMs: [ms.nullable().exactOptional(), 'The time since the current start or stop began.'],
    planBudgetMs: [ms.nullable().exactOptional(), 'The time limit of the current start or stop.'],
    resources: [
      z.array(anything).nullable().exactOptional(),
      'The result of the last check of each resource, with the keys `rid`, `state` and ' +
        '`detail`.',
    ],
    faults: [z.array(fault).exactOptional(), "The current faults of the service's resources."],
    repairs: [
      z.array(repair).exactOptional(),
      'The failure and restart counts of the resources. Present only while a resource has ' +
        'failures that still count.',
    ],
    older: [
      z.array(older).exactOptional(),
      'The resources that still run with the settings of an earlier configuration.',
    ],
    hold: [
      hold.nullable().exactOptional(),
      "The guard's deadline for the service, or null if the guard holds none.",
    ],
  }),
).meta({
  id: 'Instance',
  description:
    'For an unreachable node, only `state` and `copy` are present. ' +
    'The keys from `reason` onwards are present only for this node.',
});
