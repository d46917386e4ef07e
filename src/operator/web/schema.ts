/**
 * Schemas for the HTTP responses. The build generates `conf/openapi.json` from them. Schemas that
 * are wrapped in `of` are checked against the TypeScript type of the data, so changing the type
 * without updating the schema is a compile error.
 */

import {z} from 'zod';
import type {
  AlarmView,
  ArbiterView,
  FenceView,
  CopyState,
  FlexView,
  MediumView,
  OrderView,
  PingView,
  ReadinessView,
  RoleView,
  TakeoverView,
  GuardView,
  WatchdogView,
} from '../../state/view.ts';
import type {FreezeInfo} from '../../state/saved-state.ts';
import type {CopyView} from '../../base/common/copy-view.ts';
import type {LagTrace} from '../../base/common/lag-trace.ts';
import {proofClasses} from '../../base/common/proof.ts';
import {readyWords, type AgedCheck} from '../../base/common/readiness.ts';
import {serviceStates} from '../../base/common/words.ts';
import {levels} from '../status/headline.ts';
import {treeStates} from '../status/merge.ts';
import {of} from './schema-of.ts';

const object = z.strictObject;
const texts = z.array(z.string());
const ms = z.number();
const instant = z.string().meta({format: 'date-time'});
const proof = z.enum(proofClasses);
const direction = z.enum(['up', 'down', 'unknown']);

const freeze = of<FreezeInfo>()(
  object({
    by: z.string(),
    why: z.string(),
    since: z.string(),
    untilMs: ms.nullable(),
    until: z.string().nullable(),
  }),
).meta({id: 'Freeze'});

const standingOrder = of<OrderView>()(
  object({
    kind: z.enum(['freeze', 'stop', 'drain', 'keep', 'confirm-dead']),
    service: z.string().nullable(),
    node: z.string().nullable(),
    except: texts,
    version: z.int(),
    by: z.string(),
    why: z.string(),
    since: z.string(),
    untilMs: ms.nullable(),
    until: z.string().nullable(),
  }),
).meta({id: 'StandingOrder'});

const link = of<MediumView>()(
  object({
    id: z.string(),
    kind: z.enum(['multicast', 'unicast', 'disk']),
    label: z.string(),
    fault: z.string().nullable(),
    sentAgeMs: ms.nullable(),
    peers: z.array(
      object({
        node: z.string(),
        rx: direction,
        tx: direction,
        state: z.enum(['up', 'degraded', 'down', 'unknown', 'auth', 'held-down']),
        ageMs: ms.nullable(),
        deadMs: ms,
      }),
    ),
  }),
).meta({id: 'Link'});

const takeover = of<TakeoverView>()(
  object({
    possible: z.boolean(),
    source: z.string(),
    proof,
    worstMs: ms.nullable(),
    except: texts.exactOptional(),
    damping: object({
      delays: z.enum(['fencing', 'takeover']),
      of: z.string(),
      leftMs: ms,
    }).exactOptional(),
  }),
).meta({id: 'Takeover'});

const alarm = of<AlarmView>()(
  object({
    code: z.string(),
    severity: z.enum(['warning', 'critical']),
    text: z.string(),
    remedies: texts,
    service: z.string().exactOptional(),
    node: z.string().exactOptional(),
    part: z.string().exactOptional(),
    ageMs: ms,
  }),
).meta({id: 'Alarm'});

const fence = of<FenceView>()(
  object({
    state: z.enum(['none', 'pending', 'confirmed', 'failed']),
    levels: z.int(),
    detail: z.string(),
    lied: z.boolean(),
    seenOn: z.boolean().nullable().exactOptional(),
    ageMs: ms.nullable(),
  }),
).meta({id: 'Fence'});

const watchdog = of<WatchdogView>()(
  object({
    mode: z.enum(['off', 'automatic', 'required']),
    state: z.enum(['off', 'arming', 'armed', 'releasing', 'failed']),
    device: z.string().nullable(),
    timeoutMs: ms.nullable(),
    proof: z.enum(['P2', 'P3']).nullable(),
    detail: z.string(),
    fedAgeMs: ms.nullable(),
    selfFence: z.enum(['watchdog', 'sysrq', 'reboot', 'exit']).nullable(),
    keepRisk: z.string().nullable().exactOptional(),
  }),
).meta({id: 'Watchdog'});

const guard = of<GuardView>()(
  object({
    state: z.enum(['holding', 'failed']),
    detail: z.string(),
    pid: z.int().nullable(),
    replacedCount: z.int(),
    noReset: z.string().nullable(),
    resetFault: z.string().nullable(),
    keepRisk: z.string().nullable(),
    last: object({
      service: z.string(),
      kind: z.enum([
        'suspended',
        'resumed',
        'stopping',
        'stopped',
        'ended',
        'unplugged',
        'reset',
        'left',
      ]),
      remains: texts,
      lateMs: z.number(),
      ageMs: ms,
    }).nullable(),
  }),
).meta({id: 'Guard'});

const ping = of<PingView>()(
  object({
    needed: z.int(),
    reachable: z.boolean(),
    fault: z.string().nullable(),
    targets: z.array(object({address: z.string(), answers: z.boolean(), ageMs: ms.nullable()})),
  }),
).meta({id: 'Ping'});

const arbiter = of<ArbiterView>()(
  object({
    id: z.string(),
    state: z.enum(['held', 'none', 'failed']),
    detail: z.string(),
    writeFault: z.string().exactOptional(),
    leftMs: ms.nullable(),
    ttlMs: ms,
    answeredAgeMs: ms.nullable(),
    revision: z.int(),
    nodes: z.array(
      object({node: z.string(), lease: z.enum(['held', 'none', 'marked-out', 'never-seen'])}),
    ),
  }),
).meta({id: 'Arbiter'});

const node = object({
  state: z.enum(['alive', 'degraded', 'silent', 'left', 'dead', 'joining']),
  local: z.boolean(),
  frozen: z.boolean(),
  drained: z.boolean(),
  incarnation: z.int(),
  since: instant,
  heardAgeMs: ms.nullable(),
  configSkew: z.boolean(),
  guard: z.enum(['whole', 'partial']).nullable(),
  /**
   * The next four fields describe a peer. They are absent in the entry of the responding node
   * itself.
   */
  differences: texts.nullable().exactOptional(),
  fence: fence.nullable().exactOptional(),
  links: z
    .record(z.string(), link.shape.peers.element.omit({node: true, deadMs: true}))
    .exactOptional(),
  /** The peer's address on each link, keyed by link id. */
  addresses: z.record(z.string(), z.string()).exactOptional(),
}).meta({id: 'Node'});

const lacks = object({bytes: z.number().exactOptional(), ms: ms.exactOptional()}).nullable();

const check = of<AgedCheck>()(
  object({
    about: z.string(),
    word: z.enum([...readyWords, 'n/a']),
    detail: z.string(),
    remedy: z.string().exactOptional(),
    ageMs: ms,
    isMendedByMove: z.literal(true).exactOptional(),
    reach: object({era: z.number(), bytes: z.number(), ms}).exactOptional(),
    isProof: z.literal(true).exactOptional(),
    copy: object({
      writer: z.string().nullable(),
      isWhole: z.boolean().nullable(),
      lacks,
      isDiverged: z.literal(true).exactOptional(),
    }).exactOptional(),
  }),
).meta({id: 'Check'});

const readiness = of<ReadinessView>()(
  object({
    word: z.enum(readyWords),
    startWord: z.enum(readyWords),
    why: check.nullable(),
    checks: z.array(check),
    ageMs: ms.exactOptional(),
  }),
).meta({id: 'Readiness'});

const role = of<RoleView>()(
  object({
    word: z.enum(['primary', 'standby', 'changing', 'down', 'unknown']),
    lag: lacks.exactOptional(),
  }),
).meta({id: 'Role'});

const copyState = of<CopyState>()(
  object({
    word: z.enum(['complete', 'in-quorum', 'asynchronous', 'incomplete', 'unknown']),
    why: z.string(),
    lacks,
    newer: texts,
    uncompared: texts,
    stateLost: z.literal(true).exactOptional(),
  }),
).meta({id: 'CopyState'});

const count = z.int();
const flex = of<FlexView>()(
  object({min: count, max: count, target: count, up: count, starting: count, unknown: count}),
).meta({id: 'Flex'});

const anything = z.record(z.string(), z.unknown());

/**
 * The state of a service on one node. If the state is unknown, `state` is the only field. `reason`
 * and the fields after it are present only for the node that sends the response.
 */
const instance = object({
  state: z.enum(serviceStates),
  epoch: z.int().exactOptional(),
  avail: z.enum(['up', 'down', 'warn', 'n/a']).exactOptional(),
  since: instant.exactOptional(),
  unguarded: z.boolean().exactOptional(),
  readiness: readiness.nullable().exactOptional(),
  role: role.exactOptional(),
  copy: copyState.exactOptional(),
  reason: z.string().exactOptional(),
  detail: z.string().exactOptional(),
  waiting: object({reason: z.string(), detail: z.string()}).nullable().exactOptional(),
  waitMs: ms.nullable().exactOptional(),
  tries: z.int().exactOptional(),
  nextTryAt: z.string().nullable().exactOptional(),
  verified: z.boolean().exactOptional(),
  freeze: freeze.nullable().exactOptional(),
  progress: anything.nullable().exactOptional(),
  planAgeMs: ms.nullable().exactOptional(),
  planBudgetMs: ms.nullable().exactOptional(),
  resources: z.array(anything).nullable().exactOptional(),
  faults: z.array(anything).exactOptional(),
  repairs: z.array(anything).exactOptional(),
  older: z.array(object({rid: z.string(), why: z.string(), detail: z.string()})).exactOptional(),
  hold: object({
    leftMs: ms,
    loose: texts,
    suspendMs: ms.exactOptional(),
    suspended: z.literal(true).exactOptional(),
  })
    .nullable()
    .exactOptional(),
}).meta({id: 'Instance'});

const resource = object({
  status: z.enum(treeStates),
  label: z.string(),
  log: texts,
  monitor: z.boolean(),
  disable: z.boolean(),
  optional: z.boolean(),
  encap: z.boolean(),
  standby: z.literal(true).exactOptional(),
  stopped: z.literal(true).exactOptional(),
}).meta({id: 'Resource'});

const service = object({
  class: z.enum(['none', 'address', 'exclusive', 'data']),
  owner: z.string().nullable(),
  frozen: z.boolean(),
  avail: z.enum(['up', 'down', 'warn', 'n/a']),
  epoch: z.int(),
  orchestrate: z.enum(['ha', 'start', 'no']),
  nodes: texts,
  /**
   * The nodes of the disaster site, which start the service only on command. Absent if there is no
   * disaster site.
   */
  drpnodes: texts.exactOptional(),
  /** Absent unless the service has `failback = auto`, and runs, but prefers another node. */
  failback: object({
    to: z.string(),
    cause: object({reason: z.string(), detail: z.string()}).nullable(),
    leftMs: ms.nullable(),
  }).exactOptional(),
  flex: flex.exactOptional(),
  instances: z.record(z.string(), instance),
  tree: object({
    overall: z.enum(treeStates),
    avail: z.enum(treeStates),
    sync: z.enum(treeStates),
    hb: z.enum(treeStates),
    resources: z.record(z.string(), resource),
  }),
}).meta({id: 'Service'});

/** A problem that `ha status` reports below the heartbeat links. */
const trouble = object({
  id: z.string(),
  ids: texts,
  kind: z.string(),
  service: z.string().nullable(),
  node: z.string().nullable(),
  severity: z.enum(['critical', 'warning', 'note']),
  subject: z.string().nullable(),
  title: z.string(),
  ageMs: ms.nullable(),
  sentences: texts,
  /** `onlyIf`: what must be true before an operator uses the command. */
  commands: z.array(object({command: z.string(), onlyIf: z.string().nullable()})),
}).meta({id: 'Trouble'});

const copy = of<CopyView>()(
  object({
    service: z.string(),
    rid: z.string(),
    label: z.string(),
    state: z.enum(['up', 'down', 'warn', 'n/a']),
    logs: texts,
    optional: z.boolean(),
    disabled: z.boolean(),
    lags: z
      .array(
        object({
          node: z.string(),
          ageMs: ms.nullable(),
          maxMs: ms,
          fault: z.string().nullable(),
          datasets: z.array(object({name: z.string(), ageMs: ms.nullable()})).exactOptional(),
        }),
      )
      .exactOptional(),
  }),
).meta({id: 'Copy'});

/**
 * The history of a replica's lag: its peak age in each hour. Hours without an update of the replica
 * are left out.
 */
export const trace = of<LagTrace>()(
  object({
    service: z.string(),
    rid: z.string(),
    node: z.string(),
    maxMs: ms,
    /**
     * - `hour`: hours since 1970.
     * - `worstS`: the replica's peak age in this hour, in seconds.
     * - `asOfS`: the timestamp of the newest data replicated in this hour, in seconds since 1970.
     */
    hours: z.array(object({hour: z.int(), worstS: z.number(), asOfS: z.number()})),
  }),
).meta({id: 'Trace'});

export const status = object({
  cluster: z.string(),
  /** The node that answers. */
  node: z.string(),
  grade: z.enum(['A', 'B', 'C', 'D']),
  at: instant,
  level: z.enum(levels),
  summary: z.string(),
  stale: z.null(),
  takeover,
  watchdog: watchdog.nullable(),
  guard: guard.nullable(),
  ping: ping.nullable(),
  arbiter: arbiter.nullable(),
  joining: z.boolean(),
  frozen: freeze.nullable(),
  orders: z.array(standingOrder),
  nodes: z.record(z.string(), node),
  links: z.array(link),
  services: z.record(z.string(), service),
  alarms: z.array(alarm),
  problems: z.array(trouble),
  copies: z.array(copy),
  drops: z.record(z.string(), z.int()),
  stalls: object({count: z.int(), lastAgeMs: ms.nullable(), worstMs: ms}),
  daemon: object({
    reachable: z.boolean(),
    version: z.string(),
    pid: z.int(),
    startedAt: instant,
    loopLag: object({p99Ms: ms, maxMs: ms}),
    configDigest: z.string(),
    configDirectory: z.string(),
  }),
}).meta({id: 'Status'});

export const event = object({
  /**
   * The record's sequence number in the journal. Absent for a progress report of a running step.
   */
  seq: z.int().exactOptional(),
  at: instant,
  node: z.string(),
  kind: z.string(),
  service: z.string().nullable(),
  cause: object({reason: z.string(), detail: z.string()}),
  data: anything,
  atMs: ms.exactOptional(),
  incarnation: z.int().exactOptional(),
  hash: z.string().exactOptional(),
}).meta({id: 'Event'});

export const explanation = object({
  service: z.string(),
  verdicts: z.array(anything),
  /** The status from each node that responded, keyed by node name. */
  nodes: z.record(z.string(), status),
}).meta({id: 'Explanation'});

export const outcome = object({
  /** The exit code of the command, see docs/reference/exit-codes.md. */
  exit: z.int(),
  dryRun: z.literal(true).exactOptional(),
  /** What a start by force may lose. */
  loss: texts.exactOptional(),
  steps: z.array(
    object({
      title: z.string(),
      node: z.string().nullable(),
      exit: z.int(),
      text: z.string(),
      data: z.unknown(),
      hints: texts.exactOptional(),
    }),
  ),
}).meta({id: 'Outcome'});

export const problem = object({error: z.string()}).meta({id: 'Problem'});
