/** The parts of the status that describe nodes, their links, and what protects them. */

import {z} from 'zod';
import type {
  ArbiterView,
  FenceView,
  GuardView,
  MediumView,
  PingView,
  WatchdogView,
} from '../../../state/view.ts';
import type {StatusJson} from '../../status/json.ts';
import {count, flag, instant, keys, ms, of, text, texts, withKeysOf} from '../schema-of.ts';

const direction = z.enum(['up', 'down', 'unknown']);
const heard = {
  rx: [direction, 'Whether this node receives the heartbeats of the other.'],
  tx: [direction, 'Whether the other node receives those of this one.'],
  state: [
    z.enum(['up', 'degraded', 'down', 'unknown', 'auth', 'held-down']),
    'Both directions in one word.',
  ],
  ageMs: [ms.nullable(), 'Since the other node was last heard here. Null: never.'],
} as const;

export const link = of<MediumView>()(
  keys({
    id: [text, 'Its section, such as `hb#1`.'],
    kind: [z.enum(['multicast', 'unicast', 'disk']), 'Its type.'],
    label: [text, 'Its interface, address and port, or its device and slot.'],
    fault: [text.nullable(), 'What is wrong with it on this node.'],
    sentAgeMs: [ms.nullable(), 'Since this node last sent a heartbeat there.'],
    peers: [
      z.array(
        keys({
          node: [text, 'Its name.'],
          ...heard,
          deadMs: [ms, 'After so long a silence the link is down.'],
        }),
      ),
      'The other nodes.',
    ],
  }),
).meta({id: 'Link'});

const fence = of<FenceView>()(
  keys({
    state: [z.enum(['none', 'pending', 'confirmed', 'failed']), 'How far the fencing is.'],
    levels: [count, 'The number of its fence devices.'],
    detail: [text, 'The result of the last attempt.'],
    lied: [flag, 'A device reported the node as off, but it was heard after that.'],
    seenOn: [
      flag.nullable().exactOptional(),
      'The first device has reported the node as on. Null: it has no `status` command.',
    ],
    ageMs: [ms.nullable(), 'Since the state began. Null: there was no attempt.'],
    errors: [texts.exactOptional(), 'The last error of each device whose last call has failed.'],
    leftMs: [ms.exactOptional(), 'Until this node fences it automatically, if it intends to.'],
    dampedMs: [ms.exactOptional(), 'For how long `damping` still forbids that.'],
    isBooting: [z.literal(true).exactOptional(), 'It was switched on again, and has time to boot.'],
    callMs: [ms.exactOptional(), 'How long the last `status` of a device took.'],
    isTimed: [flag.exactOptional(), 'Without a lease, the fence delay may follow from that time.'],
  }),
).meta({id: 'Fence'});

export const node = withKeysOf<StatusJson['nodes'][string]>()(
  keys({
    state: [
      z.enum(['alive', 'degraded', 'silent', 'left', 'dead', 'joining']),
      'As this node sees it.',
    ],
    local: [flag, 'It is the node that answers.'],
    frozen: [flag, 'The node is frozen.'],
    drained: [flag, 'The node is drained.'],
    incarnation: [count, 'Grows with each start of its daemon.'],
    since: [instant, 'When the state began.'],
    heardAgeMs: [ms.nullable(), 'Since its last sign of life. 0 for this node.'],
    configSkew: [flag, 'Its configuration differs from that of this node.'],
    guard: [
      z.enum(['whole', 'partial']).nullable(),
      '`partial`: a service is unguarded. Null: the node says nothing of a guard.',
    ],
    lease: [z.enum(['short', 'long']).exactOptional(), 'Its lease now, with `lease = short`.'],
    leaseReason: [z.string().exactOptional(), 'Why this node has the long lease.'],
    differences: [
      texts.nullable().exactOptional(),
      'Only of other nodes: how its configuration differs, in sentences.',
    ],
    fence: [fence.nullable().exactOptional(), 'Only of other nodes. Null: it has no fence device.'],
    links: [
      z.record(text, keys(heard)).exactOptional(),
      'Only of other nodes: each link, by its id.',
    ],
    addresses: [
      z.record(text, text).exactOptional(),
      'Only of other nodes: its address on each link, by the id of the link.',
    ],
  }),
).meta({id: 'Node'});

export const watchdog = of<WatchdogView>()(
  keys({
    mode: [z.enum(['off', 'automatic', 'required']), 'As configured.'],
    state: [z.enum(['off', 'arming', 'armed', 'releasing', 'failed']), 'What it does now.'],
    device: [text.nullable(), 'Its path.'],
    timeoutMs: [ms.nullable(), 'As its driver reports it. Null: it is not armed.'],
    proof: [
      z.enum(['P2', 'P3']).nullable(),
      'What an expired lease of this node proves. `P3` needs a reliable watchdog.',
    ],
    detail: [text, 'The state in words.'],
    fedAgeMs: [ms.nullable(), 'Since it was last fed.'],
    selfFence: [
      z.enum(['watchdog', 'sysrq', 'reboot', 'exit']).nullable(),
      'How the node would reset itself.',
    ],
    keepRisk: [
      text.nullable().exactOptional(),
      'Why it would reset the node after `ha daemon stop --keep`. Null: it would not.',
    ],
  }),
).meta({id: 'Watchdog'});

export const guard = of<GuardView>()(
  keys({
    state: [z.enum(['holding', 'failed']), 'Whether it works.'],
    detail: [text, 'Why it has failed.'],
    pid: [count.nullable(), 'Its process.'],
    replacedCount: [count, 'How often that process was replaced.'],
    noReset: [text.nullable(), 'Why it would not reset the node. Null: it would.'],
    resetFault: [text.nullable(), 'The same, apart from the configuration.'],
    keepRisk: [
      text.nullable(),
      'Why it would end services after `ha daemon stop --keep`. Null: it would not.',
    ],
    last: [
      keys({
        service: [text, 'To which service.'],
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
          '`unplugged`: it removed the addresses. `left`: it could neither end all nor reset.',
        ],
        remains: [texts, 'With `reset` and `left`: what it could not end.'],
        lateMs: [ms, 'How long after its due time it began.'],
        ageMs: [ms, 'Since then.'],
      }).nullable(),
      'What it did last.',
    ],
  }),
).meta({id: 'Guard'});

export const ping = of<PingView>()(
  keys({
    needed: [count, 'How many targets must answer.'],
    reachable: [flag, 'Enough of them do.'],
    fault: [text.nullable(), 'Why this node can not send pings.'],
    targets: [
      z.array(
        keys({
          address: [text, 'As configured.'],
          answers: [flag, 'It answers now.'],
          ageMs: [ms.nullable(), 'Since the last ping that it answered.'],
        }),
      ),
      'Each target.',
    ],
  }),
).meta({id: 'Ping'});

export const arbiter = of<ArbiterView>()(
  keys({
    id: [text, 'Its section.'],
    state: [
      z.enum(['held', 'none', 'failed']),
      'Whether this node has its lease. `failed`: there is no usable answer.',
    ],
    detail: [text, 'The state in words.'],
    writeFault: [text.exactOptional(), 'Only if it answers, but takes no writes: why.'],
    leftMs: [ms.nullable(), 'How long the lease of this node still lasts.'],
    ttlMs: [ms, 'The length of a lease.'],
    answeredAgeMs: [ms.nullable(), 'Since the last request that it answered.'],
    revision: [count, 'The revision of its store.'],
    nodes: [
      z.array(
        keys({
          node: [text, 'Its name.'],
          lease: [z.enum(['held', 'none', 'marked-out', 'never-seen']), 'As last known.'],
        }),
      ),
      'The lease of each node.',
    ],
  }),
).meta({id: 'Arbiter'});
