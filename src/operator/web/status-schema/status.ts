/**
 * The keys of the status, each with its meaning. docs/reference/json.md and `conf/openapi.json` are
 * made from them, and the daemon does not load them. A key that `statusJson` has and a schema lacks
 * is a compile error.
 */

import {z} from 'zod';
import {proofClasses} from '../../../base/common/proof.ts';
import type {AlarmView, TakeoverView} from '../../../state/view.ts';
import type {DirectiveView} from '../../../state/view-services.ts';
import {levels} from '../../status/headline.ts';
import type {StatusJson} from '../../status/json.ts';
import {count, flag, instant, keys, ms, of, text, texts, withKeysOf} from '../schema-of.ts';
import {freeze, ordered} from './instance.ts';
import {witness, guard, link, node, ping, watchdog} from './nodes.ts';
import {copy, processes, service} from './service.ts';

const directive = of<DirectiveView>()(
  keys({
    kind: [
      z.enum(['freeze', 'stop', 'drain', 'keep', 'confirm-dead']),
      'The kind of directive, named after the command that issued it. `keep` stands for `ha ' +
        'daemon stop --keep`, which leaves the services running.',
    ],
    service: [
      text.nullable(),
      'The service to which the directive applies, or null for all services.',
    ],
    node: [text.nullable(), 'The node to which the directive applies, or null for all nodes.'],
    except: [texts, 'The nodes to which the directive does not apply.'],
    version: [
      count,
      'If two directives have the same subject, the one with the higher version applies.',
    ],
    ...ordered,
  }),
).meta({id: 'StandingOrder'});

const takeover = of<TakeoverView>()(
  keys({
    possible: [flag, 'True if the services would be taken over if their node failed now.'],
    source: [
      text,
      'The mechanism that would permit the takeover, such as `disk lease`, or `none`.',
    ],
    proof: [
      z.enum(proofClasses),
      'The strength of the evidence that this mechanism provides, from `P0` (the node is ' +
        'unreachable) through `P2` (its lease has expired) to `P4` (it is powered off).',
    ],
    worstMs: [
      ms.nullable(),
      'The longest time from the failure until the services begin to start elsewhere, or ' +
        'null if the takeover is not automatic.',
    ],
    usualMs: [
      ms.exactOptional(),
      'The typical takeover time when the node hangs but stays powered on.',
    ],
    except: [
      texts.exactOptional(),
      'The services that would stay down, including those for which no node is ready. A ' +
        'readiness of `unknown` does not put a service on this list.',
    ],
    damping: [
      keys({
        delays: [z.enum(['fencing', 'takeover']), 'The action that would be delayed.'],
        of: [text, 'The node whose fencing, or the service whose takeover, would be delayed.'],
        leftMs: [ms, 'The remaining delay, which is included in `worstMs`.'],
      }).exactOptional(),
      'Present only if `damping`, the minimum time between repeated takeovers or fencings, ' +
        'would delay the node that takes over.',
    ],
  }),
).meta({id: 'Takeover'});

const alarm = of<AlarmView>()(
  keys({
    code: [text, 'The alarm code, such as `STOP_FAILED`.'],
    severity: [z.enum(['warning', 'critical']), 'The severity of the alarm.'],
    text: [text, 'A description of what is wrong.'],
    remedies: [texts, 'Commands that may resolve the alarm.'],
    service: [text.exactOptional(), 'The affected service, if the alarm names one.'],
    node: [text.exactOptional(), 'The affected node, if the alarm names one.'],
    part: [text.exactOptional(), 'The affected device or replica, if the alarm names one.'],
    ageMs: [ms, 'The time since the alarm was raised.'],
  }),
).meta({id: 'Alarm'});

const trouble = withKeysOf<StatusJson['problems'][number]>()(
  keys({
    id: [
      text,
      'The ID of the problem, such as `DOWN web`. It is the same on all nodes, and does ' +
        'not depend on the reason. Entries that are parts of one problem share an ID.',
    ],
    ids: [texts, 'The IDs of all problems that this entry represents.'],
    kind: [text, 'The first word of `id`.'],
    service: [text.nullable(), 'The affected service.'],
    node: [text.nullable(), 'The affected node.'],
    severity: [z.enum(['critical', 'warning', 'note']), 'The severity of the problem.'],
    subject: [text.nullable(), 'The subject that `ha status` prints before the title.'],
    title: [text, 'A short statement of what is wrong.'],
    ageMs: [ms.nullable(), 'The time since the problem began.'],
    sentences: [texts, 'The sentences that explain the problem.'],
    commands: [
      z.array(
        keys({
          command: [text, 'The complete command line.'],
          onlyIf: [text.nullable(), 'A condition that you must verify before you run the command.'],
        }),
      ),
      'The commands that may resolve the problem.',
    ],
  }),
).meta({id: 'Trouble'});

/** As the HTTP port sends it. */
export const status = withKeysOf<StatusJson>()(
  keys({
    cluster: [text, 'The name of the cluster.'],
    node: [text, 'The node that produced this status. The other descriptions call it "this node".'],
    grade: [
      z.enum(['A', 'B', 'C', 'D']),
      'The safety grade of the configuration, as shown by `ha check --all`.',
    ],
    at: [instant, 'The time at which this status was produced.'],
    level: [
      z.enum(levels),
      'The overall state, which is the keyword in the first line of `ha status`. ' +
        '`DUAL_ACTIVE` means split brain, `JEOPARDY` that only one heartbeat link to a node ' +
        'still works, and `UNPROTECTED` that a service would stay down if its node failed.',
    ],
    summary: [text, 'The text that follows the keyword in that line.'],
    stale: [z.null(), 'Always null, because only the `ha` command shows a stale status.'],
    takeover: [takeover, 'What would happen if a node failed now.'],
    watchdog: [watchdog.nullable(), "This node's watchdog."],
    guard: [guard.nullable(), "This node's guard, or null if no service needs one."],
    ping: [ping.nullable(), "This node's ping targets, or null if it has none."],
    arbiter: [
      witness.nullable(),
      'The witness or etcd cluster as this node sees it, or null if there is none.',
    ],
    joining: [flag, 'True if the daemon has just started.'],
    frozen: [
      freeze.nullable(),
      'Who froze the cluster, when and why. Null if the cluster is not frozen.',
    ],
    orders: [z.array(directive), 'The active cluster-wide directives, such as freezes and drains.'],
    nodes: [z.record(text, node), 'The nodes, keyed by name.'],
    links: [z.array(link), 'The heartbeat links.'],
    services: [z.record(text, service), 'The services, keyed by name.'],
    alarms: [z.array(alarm), 'The active alarms.'],
    problems: [z.array(trouble), 'The problems that `ha status` lists at the end of its output.'],
    copies: [
      z.array(copy),
      'The scheduled replication jobs of all services, such as rsync or ZFS transfers.',
    ],
    drops: [z.record(text, count), 'The number of rejected heartbeat frames, keyed by reason.'],
    stalls: [
      keys({
        count: [count, 'The number of stalls.'],
        lastAgeMs: [ms.nullable(), 'The time since the last stall.'],
        worstMs: [ms, 'The duration of the longest stall.'],
      }),
      "The stalls of this node's daemon.",
    ],
    daemon: [
      keys({
        reachable: [flag, 'True if the daemon responded.'],
        version: [text, "The daemon's release."],
        pid: [count, "The daemon's process ID."],
        startedAt: [instant, 'When the daemon started.'],
        loopLag: [
          keys({p99Ms: [ms, 'The 99th percentile.'], maxMs: [ms, 'The maximum.']}),
          "The lag of the daemon's event loop.",
        ],
        configDigest: [text, 'A checksum of the active configuration.'],
        configDirectory: [text, 'The directory from which the daemon reads its configuration.'],
      }),
      "This node's daemon.",
    ],
  }),
).meta({id: 'Status'});

/** As `ha status --json` prints it. */
export const printedStatus = status.extend(
  keys({
    stale: [
      keys({
        ageMs: [ms, 'The age of the saved status.'],
        why: [text, 'Why the daemon did not respond.'],
      }).nullable(),
      'Null, unless the daemon did not respond and this is its last saved status. It is ' +
        'always null over HTTP.',
    ],
    processes: [
      processes.nullable().exactOptional(),
      "The service's processes. Present only in the output of `ha status SVC`.",
    ],
  }).shape,
);
