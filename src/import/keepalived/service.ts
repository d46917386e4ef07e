/**
 * Converts a vrrp_instance, or a vrrp_sync_group with its instances, to one service with its
 * addresses.
 */

import {isIP} from 'node:net';
import {formatDuration} from '../../kernel/duration.ts';
import {inTurn, quotedWord} from '../commands.ts';
import type {Key, PlannedSection, PlannedService} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {healthOf, scriptOf} from './health.ts';
import {routesOf} from './routes.ts';
import {
  blockOn,
  isOn,
  keysFor,
  named,
  numberOf,
  valueOf,
  type KeepalivedSource,
  type NodeView,
} from './view.ts';

export interface Unit {
  readonly name: string;
  readonly group: Statement | null;
  readonly instances: readonly Statement[];
}

const defaultPriority = 100;

const classRemark =
  'class = address: as with VRRP, a node takes over the addresses without proof that the ' +
  'other node is off. If the network is split, both nodes might have the addresses. With ' +
  'class = exclusive, a takeover needs proof that the other node has stopped the service.';
const scriptedRemark =
  'class = exclusive was chosen because this service runs scripts when it moves. With this ' +
  'class, a node takes over only with proof that the other node has stopped the service. If ' +
  'the scripts only send notifications, set class = address.';
const orderRemark =
  'The order of "nodes" was guessed from the VRRP state and priority of this node. Check it.';
const preemptRemark =
  'A running service does not move back by itself when the preferred node returns. Use ha switch.';

export function serviceOf(source: KeepalivedSource, unit: Unit): PlannedService {
  const {views} = source;
  const blocks = [...unit.instances, ...(unit.group === null ? [] : [unit.group])];
  const health = healthOf(source, blocks);
  const notifies = notifiesOf(source, blocks);
  const addresses = unit.instances.flatMap((one) => addressesOf(source, one));
  nameWeights(source, blocks);
  const isPreempting = unit.instances.some(({body}) => !isOn(body, 'nopreempt'));
  const members = source.isForAll
    ? views.filter((view) => unit.instances.some((one) => blockOn(view, one) !== null))
    : views;
  const remarks = [
    notifies.length === 0 ? classRemark : scriptedRemark,
    ...(source.isForAll || members.length < 2 ? [] : [orderRemark]),
    ...(isPreempting ? [preemptRemark] : []),
  ];
  const keys: readonly Key[] = [
    ['nodes', inOrder(source, unit.instances[0]!, members).join(' ')],
    ['class', notifies.length === 0 ? 'address' : 'exclusive'],
    ...(isPreempting ? [['placement', 'nodes order'] as const] : []),
    ...(health.intervalMs === null
      ? []
      : [['monitor', formatDuration(health.intervalMs)] as const]),
    ...trackKeys(blocks, addresses),
    ...notifies,
  ];
  const numbered = addresses.map((section, at) => ({...section, name: `ip#${at + 1}`}));
  const routes = routesOf(source, unit.instances, health.sections.length + 1);
  const sections = [...numbered, ...health.sections, ...routes];
  return {name: unit.name, sections: [{name: 'DEFAULT', keys, remarks}, ...sections]};
}

/**
 * Returns the nodes in order of preference, by their VRRP priority. If keepalived.conf describes
 * only the local node, the priorities of the others are unknown. The local node then comes first if
 * it has `state MASTER` or a priority above the default, and otherwise last.
 */
function inOrder(
  {ownNode, isForAll}: KeepalivedSource,
  instance: Statement,
  views: readonly NodeView[],
): readonly string[] {
  if (isForAll) {
    const priority = (view: NodeView): number =>
      numberOf(blockOn(view, instance)?.body ?? null, 'priority') ?? defaultPriority;
    return views.toSorted((left, right) => priority(right) - priority(left)).map(({node}) => node);
  }
  const others = views.map(({node}) => node).filter((node) => node !== ownNode);
  const isFirst =
    valueOf(instance.body, 'state')?.toUpperCase() === 'MASTER' ||
    (numberOf(instance.body, 'priority') ?? defaultPriority) > defaultPriority;
  return isFirst ? [ownNode, ...others] : [...others, ownNode];
}

function addressesOf(source: KeepalivedSource, instance: Statement): readonly PlannedSection[] {
  const {notes, views} = source;
  const blocks = named(instance.body, 'virtual_ipaddress', 'virtual_ipaddress_excluded');
  return blocks
    .flatMap(({body}) => body ?? [])
    .flatMap((entry) => {
      const [written = '', ...words] = entry.words;
      const [address = '', length] = written.split('/');
      const version = isIP(address);
      if (version === 0) {
        notes.missing(entry, `${entry.words.join(' ')}: expected an address`);
        return [];
      }
      const after = (word: string): string | null => words[words.indexOf(word) + 1] ?? null;
      const device = words.includes('dev') ? after('dev') : null;
      const label = words.includes('label') ? after('label') : null;
      const deviceOn = (view: NodeView): string => {
        const own = device ?? interfaceOn(view, instance);
        return label?.startsWith(`${own}:`) === true ? label : own;
      };
      const isLabelKept = views.every((view) => deviceOn(view) === label);
      for (const option of lostOptions(words, isLabelKept)) {
        notes.missing(
          entry,
          `${option}: [ip#N] does not support this option; if you need it, add the address ` +
            'with an [app#N] script',
        );
      }
      const keys: readonly Key[] = [
        ['ipname', address],
        ...keysFor('ipdev', views, deviceOn),
        ['netmask', length ?? (version === 4 ? '32' : '128')],
      ];
      const isVirtual = isOn(instance.body, 'use_vmac') || words.includes('use_vmac');
      const remark =
        'ha does not support virtual MAC addresses: ' +
        'the IP address uses the MAC of the active node.';
      return [{name: 'ip', keys, ...(isVirtual ? {remarks: [remark]} : {})}];
    });
}

const withValue = 'dev label scope peer brd broadcast preferred_lft track_group'.split(' ');
/**
 * Address options that need no warning. Either the importer converts them, or they only ask for
 * what ha does by default.
 */
const plainOption = /^(?:dev .*|use_vmac|scope global|preferred_lft forever)$/;

/** Returns the address options that `[ip#N]` does not support, each with its value. */
function lostOptions(words: readonly string[], isLabelKept: boolean): readonly string[] {
  const options: string[] = [];
  for (let at = 0; at < words.length; at += 1) {
    const word = words[at]!;
    options.push(withValue.includes(word) ? `${word} ${words[(at += 1)] ?? ''}` : word);
  }
  return options.filter(
    (one) => !plainOption.test(one) && !(isLabelKept && one.startsWith('label ')),
  );
}

/**
 * Warns about tracked interfaces with a weight. If such an interface fails, keepalived only adjusts
 * the node's priority, but ha moves the service.
 */
function nameWeights({notes}: KeepalivedSource, blocks: readonly Statement[]): void {
  const lists = blocks.flatMap(({body}) => named(body, 'track_interface'));
  for (const entry of lists.flatMap(({body}) => body ?? [])) {
    const {words} = entry;
    if (!words.includes('weight') || Number(words[words.indexOf('weight') + 1]) === 0) continue;
    const way = 'ha ignores the weight, and moves the service if this interface is down';
    notes.missing(entry, `track_interface ${words.join(' ')}: ${way}`);
  }
}

/** Returns the interface that an instance uses on a node. */
export function interfaceOn(view: NodeView, instance: Statement): string {
  const block = blockOn(view, instance) ?? instance;
  const globals = named(view.statements, 'global_defs')[0]?.body ?? null;
  return valueOf(block.body, 'interface') ?? valueOf(globals, 'default_interface') ?? 'eth0';
}

/**
 * Returns the option that says which interfaces ha monitors for the service: `track_interface`, or
 * `track = no`. By default, ha monitors the interfaces of the service's addresses. If keepalived
 * tracked exactly those, no option is needed and the result is empty.
 */
function trackKeys(
  blocks: readonly Statement[],
  addresses: readonly PlannedSection[],
): readonly Key[] {
  const tracked = blocks
    .flatMap(({body}) => named(body, 'track_interface'))
    .flatMap(({body}) => (body ?? []).flatMap(({words}) => namesIn(words)));
  const used = addresses.flatMap(({keys}) =>
    keys.filter(([key]) => key === 'ipdev').map(([, value]) => value.split(':')[0]!),
  );
  const isUntracked = blocks.some(({body}) => isOn(body, 'dont_track_primary'));
  if (tracked.length === 0) return isUntracked ? [['track', 'no']] : [];
  const all = new Set(isUntracked ? tracked : [...used, ...tracked]);
  if (tracked.every((name) => used.includes(name)) && !isUntracked) return [];
  return [['track_interface', [...all].join(' ')]];
}

/** Returns the interfaces in a line such as `eth0 weight 5 reverse` or `eth0 eth1`. */
function namesIn(words: readonly string[]): readonly string[] {
  const end = words.indexOf('weight');
  return end < 0 ? words : words.slice(0, end);
}

const notifyWords = ['notify', 'notify_master', 'notify_backup'];

/**
 * Converts the notify scripts. Those for MASTER become `post_start`, and those for BACKUP become
 * `post_stop`.
 */
function notifiesOf({notes}: KeepalivedSource, blocks: readonly Statement[]): readonly Key[] {
  for (const one of blocks.flatMap(({body}) => named(body, ...notifyWords))) {
    const [word = '', , user = 'root', group] = one.words;
    if (user === 'root') continue;
    const way = `runuser -u ${user}${group === undefined ? '' : ` -g ${group}`} --`;
    notes.missing(
      one,
      `keepalived runs the ${word} script as ${user}, but ha runs it as root. To run it as ` +
        `${user}, put "${way}" before the command`,
    );
  }
  const commandsFor = (word: string, state: string): readonly string[] =>
    blocks.flatMap((block) => {
      const isGroup = block.words[0] === 'vrrp_sync_group';
      const own = named(block.body, word).flatMap((one) => scriptOf(one) ?? []);
      const priority = valueOf(block.body, 'priority') ?? String(defaultPriority);
      const kind = isGroup ? 'GROUP' : 'INSTANCE';
      const all = named(block.body, 'notify').flatMap((one) => {
        const script = scriptOf(one);
        const name = quotedWord(block.words[1] ?? '');
        return script === null ? [] : [`${script} ${kind} ${name} ${state} ${priority}`];
      });
      return [...own, ...all];
    });
  const started = commandsFor('notify_master', 'MASTER');
  const stopped = commandsFor('notify_backup', 'BACKUP');
  return [
    ...(started.length === 0 ? [] : [['post_start', inTurn(started)] as const]),
    ...(stopped.length === 0 ? [] : [['post_stop', inTurn(stopped)] as const]),
  ];
}
