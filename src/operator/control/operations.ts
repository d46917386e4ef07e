/** What a daemon can be asked. The type and the parser of each request come from its row. */

import {diskCharsMax, hostCharsMax} from '../../base/common/copy-fate.ts';
import {drillFaults, drillMsMax} from '../../base/common/drill.ts';
import {roundsMax, type FolderStep} from '../../base/common/folder-step.ts';
import {handoverSteps} from '../../base/common/handover.ts';
import {hintCharsMax, hintSources, hintWordsMax} from '../../base/common/hint.ts';
import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {nodesMax, servicesMax} from '../../base/common/limits.ts';
import type {JobRun} from '../../base/common/schedule/types.ts';
import {selectorCharsMax} from '../../base/common/selection.ts';
import {syncVerbs} from '../../base/common/sync-verbs.ts';
import {trialSteps} from '../../base/common/trial.ts';
import {applyOperations} from './apply-types.ts';
import {
  cases,
  choice,
  count,
  flag,
  object,
  only,
  optional,
  orNull,
} from '../../base/common/fields.ts';
import {node, service, text, texts, type Field} from '../../base/common/fields.ts';
import {checkedServicesMax} from './parse-checks.ts';
import {command} from './parse-command.ts';
import {patchOperations} from './parse-patch.ts';
import {grant, revocation} from './parse-tokens.ts';
import {aboutCharsMax, noteCharsMax, runDetailCharsMax} from './text-limits.ts';
import {
  agentLineCharsMax,
  agentLinesMax,
  agentMoments,
  agentOperations,
} from '../../base/common/agent-news.ts';

/** The longest name that ZFS allows. */
const snapshotCharsMax = 255;
const sumCharsMax = 64;
const pathCharsMax = 4_096;

const rid = text(64) as Field<ResourceId>;
const services = (max: number) => texts(max, 64) as Field<readonly ServiceName[]>;
const sum = text(sumCharsMax);
/** If false, the answer comes at once: exit code 75 ("still running"), or the refusal. */
const wait = optional(flag);
/** The name of the resource in drbd.conf. */
const disk = text(diskCharsMax);

const run: Field<JobRun> = object({
  begunMs: count(),
  endedMs: orNull(count()),
  ok: orNull(flag),
  detail: text(runDetailCharsMax),
});

const dst = only(text(pathCharsMax), 'an absolute path', (path) => path.startsWith('/'));
const folderStep: Field<FolderStep> = object({
  kind: cases({
    look: {dst, names: texts(1_024, pathCharsMax)},
    room: {dst},
    open: {dst, round: sum, keeps: optional(flag)},
    close: {dst, round: sum, rounds: texts(roundsMax, sumCharsMax), whole: count()},
    refused: {text: text(pathCharsMax)},
    last: {epoch: count()},
    ran: {},
  }),
});

export const operations = {
  'view': {
    /**
     * Limits the status to what the client needs:
     * - a service name: that service, with all details;
     * - null: all services, without details;
     * - absent: everything.
     */
    about: optional(orNull(text(aboutCharsMax))),
    /** With the name of a service: the answer also has the alarms of the other services. */
    allAlarms: optional(flag),
    /** True if the daemon first fetches the other nodes' readiness checks of that service. */
    withChecks: optional(flag),
  },
  /** Reports what a command would do, without doing it. */
  'plan': {
    command,
    /**
     * The dry run of a move asks its target how it would start these services, in this order.
     * `command` is then a `start` of the last one.
     */
    handed: optional(services(servicesMax)),
  },
  /** Runs a command. With `wait` the answer ends when the command has finished. */
  'command': {command, wait: flag},
  /** Returns journal records after `sinceSeq`, the oldest first; with `follow` also new ones. */
  'events': {
    service: orNull(service),
    sinceSeq: count(),
    limit: count(0, limits.running.events.most),
    follow: flag,
  },
  /** Runs a task on the node where its service runs. The answer ends with the result. */
  'run-task': {service, rid, wait, dryRun: optional(flag)},
  /** Tells the other nodes that a task has run. Only between daemons. */
  'task-ran': {service, rid, run},
  /** Runs an action on `sync#` resources. `sync#i0` stands for the service's own files. */
  'sync': {
    service,
    verb: choice(syncVerbs),
    /** In the syntax of `--rid`. Null selects every resource that supports the verb. */
    rid: orNull(text(selectorCharsMax)),
    /**
     * Sends a service's files even if it runs on another node, or if the receiver's are newer.
     * `revert`, `restore` and, for ZFS, `resync` delete data, so they always require it.
     */
    force: flag,
    dryRun: flag,
    wait,
  },
  /** Runs `ha dr test` on the node that receives the request (`TrialOrder`). */
  'trial': {
    service,
    step: choice(trialSteps),
    at: orNull(text(snapshotCharsMax)),
    dryRun: flag,
    wait,
  },
  /** Runs the `postsync` command after `ha sync` has changed the files. Only between daemons. */
  'postsync': {service},
  /** Asks whether this node can receive a transfer now. Only between daemons. */
  'copy-ready': {service, rid},
  /** A step of a copy with rsync. Only between daemons. */
  'copy-folder': {service, rid, step: folderStep},
  /**
   * Tells the receiver that a transfer is complete. Data that is not current has an age, and no
   * timestamp, because the nodes' clocks may differ.
   */
  'copy-done': {service, rid, ageMs: optional(count())},
  /** Returns the ages of the replicas over the last days (`LagTrace`), of one service or of all. */
  'copy-lags': {service: orNull(service)},
  /** Returns a node's alarms, host id and last writers (`peers/news.ts`). Only between daemons. */
  'node-news': {seen: sum},
  /**
   * Returns the checksums of the configuration. `seen` is the asker's own checksum. If it is new,
   * the other node schedules a new comparison.
   */
  'config-sums': {seen: sum},
  /**
   * Returns the keys and values in the files of a service, or with null of the cluster. Secrets are
   * masked in a way that still allows comparing them.
   */
  'config-entries': {service: orNull(service)},
  /**
   * Returns the lines of a service's log after the line `after`, and waits up to `waitMs` for the
   * first. With null it returns only the number of the last line. Only between daemons.
   */
  'log-part': {service, after: orNull(count()), waitMs: count(0, 10_000)},
  /** Returns the readiness checks of the node that answers, by service. Only between daemons. */
  'ready-checks': {services: services(checkedServicesMax)},
  /** Returns a node's public keys (`SshKeys`), so that the asker can let it log in. */
  'ssh-keys': {},
  /**
   * DRBD has lost its connection, and asks whether it may go on writing without the other replica.
   * `peers` are the hosts with that replica, as DRBD names them. It may name none.
   */
  'fence-copy': {disk, peers: texts(nodesMax, hostCharsMax)},
  /** Tells a node to mark its replica as outdated: the sender goes on writing without it. */
  'outdate-copy': {disk},
  /** Reports an event of the operating system. The affected resources are probed at once. */
  'hint': {hint: object({source: choice(hintSources), words: texts(hintWordsMax, hintCharsMax)})},
  /** Injects a temporary fault on the node that receives the request (`DrillCommand`). */
  'drill': {fault: choice(drillFaults), medium: orNull(text(64)), forMs: count(0, drillMsMax)},
  /** Says that a drill runs for at most `forMs`, or has ended (0). Its faults cause no damping. */
  'drill-notice': {forMs: count(0, drillMsMax)},
  /**
   * Returns the notes that say which alerts a node has sent (`alerts/notes.ts`). `notes` replaces
   * them first: the alerts keep them in their daemon, where other nodes can read them.
   */
  'alert-notes': {notes: optional(texts(limits.running.alertNotes.most, noteCharsMax))},
  /**
   * Stores `grant` and `revoke`, if they are present, and returns the node's `TokenReport`. A
   * daemon sends the digest of its own lists as `seen`. If that is new, the other node asks back.
   */
  'revoked-tokens': {seen: optional(sum), grant: optional(grant), revoke: optional(revocation)},
  ...applyOperations,
  ...patchOperations,
  'reload': {},
  /** Returns the processes of a service on the node that answers (`ServiceProcesses`). */
  'processes': {service},
  /** Returns the UUIDs of a service's storage (`StorageIds`). Only between daemons. */
  'storage-ids': {service},
  /** Returns what the files of a resource say about its data. Only between daemons. */
  'stored-data': {service, rid},
  /** Leaves the data of a stopped service to the system's own start (`HandedBack[]`). */
  'hand-back': {service, dryRun: flag},
  /** Runs one step of the handover of a database from Patroni (`HandoverState[]`). */
  'hand-over': {service, step: choice(handoverSteps)},
  /** Exchanges the values of a promotable agent, and notifies it. Only between daemons. */
  'agent-news': {
    service,
    rid,
    lines: texts(agentLinesMax, agentLineCharsMax),
    notice: optional(
      object({moment: choice(agentMoments), operation: choice(agentOperations), node}),
    ),
  },
  /** Returns the clients' connections and then their changes, as events. Only between daemons. */
  'connections': {},
  /** Returns the hardware addresses of the node that answers. Only between daemons. */
  'hardware': {},
  /** Answers a line `still-asked`: the request with this id is wanted. Only between daemons. */
  'still-asked': {request: count()},
  /** Tells the daemon to stop answering the request with this id. */
  'forget': {request: count()},
  'hello': {},
};
