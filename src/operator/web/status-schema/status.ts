/**
 * The keys of the status, each with its meaning. docs/reference/json.md and `conf/openapi.json` are
 * made from them, and the daemon does not load them. A key that `statusJson` has and a schema lacks
 * is a compile error.
 */

import {z} from 'zod';
import {proofClasses} from '../../../base/common/proof.ts';
import type {AlarmView, OrderView, TakeoverView} from '../../../state/view.ts';
import {levels} from '../../status/headline.ts';
import type {StatusJson} from '../../status/json.ts';
import {count, flag, instant, keys, ms, of, text, texts, withKeysOf} from '../schema-of.ts';
import {freeze, ordered} from './instance.ts';
import {arbiter, guard, link, node, ping, watchdog} from './nodes.ts';
import {copy, processes, service} from './service.ts';

const standingOrder = of<OrderView>()(
  keys({
    kind: [z.enum(['freeze', 'stop', 'drain', 'keep', 'confirm-dead']), 'What was ordered.'],
    service: [text.nullable(), 'Null: all services.'],
    node: [text.nullable(), 'Null: all nodes.'],
    except: [texts, 'The nodes for which it does not hold.'],
    version: [count, 'Of two orders about the same thing, the higher one holds.'],
    ...ordered,
  }),
).meta({id: 'StandingOrder'});

const takeover = of<TakeoverView>()(
  keys({
    possible: [flag, 'The services would be taken over if their node failed now.'],
    source: [text, 'What would allow it, such as `disk lease`, or `none`.'],
    proof: [z.enum(proofClasses), 'The strength of that proof.'],
    worstMs: [
      ms.nullable(),
      'The longest time from the failure to the start. Null: not automatic.',
    ],
    usualMs: [ms.exactOptional(), 'The usual time, if the node hangs with its power on.'],
    except: [
      texts.exactOptional(),
      'Services that would stay down, also because no node is ready. `unknown` does not count.',
    ],
    damping: [
      keys({
        delays: [z.enum(['fencing', 'takeover']), 'What would wait.'],
        of: [text, 'The node or the service.'],
        leftMs: [ms, 'For how long. It is part of `worstMs`.'],
      }).exactOptional(),
      'Only if `damping` would delay this node.',
    ],
  }),
).meta({id: 'Takeover'});

const alarm = of<AlarmView>()(
  keys({
    code: [text, 'Such as `JEOPARDY`.'],
    severity: [z.enum(['warning', 'critical']), 'How urgent it is.'],
    text: [text, 'What is wrong.'],
    remedies: [texts, 'Commands that can end it.'],
    service: [text.exactOptional(), 'Only if the alarm names one.'],
    node: [text.exactOptional(), 'Only if the alarm names one.'],
    part: [text.exactOptional(), 'Only if the alarm names a device or a copy.'],
    ageMs: [ms, 'Since it began.'],
  }),
).meta({id: 'Alarm'});

const trouble = withKeysOf<StatusJson['problems'][number]>()(
  keys({
    id: [
      text,
      'Such as `DOWN web`. The same on all nodes, whatever the reason. ' +
        'Parts of one problem share it.',
    ],
    ids: [texts, 'All problems that the entry stands for.'],
    kind: [text, 'The first word of `id`.'],
    service: [text.nullable(), 'The service that it concerns.'],
    node: [text.nullable(), 'The node that it concerns.'],
    severity: [z.enum(['critical', 'warning', 'note']), 'How urgent it is.'],
    subject: [text.nullable(), 'What the screen names before the title.'],
    title: [text, 'What is wrong.'],
    ageMs: [ms.nullable(), 'Since it began.'],
    sentences: [texts, 'The explanation.'],
    commands: [
      z.array(
        keys({
          command: [text, 'The whole line.'],
          onlyIf: [text.nullable(), 'What must be true before you type it.'],
        }),
      ),
      'What to type.',
    ],
  }),
).meta({id: 'Trouble'});

/** As the HTTP port sends it. */
export const status = withKeysOf<StatusJson>()(
  keys({
    cluster: [text, 'The name of the cluster.'],
    node: [text, 'The node that answers: "this node" in the meanings of all keys.'],
    grade: [
      z.enum(['A', 'B', 'C', 'D']),
      'The safety of the configuration, as in `ha check --all`.',
    ],
    at: [instant, 'The time of this status.'],
    level: [z.enum(levels), 'The word of the first line.'],
    summary: [text, 'The text after it.'],
    stale: [z.null(), 'Only the command `ha` shows an old status.'],
    takeover: [takeover, 'What a failure of a node would lead to.'],
    watchdog: [watchdog.nullable(), 'Of this node.'],
    guard: [guard.nullable(), 'Of this node. Null: no service needs one.'],
    ping: [ping.nullable(), 'Of this node. Null: it has no ping targets.'],
    arbiter: [
      arbiter.nullable(),
      'The witness or etcd, as this node sees it. Null: there is none.',
    ],
    joining: [flag, 'The daemon has just started.'],
    frozen: [freeze.nullable(), 'Who froze the cluster.'],
    orders: [z.array(standingOrder), 'The orders that stand.'],
    nodes: [z.record(text, node), 'Each node, by its name.'],
    links: [z.array(link), 'Each heartbeat.'],
    services: [z.record(text, service), 'Each service, by its name.'],
    alarms: [z.array(alarm), 'The alarms that last.'],
    problems: [z.array(trouble), 'The problems at the end of the screen.'],
    copies: [z.array(copy), 'The scheduled copies of all services.'],
    drops: [z.record(text, count), 'The rejected frames, by reason.'],
    stalls: [
      keys({
        count: [count, 'How often.'],
        lastAgeMs: [ms.nullable(), 'Since the last time.'],
        worstMs: [ms, 'The longest time.'],
      }),
      'When the daemon has stalled.',
    ],
    daemon: [
      keys({
        reachable: [flag, 'It has answered.'],
        version: [text, 'Its release.'],
        pid: [count, 'Its process.'],
        startedAt: [instant, 'When it started.'],
        loopLag: [
          keys({p99Ms: [ms, 'The 99th percentile.'], maxMs: [ms, 'The maximum.']}),
          'How late its event loop runs.',
        ],
        configDigest: [text, 'A checksum of the configuration in force.'],
        configDirectory: [text, 'Where it reads the configuration.'],
      }),
      'Of this node.',
    ],
  }),
).meta({id: 'Status'});

/** As `ha status --json` prints it. */
export const printedStatus = status.extend(
  keys({
    stale: [
      keys({ageMs: [ms, 'Its age.'], why: [text, 'Why there is no answer.']}).nullable(),
      'Null, unless the daemon did not answer and this is its last status. Over HTTP always null.',
    ],
    processes: [processes.nullable().exactOptional(), 'Only of `ha status SVC`.'],
  }).shape,
);
