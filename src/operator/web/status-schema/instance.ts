/** The part of the status that describes a service on one node. */

import {z} from 'zod';
import {readyWords, type AgedCheck} from '../../../base/common/readiness.ts';
import {serviceStates} from '../../../base/common/words.ts';
import {monitorActionWords} from '../../../config/types.ts';
import type {FreezeInfo} from '../../../state/saved-state.ts';
import type {
  CopyState,
  HoldView,
  OlderView,
  ReadinessView,
  RepairView,
  ResourceFaultView,
  RoleView,
} from '../../../state/view.ts';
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
export const rid = [text, 'The resource, such as `app#1`.'] as const;

export const cause = keys({
  reason: [text, 'A reason code.'],
  detail: [text, 'The particulars, in words.'],
}).meta({id: 'Cause'});

export const ordered = {
  by: [text, 'Who ordered it.'],
  why: [text, 'The reason that was given.'],
  since: [text, 'When it began.'],
  untilMs: [ms.nullable(), '`until` on the monotonic clock of this daemon.'],
  until: [text.nullable(), 'When it expires. Null: only an operator ends it.'],
} as const;

export const freeze = of<FreezeInfo>()(keys(ordered)).meta({id: 'Freeze'});

const lacks = keys({
  bytes: [z.number().exactOptional(), 'At least so many bytes.'],
  ms: [ms.exactOptional(), 'The writes of at most so long.'],
})
  .meta({id: 'Lack'})
  .nullable();

const check = of<AgedCheck>()(
  keys({
    about: [text, 'A resource, a section such as `fence#node1`, or a word such as `start`.'],
    word: [z.enum([...readyWords, 'n/a']), 'Its result. `n/a`: there is nothing to measure.'],
    detail: [text, 'What it has found.'],
    remedy: [text.exactOptional(), 'A command that helps, to be typed on that node.'],
    ageMs: [ms, 'Since it ran.'],
    isMendedByMove: [onlyTrue, 'It hinders only a takeover: a planned move mends it.'],
    loses: [text.exactOptional(), 'What a move there would lose. A planned one asks first.'],
    isProof: [onlyTrue, 'It tests fencing or a lease, which a planned move does not need.'],
    score: [z.number().exactOptional(), 'Ranks the instances for a promotion. The highest wins.'],
    bars: [onlyTrue, 'Only `--force` promotes this instance now.'],
    reach: [
      keys({
        era: [z.number(), 'Grows with each promotion. It counts before `bytes`.'],
        bytes: [z.number(), 'The position in the data.'],
        ms: [ms, 'The age of the last write that it is known to have.'],
      }).exactOptional(),
      'How far its copy is.',
    ],
    copy: [
      keys({
        writer: [text.nullable(), 'The node that wrote last.'],
        isWhole: [flag.nullable(), 'It holds a complete state of the data, even if an old one.'],
        lacks: [lacks, 'What a start here would lose.'],
        isDiverged: [onlyTrue, 'Both sides were written since they were last the same.'],
      }).exactOptional(),
      'Only of a resource whose data is copied between the nodes.',
    ],
  }),
).meta({id: 'Check'});

const readiness = of<ReadinessView>()(
  keys({
    word: [z.enum(readyWords), 'Whether the node could take the service over.'],
    startWord: [z.enum(readyWords), 'The same without fencing and leases: for a planned move.'],
    why: [check.nullable(), 'The weakest check. Null: all have passed, or none is told yet.'],
    checks: [z.array(check), 'Of a ready node, only `ha status SVC` has all of them.'],
    ageMs: [ms.exactOptional(), 'Only of this node: since its resources were checked.'],
  }),
).meta({id: 'Readiness'});

const role = of<RoleView>()(
  keys({
    word: [
      z.enum(['primary', 'standby', 'changing', 'down', 'unknown']),
      '`changing`: it is being promoted or demoted.',
    ],
    lag: [lacks.exactOptional(), 'Only of a standby that measures it: what it lacks.'],
    archive: [
      keys({
        lagBytes: [z.number(), 'What is not archived yet.'],
        hasGap: [z.boolean(), 'It may lack a part that the primary does not have.'],
      }).exactOptional(),
      'Only of a primary that archives its log, and only from that node.',
    ],
  }),
).meta({id: 'Role'});

const copyState = of<CopyState>()(
  keys({
    word: [
      z.enum(['complete', 'in-quorum', 'asynchronous', 'incomplete', 'unknown']),
      'Whether it has every confirmed write.',
    ],
    why: [text, 'The reason, in words.'],
    lacks: [lacks, 'What it lacks.'],
    newer: [texts, 'While the service is down: the living nodes whose copy is newer.'],
    uncompared: [texts, 'The same for those whose copy may be newer.'],
    stateLost: [onlyTrue, 'Its node has lost its saved state.'],
  }),
).meta({id: 'CopyState'});

const fault = of<ResourceFaultView>()(
  keys({
    rid,
    kind: [z.enum(['broken', 'unknown', 'impaired', 'stray']), 'What its checks have found.'],
    detail: [text, 'The same in words.'],
    severity: [z.enum(['note', 'warning', 'critical']), 'A `note` raises no alarm.'],
    ageMs: [ms, 'Since it began.'],
  }),
).meta({id: 'Fault'});

const repair = of<RepairView>()(
  keys({
    rid,
    failedChecks: [count, 'Failed checks in a row.'],
    failedChecksMax: [count, 'So many make a failure.'],
    restarts: [count, 'Restarts that still count.'],
    restartsMax: [count, 'So many are allowed.'],
    next: [z.enum(['restart', ...monitorActionWords]), 'What a failure leads to now.'],
    forgetMs: [ms.nullable(), 'If it stays well for so long, the restarts are forgotten.'],
  }),
).meta({id: 'Repair'});

const older = of<OlderView>()(
  keys({
    rid,
    why: [
      z.enum(['changed', 'renamed', 'removed', 'disabled', 'taken']),
      'What has become of its section. `taken`: this section waits for such a resource.',
    ],
    detail: [text, 'The same in words.'],
  }),
).meta({id: 'Older'});

const hold = of<HoldView>()(
  keys({
    leftMs: [ms, 'The time until its deadline.'],
    loose: [texts, 'The resources that the guard can not end.'],
    suspendMs: [ms.exactOptional(), 'Only if the guard would suspend it: for at most so long.'],
    suspended: [onlyTrue, 'It is suspended now.'],
  }),
).meta({id: 'Hold'});

export const instance = withKeysOf<StatusJson['services'][string]['instances'][string]>()(
  keys({
    state: [z.enum(serviceStates), '`UNKNOWN` if the node is silent.'],
    epoch: [count.exactOptional(), 'The epoch that the node knows.'],
    avail: [avail.exactOptional(), 'Whether the service is up there.'],
    since: [instant.exactOptional(), 'When the state began.'],
    unguarded: [flag.exactOptional(), 'The service may outlive its lease there.'],
    readiness: [
      readiness.nullable().exactOptional(),
      'Null on the active node, and until the node has told.',
    ],
    role: [role.exactOptional(), 'Only with a promotable resource.'],
    copy: [copyState.exactOptional(), 'Only with copies, after the first start.'],
    reason: [text.exactOptional(), 'The reason code of the state.'],
    detail: [text.exactOptional(), 'The particulars, in words.'],
    waiting: [cause.nullable().exactOptional(), 'What it waits for.'],
    waitMs: [
      ms.nullable().exactOptional(),
      'The longest time until that is looked at again. Null: only an event ends the wait.',
    ],
    tries: [count.exactOptional(), 'Failed starts in a row.'],
    nextTryAt: [text.nullable().exactOptional(), 'When the next start is tried. Null: no retry.'],
    verified: [flag.exactOptional(), 'Checks of its resources confirm the state.'],
    freeze: [freeze.nullable().exactOptional(), 'Who froze the service.'],
    progress: [
      anything.nullable().exactOptional(),
      'The running step of a start or stop: `rid`, `action`, `step`, `steps`, `phase`, `detail`.',
    ],
    planAgeMs: [ms.nullable().exactOptional(), 'Since that start or stop began.'],
    planBudgetMs: [ms.nullable().exactOptional(), 'Its time limit.'],
    resources: [
      z.array(anything).nullable().exactOptional(),
      'The last check of each resource: `rid`, `state`, `detail`.',
    ],
    faults: [z.array(fault).exactOptional(), 'What is wrong with its resources.'],
    repairs: [z.array(repair).exactOptional(), 'Only while failures count.'],
    older: [z.array(older).exactOptional(), 'The resources that run as an older file had them.'],
    hold: [hold.nullable().exactOptional(), 'Null: the guard does not hold the service.'],
  }),
).meta({
  id: 'Instance',
  description:
    'A silent node has only `state` and `copy`. Only the node that answers has `reason` and the ' +
    'keys after it.',
});
