/** The commands that the status suggests for each reason, ready to type. */

import type {ReasonCode} from '../../base/common/reasons.ts';

export interface RemedyContext {
  readonly service: string;
  /** The node on which the condition exists. */
  readonly node: string;
  /** The other node that the condition is about, or null. */
  readonly peer: string | null;
}

type Remedy = (context: RemedyContext) => readonly string[];

const confirmDead: Remedy = ({peer, service}) => [
  `ha explain ${service}`,
  ...(peer === null ? [] : [`ha confirm-dead ${peer} --i-have-checked`]),
];
const linksAndLog: Remedy = () => ['ha hb', 'ha events'];
const checkConfig: Remedy = () => ['ha check'];
const clear: Remedy = ({service}) => [`ha history ${service}`, `ha clear ${service}`];
/**
 * The suggested commands after a failed stop. First, retry the stop. If that fails too, the
 * operator must verify that no part of the service still runs, and confirm it with
 * `--confirm-stopped`.
 */
const stopAgain: Remedy = ({service, node}) => [
  `ha history ${service}`,
  `ha stop ${service} --node ${node}`,
  `ha clear ${service} --confirm-stopped`,
];

/**
 * The suggested commands for each reason code. Conditions that resolve themselves have no entry.
 */
const remedies: Partial<Readonly<Record<ReasonCode, Remedy>>> = {
  'peer-not-proven-dead': confirmDead,
  'ping-unanswered': () => ['ha hb'],
  'proof-too-weak': confirmDead,
  'lease-unguarded': confirmDead,
  'disk-unreadable': (context) => ['ha hb', ...confirmDead(context)],
  'peer-unheard': confirmDead,
  'fence-failed': ({peer}) => [
    'ha check',
    ...(peer === null
      ? []
      : [`ha fence ${peer} --yes`, `ha confirm-dead ${peer} --i-have-checked`]),
  ],
  'fenced-recently': ({peer}) => (peer === null ? [] : [`ha fence ${peer} --yes`]),
  'fence-lied': checkConfig,
  'fence-unsure': checkConfig,
  'reservation-lost': ({service}) => [`ha history ${service}`],
  'copy-behind': ({service}) => [`ha start ${service} --force`],
  'copy-unheard': ({service}) => [`ha start ${service} --force`],
  'disk-wait': ({service}) => [`ha explain ${service}`],
  'peer-stop-failed': ({service}) => [
    `ha explain ${service}`,
    `ha clear ${service} --confirm-stopped`,
  ],
  'peer-frozen': ({service}) => [`ha unfreeze ${service}`],
  'auth-failing': linksAndLog,
  'one-way': linksAndLog,
  'isolated': linksAndLog,
  'frozen': ({service}) => [`ha unfreeze ${service}`],
  'frozen-by-operator': ({service}) => [`ha unfreeze ${service}`],
  'node-frozen': ({node}) => [`ha unfreeze --node ${node}`],
  'cluster-frozen': () => ['ha unfreeze --all'],
  'node-drained': ({node}) => [`ha undrain ${node}`],
  'config-skew': checkConfig,
  'config-partial': () => ['ha daemon reload'],
  'parent-down': () => ['ha status'],
  'affinity': () => ['ha status'],
  'claimed-twice': checkConfig,
  'plan-impossible': checkConfig,
  'watchdog-required': ({service}) => ['ha check', `ha clear ${service}`],
  'watchdog-failed': checkConfig,
  'standby-failed': ({service}) => [`ha status ${service}`],
  'rest-failed': ({service}) => [`ha status ${service}`],
  'part-stopped': ({service}) => [`ha start ${service}`],
  'part-failed': ({service}) => [`ha status ${service}`],
  'clients-cut-off': ({service}) => ['ha hb', `ha explain ${service}`],
  'failback-off': ({service}) => [`ha switch ${service}`],
  'failback-given-up': ({service, node}) => [
    `ha history ${service}`,
    `ha clear ${service} --node ${node}`,
  ],
  'resource-broken': ({service}) => [`ha explain ${service}`],
  'resource-unknown': ({service}) => [`ha status ${service}`],
  'not-serving': ({service}) => [`ha status ${service}`],
  'resource-impaired': ({service}) => [`ha status ${service}`],
  'monitor-none': ({service}) => [`ha history ${service}`],
  'monitor-freezestop': ({service}) => [`ha history ${service}`, `ha unfreeze ${service}`],
  'monitor-reboot': ({service}) => [`ha history ${service}`],
  'no-quorum': (context) => ['ha status', ...confirmDead(context)],
  'arbiter-unreachable': (context) => ['ha check', ...confirmDead(context)],
  'arbiter-no-member': confirmDead,
  'no-right': ({service}) => ['ha hb', `ha explain ${service}`],
  'duplicate-node': () => ['ha hb'],
  'manual-takeover': ({service}) => [`ha takeover ${service} --yes`],
  'other-site': ({service, node, peer}) => [
    ...(peer === null ? [] : [`ha confirm-dead ${peer} --i-have-checked`]),
    `ha start ${service} --node ${node}`,
  ],
  'not-orchestrated': ({service}) => [`ha start ${service}`],
  'damping': ({service}) => [`ha history ${service}`, `ha takeover ${service} --yes`],
  'start-failed-clean': clear,
  'start-paused': clear,
  'undo-failed': stopAgain,
  'stop-failed': stopAgain,
  'left-running': stopAgain,
  'outcome-unknown': stopAgain,
  'journal-refused': () => ['df -h', 'ha events'],
  'dual-active': ({service, node}) => [
    `ha explain ${service}`,
    `ha freeze-stop ${service} --node ${node}`,
  ],
};

/** Returns the commands that resolve the condition, or an empty list if it resolves itself. */
export function remediesFor(reason: ReasonCode, context: RemedyContext): readonly string[] {
  return remedies[reason]?.(context) ?? [];
}
