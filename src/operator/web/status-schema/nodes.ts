/** The parts of the status that describe nodes, their links, and what protects them. */

import {z} from 'zod';
import type {
  WitnessView,
  GuardView,
  PingView,
  WatchdogView,
} from '../../../state/view-protection.ts';
import type {FenceView, MediumView} from '../../../state/view-nodes.ts';
import type {StatusJson} from '../../status/json.ts';
import {count, flag, instant, keys, ms, of, text, texts, withKeysOf} from '../schema-of.ts';

const direction = z.enum(['up', 'down', 'unknown']);
const heard = {
  rx: [direction, "Whether this node receives the peer's heartbeats."],
  tx: [direction, "Whether the peer receives this node's heartbeats."],
  state: [
    z.enum(['up', 'degraded', 'down', 'unknown', 'auth', 'held-down']),
    'The combined state of both directions. `degraded` means that only one direction ' +
      "works. `auth` means that the peer's heartbeats are rejected, usually because its " +
      'cluster key differs. `held-down` means that the link has been flapping, and is not ' +
      'used until it is stable.',
  ],
  ageMs: [
    ms.nullable(),
    "The time since the peer's last heartbeat on this link, or null if none has arrived.",
  ],
} as const;

export const link = of<MediumView>()(
  keys({
    id: [text, "The link's section, such as `hb#1`."],
    kind: [z.enum(['multicast', 'unicast', 'disk']), 'The type of the link.'],
    label: [text, "The link's interface, address and port, or its device and slot."],
    fault: [text.nullable(), 'What is wrong with the link on this node, or null if nothing is.'],
    sentAgeMs: [ms.nullable(), 'The time since this node last sent a heartbeat on this link.'],
    peers: [
      z.array(
        keys({
          node: [text, 'The name of the peer.'],
          ...heard,
          deadMs: [ms, 'The time without a heartbeat after which the link counts as down.'],
        }),
      ),
      'The state of the link to each other node.',
    ],
  }),
).meta({id: 'Link'});

const fence = of<FenceView>()(
  keys({
    state: [
      z.enum(['none', 'pending', 'confirmed', 'failed']),
      'The progress of fencing the node.',
    ],
    levels: [count, 'The number of fence devices that are configured for the node.'],
    detail: [text, 'The result of the last fencing attempt.'],
    lied: [
      flag,
      'True if a device reported the node as off, but a heartbeat arrived from it afterwards.',
    ],
    seenOn: [
      flag.nullable().exactOptional(),
      'True if the first fence device has reported the node as on. Null if the device has ' +
        'no `status` command.',
    ],
    ageMs: [
      ms.nullable(),
      'The time since this state began, or null if fencing has not been attempted.',
    ],
    errors: [texts.exactOptional(), 'The error of each device whose most recent call failed.'],
    leftMs: [
      ms.exactOptional(),
      'The time until this node fences that node automatically. Present only if it intends ' +
        'to.',
    ],
    dampedMs: [
      ms.exactOptional(),
      'The remaining time for which `damping` forbids automatic fencing.',
    ],
    isBooting: [
      z.literal(true).exactOptional(),
      'True if the node was powered on again, and its time to boot has not run out.',
    ],
    leftOff: [
      z.string().exactOptional(),
      'Why this node does not power the node on again, if the node is known to be off.',
    ],
    callMs: [ms.exactOptional(), 'How long the last `status` call to a device took.'],
    isTimed: [
      flag.exactOptional(),
      'True if the fencing delay can be based on the measured `callMs` instead of the ' +
        "device's full timeout. In a cluster without leases, one node waits for this delay " +
        'before it fences, so that two nodes do not power each other off.',
    ],
  }),
).meta({id: 'Fence'});

export const node = withKeysOf<StatusJson['nodes'][string]>()(
  keys({
    state: [
      z.enum(['alive', 'degraded', 'silent', 'left', 'dead', 'joining']),
      'The state of the node, as this node sees it. `silent` means unreachable.',
    ],
    local: [flag, 'True for the node that produced this status.'],
    frozen: [flag, 'True if the node is frozen.'],
    drained: [flag, 'True if the node is drained.'],
    incarnation: [count, "A number that increases with each start of the node's daemon."],
    since: [instant, 'When the node entered this state.'],
    heardAgeMs: [
      ms.nullable(),
      "The time since the node's last sign of life. It is 0 for this node.",
    ],
    configSkew: [flag, "True if the node's configuration differs from this node's."],
    guard: [
      z.enum(['whole', 'partial']).nullable(),
      '`partial` means that a service on the node is unguarded. Null if the node reports ' +
        'nothing about a guard.',
    ],
    lease: [
      z.enum(['short', 'long']).exactOptional(),
      'The kind of lease that the node currently holds. Absent with `lease = long`.',
    ],
    leaseReason: [z.string().exactOptional(), 'Why this node holds the long lease.'],
    differences: [
      texts.nullable().exactOptional(),
      "Sentences that describe how the node's configuration differs. Present only for peers.",
    ],
    fence: [
      fence.nullable().exactOptional(),
      'The fencing state, or null if the node has no fence device. Present only for peers.',
    ],
    links: [
      z.record(text, keys(heard)).exactOptional(),
      'The state of each link to the node, keyed by link ID. Present only for peers.',
    ],
    addresses: [
      z.record(text, text).exactOptional(),
      "The node's address on each link, keyed by link ID. Present only for peers.",
    ],
  }),
).meta({id: 'Node'});

export const watchdog = of<WatchdogView>()(
  keys({
    mode: [z.enum(['off', 'automatic', 'required']), 'The configured `mode`.'],
    state: [
      z.enum(['off', 'arming', 'armed', 'releasing', 'failed']),
      'The current state of the watchdog.',
    ],
    device: [text.nullable(), 'The path of the watchdog device.'],
    timeoutMs: [
      ms.nullable(),
      'The timeout that the driver reports, or null if the watchdog is not armed.',
    ],
    proof: [
      z.enum(['P2', 'P3']).nullable(),
      "The proof level that the expiry of this node's lease provides. `P3` requires a " +
        'reliable watchdog.',
    ],
    detail: [text, 'The state, as text.'],
    fedAgeMs: [ms.nullable(), 'The time since the watchdog was last fed.'],
    selfFence: [
      z.enum(['watchdog', 'sysrq', 'reboot', 'exit']).nullable(),
      'How the node would reset itself.',
    ],
    keepRisk: [
      text.nullable().exactOptional(),
      'Why the watchdog would reset the node after `ha daemon stop --keep`, or null if it ' +
        'would not.',
    ],
  }),
).meta({id: 'Watchdog'});

export const guard = of<GuardView>()(
  keys({
    state: [
      z.enum(['holding', 'failed']),
      'Whether the guard is working (`holding`) or has failed. The text output of `ha ' +
        'status` shows `failed` as `absent`.',
    ],
    detail: [text, 'Why the guard has failed.'],
    pid: [count.nullable(), "The guard's process ID."],
    replacedCount: [count, 'How many times the guard process has been replaced.'],
    noReset: [text.nullable(), 'Why the guard would not reset the node, or null if it would.'],
    resetFault: [
      text.nullable(),
      'Why the guard would be unable to reset the node even if the configuration allowed ' +
        'it, or null if it could.',
    ],
    keepRisk: [
      text.nullable(),
      'Why the guard would terminate services after `ha daemon stop --keep`, or null if it ' +
        'would not.',
    ],
    last: [
      keys({
        service: [text, 'The service on which the guard acted.'],
        kind: [
          z.enum([
            'suspended',
            'resumed',
            'stopping',
            'stopped',
            'ended',
            'unplugged',
            'reset',
            'left',
          ]),
          "What the guard did. `unplugged` means that it removed the service's addresses. " +
            '`left` means that it could neither terminate all resources nor reset the node.',
        ],
        remains: [
          texts,
          'For `reset` and `left`, the resources that the guard could not terminate.',
        ],
        lateMs: [ms, 'How long after the due time the guard began to act.'],
        ageMs: [ms, 'The time since the action.'],
      }).nullable(),
      "The guard's most recent action.",
    ],
  }),
).meta({id: 'Guard'});

export const ping = of<PingView>()(
  keys({
    needed: [count, 'The number of targets that must answer.'],
    reachable: [flag, 'True if enough targets answer.'],
    fault: [text.nullable(), 'Why this node cannot send pings, or null if it can.'],
    targets: [
      z.array(
        keys({
          address: [text, 'The configured address of the target.'],
          answers: [flag, 'True if the target currently answers.'],
          ageMs: [ms.nullable(), 'The time since the last ping that the target answered.'],
        }),
      ),
      'The state of each target.',
    ],
  }),
).meta({id: 'Ping'});

export const witness = of<WitnessView>()(
  keys({
    id: [text, "The name of the witness's section."],
    state: [
      z.enum(['held', 'none', 'failed']),
      'Whether this node holds its lease. `failed` means that the witness gives no usable ' +
        'response.',
    ],
    detail: [text, 'The state, as text.'],
    writeFault: [
      text.exactOptional(),
      'Why the witness rejects writes. Present only if it responds but accepts no writes.',
    ],
    leftMs: [ms.nullable(), "The time until this node's lease expires."],
    ttlMs: [ms, 'The length of a lease.'],
    answeredAgeMs: [ms.nullable(), 'The time since the last request that the witness answered.'],
    revision: [count, 'The revision of the etcd store.'],
    nodes: [
      z.array(
        keys({
          node: [text, 'The name of the node.'],
          lease: [
            z.enum(['held', 'none', 'marked-out', 'never-seen']),
            "The last known state of the node's lease. `marked-out` means that the node has lost " +
              'its lease, and that this node has taken a service over from it.',
          ],
        }),
      ),
      'The lease of each node.',
    ],
  }),
).meta({id: 'Arbiter'});
