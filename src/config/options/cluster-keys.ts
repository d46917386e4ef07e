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
  name: key.name('Name of the cluster. Nodes with another name are ignored.', {
    default: 'ha',
    agree: true,
    feeds: 'name',
  }),
  nodes: key.names(
    'The nodes, as `uname -n` prints them. Their order decides if nothing else does.',
    {otherwise: 'the `nodes` file', agree: true, feeds: 'nodes'},
  ),
  takeover: key.choice(
    '`proven`: automatic takeover with the proof that the class needs. `manual`: only after ' +
      '`ha confirm-dead NODE`.',
    {choices: ['proven', 'manual'], default: 'proven', agree: true},
  ),
  stop_failed: key.choice(
    'What happens to a living node that can not stop a service of class `exclusive` or `data`. ' +
      '`fence`: another node fences it, with everything that runs there. Without a fence device ' +
      'the stop is repeated. `latch`: the service stays down until a check finds it stopped, ' +
      'or until `ha clear SVC --confirm-stopped`.',
    {choices: ['fence', 'latch'], default: 'fence', agree: true},
  ),
  guard_reset: key.boolean(
    'Whether the [guard](safety.md#the-guard) may reset the node if a service has not ended ' +
      'with its lease. With `no`, an expired lease proves nothing for a service that the guard ' +
      'can not end.',
    {default: true, scoped: true, feeds: 'neverReset'},
  ),
  no_quorum: key.choice(
    'For three nodes or more: what a node does [without a ' +
      'majority](reference/rules.md#three-nodes-and-more). `stop` and `self-fence` are refused ' +
      'together with a disk heartbeat or a witness.',
    {
      choices: ['ignore', 'freeze', 'stop', 'self-fence'],
      default: 'ignore',
      agree: true,
      feeds: 'quorum',
    },
  ),
  profile: key.choice(
    '`fast` shortens `beat`, `dead` and the `io` of disks. Do not use it on machines that ' +
      'stall, or with slow storage.',
    {choices: ['default', 'fast'], default: 'default', agree: true, feeds: 'timing'},
  ),
  beat: key.duration(
    'Interval between two heartbeats (h). If a link has a dead time below 5s, the default is a ' +
      'fifth of the shortest dead time.',
    {range: ['50ms', '1m'], otherwise: '1s, fast 200ms', agree: true, feeds: 'timing'},
  ),
  dead: key.duration(
    'Silence after which a link is down. At least 3 beats + 2 delays + stall (I1, I13). ' +
      'Shorter values detect a failure earlier, but may treat a busy node as silent.',
    {range: ['200ms', '1h'], otherwise: '5s, fast 1s', agree: true, feeds: 'timing'},
  ),
  lease: key.choice(
    '`short`: the lease [ends within the dead time](reference/rules.md#the-short-lease), so a ' +
      'crash costs no more than `dead`. A machine that is paused for longer loses its services. ' +
      '`long`: a takeover waits for the `lease` of the disk, the `ttl` or three dead times.',
    {choices: ['long', 'short'], otherwise: '`long`; `ha init` writes `short`'},
  ),
  stall: key.duration(
    'If the daemon did not run for longer than this, it checks everything before it acts (S).',
    {range: ['20ms', '1m'], otherwise: 'one beat', agree: true, feeds: 'timing'},
  ),
  delay: key.duration('Longest delay of the network that the rules assume (d).', {
    range: ['1ms', '10s'],
    default: '50ms',
    agree: true,
    feeds: 'timing',
  }),
  grace: key.duration(
    'How long a node starts nothing after a stall (G). Write it only to wait longer (I7).',
    {range: ['50ms', '1h'], otherwise: '2 x beat + delay + stall', agree: true, feeds: 'timing'},
  ),
  damping: key.duration(
    'A node that has taken a service over waits this long before it takes it over again, if ' +
      'another node ran it in between. After an expired lease it waits only if this key is ' +
      'written. `ha clear` ends the wait, and retries of a failed start ' +
      'skip it. A node is also fenced automatically only once in this time, with ' +
      '`action = reboot` only if this key is written; `ha fence` does not wait. 0: no wait.',
    {range: [0, '1d'], default: '5m', agree: true, feeds: 'timing'},
  ),
  startup_fencing: key.duration(
    'How long a node may take to boot. After a power cut a majority of three nodes or more then ' +
      'fences it; 0: never. After `action = reboot` an alarm follows. Set it longer than the ' +
      'slowest machine needs.',
    {range: [0, '1d'], default: '15m', feeds: 'timing'},
  ),
  hold_down: key.duration(
    'A link that flaps counts again after three stable beats. Each loss doubles this time, up ' +
      'to `hold_down`.',
    {range: [0, '1h'], default: '1m', feeds: 'timing'},
  ),
  track: key.choice(
    'How to notice that [clients do not reach](reference/rules.md#clients) a service. `yes`: ' +
      'carrier and ping targets. `interface`: carrier only. `ping`: ping targets only, also for ' +
      'a service without a known interface. Like `track_interface` of keepalived, and ' +
      '`ethmonitor` and `ping` of Pacemaker.',
    {choices: trackModes, default: 'yes', feeds: 'services'},
  ),
  track_delay: key.duration(
    'How long clients must be cut off before the service moves. At least `dead`. Like `dampen` ' +
      'of Pacemaker.',
    {range: ['1s', '1h'], otherwise: '2 x `dead`', feeds: 'services'},
  ),
  announce_interval: key.duration(
    'Time between two regular [announcements](#announcements) of an address, at least 1s. 0: ' +
      'none. Like `garp_master_refresh` of keepalived.',
    {range: [0, '1d'], default: '1m', feeds: 'announceIntervalMs'},
  ),
  peer_port: key.integer('TCP port for orders between the nodes. 0: none.', {
    range: [0, 65_535],
    default: 7717,
    scoped: true,
  }),
  log_format: key.choice('The form of [the log](reference/unit-file.md#the-log).', {
    choices: ['json', 'text'],
    otherwise: '`json`, on a terminal `text`; `ha init` writes `text`',
  }),
  freeze_secondary_on_start: key.boolean(
    'A node that is not first in `nodes` of a service freezes it when its daemon starts. As in ' +
      'OpenHA.',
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
