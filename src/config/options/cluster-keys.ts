/**
 * The keys of `[cluster]`. A row is all that a new key needs. It becomes a field of `ClusterConfig`
 * and of `ha config print`, with a value for each node if it is `scoped`. With `agree` it is in the
 * digest. The simulator uses its default.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {key} from '../read/key.ts';
import type {KeyTable, ValueOrDefault} from '../read/key-spec.ts';
import {fieldsOf, type Field} from '../read/settings.ts';

/** What is checked. `interface`: the carrier. `ping`: the ping targets. `yes`: both. */
export const trackModes = ['yes', 'interface', 'ping', 'no'] as const;

export const clusterKeys = {
  name: key.name('The name of the cluster. Nodes that use a different cluster name are ignored.', {
    default: 'ha',
    agree: true,
    feeds: 'name',
  }),
  nodes: key.names(
    'The names of the nodes, as `uname -n` prints them. Their order is used to break ties.',
    {otherwise: 'the `nodes` file', agree: true, feeds: 'nodes'},
  ),
  takeover: key.choice(
    'With `proven`, a node takes a service over automatically once it has the proof that the ' +
      "service's class requires. With `manual`, it does so only after `ha confirm-dead NODE`.",
    {choices: ['proven', 'manual'], default: 'proven', agree: true},
  ),
  stop_failed: key.choice(
    'What happens when a running node cannot stop a service of class `exclusive` or `data`. ' +
      'With `fence`, another node fences it, which also ends everything else that runs there; ' +
      'if it has no fence device, the stop is retried. With `latch`, the service is not ' +
      'started anywhere until a health check finds it stopped, or until you run `ha clear SVC ' +
      '--confirm-stopped`.',
    {choices: ['fence', 'latch'], default: 'fence', agree: true},
  ),
  guard_reset: key.boolean(
    'Whether the [guard](safety.md#the-guard) may reset the node if a service is still ' +
      'running after its lease has expired. With `no`, an expired lease does not permit the ' +
      'takeover of a service that the guard cannot terminate.',
    {default: true, scoped: true, feeds: 'neverReset'},
  ),
  no_quorum: key.choice(
    'What a node does when it [loses quorum](reference/rules.md#quorum), in a ' +
      'cluster of three or more nodes. `stop` and `self-fence` cannot be combined with a disk ' +
      'heartbeat or a witness.',
    {
      choices: ['ignore', 'freeze', 'stop', 'self-fence'],
      otherwise: '`stop` if a service has no other way to fail over, and otherwise `ignore`',
      agree: true,
      feeds: 'quorum',
    },
  ),
  profile: key.choice(
    'An older way to shorten the timing. `fast` changes four defaults: `dead` to 1s, `beat` to ' +
      "200ms, the `io` of disks to 250ms, and the witness's `ttl` to 5s. Do not use such times " +
      'on machines that may stall, or with slow storage.',
    {choices: ['default', 'fast'], default: 'default', agree: true, feeds: 'timing'},
  ),
  beat: key.duration(
    'The interval between two heartbeats (h). If any link has a dead time below 5s, the ' +
      'default is a fifth of the shortest dead time.',
    {
      range: ['50ms', '1m'],
      otherwise: '1s',
      agree: true,
      feeds: 'timing',
    },
  ),
  dead: key.duration(
    'The dead time, that is, the time without a heartbeat after which a link counts as down. ' +
      'It must be at least 3 x beat + 2 x delay + stall (I1, I13). A shorter value detects ' +
      'failures sooner, but may mistake a busy node for an unreachable one.',
    {
      range: ['200ms', '1h'],
      otherwise: '5s',
      agree: true,
      feeds: 'timing',
    },
  ),
  lease: key.choice(
    'Which kind of lease the nodes use. A lease is the time for which a node may keep ' +
      'running its services after it has lost contact, so a takeover must wait for it to ' +
      'expire. With `short`, the lease [expires within the dead ' +
      'time](reference/rules.md#the-short-lease), so a takeover after a crash waits no ' +
      'longer than `dead`. In return, a machine that is paused for longer than that loses ' +
      "its services. With `long`, a takeover waits for the time `lease` in the disk's " +
      "`[hb#N]` section, for `ttl` in the witness's `[arbitrator#1]` section, or for three " +
      'dead times if it relies on quorum.',
    {choices: ['long', 'short'], default: 'short'},
  ),
  stall: key.duration(
    'The longest tolerated stall of the daemon (S). If the daemon has not run for longer ' +
      'than this, it checks everything again before it acts.',
    {range: ['20ms', '1m'], otherwise: 'one beat', agree: true, feeds: 'timing'},
  ),
  delay: key.duration('The longest network delay that the timing rules assume (d).', {
    range: ['1ms', '10s'],
    default: '50ms',
    agree: true,
    feeds: 'timing',
  }),
  grace: key.duration(
    'How long a node refrains from starting services after a stall (G). Set this key only to ' +
      'lengthen the wait (I7).',
    {range: ['50ms', '1h'], otherwise: '2 x beat + delay + stall', agree: true, feeds: 'timing'},
  ),
  damping: key.duration(
    'Limits repeated takeovers and fencing. If a node has taken a service over, and ' +
      'another node has run the service since, the first node waits this long before it ' +
      "takes the service over again. It does not wait if the other node's lease has expired, " +
      'or if that node is known to be powered off. `ha clear` ends the wait, and retries of a ' +
      'failed start skip it. In addition, a node is fenced automatically at most once in this ' +
      'time, unless its `[fence#NODE]` section has `action = reboot`. The command `ha fence` ' +
      'is never limited. 0 disables damping.',
    {range: [0, '1d'], default: '5m', agree: true, feeds: 'timing'},
  ),
  startup_fencing: key.duration(
    'How long a node may take to boot. In a cluster of three or more nodes, a node that has ' +
      'not returned this long after a power outage is fenced by the nodes that have quorum; 0 ' +
      'disables this fencing. If a node has not returned this long after fencing with `action ' +
      '= reboot`, an alarm is raised. Set it higher than the boot time of your slowest machine.',
    {range: [0, '1d'], default: '15m', feeds: 'timing'},
  ),
  hold_down: key.duration(
    'The longest time for which a flapping link is held down. A link that recovers counts as ' +
      'up after three stable beats, and each further loss doubles that time, up to this limit.',
    {range: [0, '1h'], default: '1m', feeds: 'timing'},
  ),
  track: key.choice(
    'How a node detects that [clients cannot reach](reference/rules.md#clients) a service. ' +
      "`yes` uses both the interface's carrier and the ping targets, and `interface` uses only " +
      'the carrier. `ping` uses only the ping targets, and also works for a service whose ' +
      'interface is not known. This corresponds to `track_interface` in keepalived, and to ' +
      '`ethmonitor` and `ping` in Pacemaker.',
    {choices: trackModes, default: 'yes', feeds: 'services'},
  ),
  track_delay: key.duration(
    'How long clients must be cut off before the service moves, like `dampen` in Pacemaker. ' +
      'It must be at least `dead`.',
    {range: ['1s', '1h'], otherwise: '2 x `dead`', feeds: 'services'},
  ),
  announce_interval: key.duration(
    'The interval between the periodic [announcements](#announcements) of a service address, ' +
      'like `garp_master_refresh` in keepalived. It must be at least 1s, or 0 to disable them.',
    {range: [0, '1d'], default: '1m', feeds: 'announceIntervalMs'},
  ),
  peer_port: key.integer(
    'The TCP port on which the nodes send commands to each other. 0 disables the port.',
    {range: [0, 65_535], default: 7717, scoped: true},
  ),
  log_format: key.choice('The format of [the log](reference/unit-file.md#the-log).', {
    choices: ['json', 'text'],
    default: 'text',
  }),
  freeze_secondary_on_start: key.boolean(
    'With `yes`, a starting daemon freezes each service that does not list its node first in ' +
      '`nodes`, as OpenHA does.',
    {default: false},
  ),
} as const;

type Keys = typeof clusterKeys;

/** A field for each key that `feeds` no other. */
export type ClusterSettings = {
  readonly [Name in keyof Keys as Field<Name, Keys[Name]>]: Keys[Name] extends {scoped: true}
    ? ReadonlyMap<NodeName, ValueOrDefault<Keys[Name]>>
    : ValueOrDefault<Keys[Name]>;
};

/** `written` returns what cluster.conf says, or null. Without it, each key has its default. */
export function clusterSettings(
  nodes: readonly NodeName[],
  written?: (key: keyof Keys, node?: NodeName) => unknown,
): ClusterSettings {
  const fields = fieldsOf(clusterKeys).map(({name, spec, field}) => {
    const on = (node?: NodeName) => written?.(name as keyof Keys, node) ?? spec.default ?? null;
    return [field, spec.scoped ? new Map(nodes.map((node) => [node, on(node)])) : on()];
  });
  return Object.fromEntries(fields) as ClusterSettings;
}

/** The first release had these in its digest, even with their default. */
const alwaysAgreed: readonly string[] = ['takeover', 'stop_failed'] satisfies (keyof Keys)[];

/**
 * The lines of the digest for the keys with `agree`. A default has no line, so that a release that
 * lacks the key computes the same digest from the same file.
 */
export function agreedLines(settings: object, keys: KeyTable = clusterKeys): readonly string[] {
  return fieldsOf(keys).flatMap(({name, spec, field}) => {
    if (spec.agree !== true) return [];
    const value = (settings as Readonly<Record<string, unknown>>)[field];
    const usual = JSON.stringify(spec.default ?? null);
    const each: readonly (readonly [string, unknown])[] =
      value instanceof Map
        ? [...value].map(([node, one]) => [`${name}@${node}`, one])
        : [[name, value]];
    return each
      .filter(([, one]) => alwaysAgreed.includes(name) || JSON.stringify(one) !== usual)
      .map(([word, one]) => `${word} ${String(one)}`)
      .sort();
  });
}
