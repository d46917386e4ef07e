/** Converts stonith devices to sections `[fence#NODE]`, in the order of their levels. */

import type {Notes} from '../notes.ts';
import type {Key, PlannedSection} from '../plan.ts';
import type {Cib, Primitive} from './cib.ts';
import {attribute, below} from './xml.ts';

const levelsMax = 9;

const useReservations = 'instead, set scsireserv = yes in each service that has shared disks';
const useWatchdog = 'instead, add a [watchdog] section, and an [hb#N] section with type = disk';

/**
 * Fence agents that do not power a node off, and so can not prove that it has stopped. Each text
 * says what to configure instead.
 */
const unfit: Readonly<Record<string, string>> = {
  'fence_scsi': useReservations,
  'fence_mpath': useReservations,
  'fence_sbd': useWatchdog,
  'external/sbd': useWatchdog,
  'fence_watchdog': useWatchdog,
};

/**
 * Agents that talk to the management controller (BMC) of one machine. The address of the controller
 * decides which node is powered off.
 */
const controller = /^fence_(?:ipmi|i?drac|ilo(?!_moonshot)|imm|redfish|amt|rsa|rsb|irmc|alom)/;

/** The parameters with which old plugins, such as `external/ipmi`, name their nodes. */
const pluginLists = ['hostlist', 'hostname', 'nodename'];

export function fencesOf(
  cib: Cib,
  nodes: readonly string[],
  notes: Notes,
): readonly PlannedSection[] {
  const devices = cib.resources
    .flatMap(({members}) => members)
    .filter(({standard}) => standard === 'stonith')
    .filter((device) => {
      const way = unfit[device.type];
      if (way !== undefined) notes.missing(device, `${device.id} (${device.type}): ${way}`);
      return way === undefined;
    });
  const used = new Set(nodes.flatMap((node) => inLevels(cib, node, devices)));
  for (const device of devices) {
    nameOthers(device, notes);
    if (used.has(device)) continue;
    const text =
      `${device.id} was not imported, because it does not fence any node of this cluster: ` +
      'check its host list and the fencing levels';
    notes.missing(device, text);
  }
  return nodes.flatMap((node) =>
    inLevels(cib, node, devices).flatMap((device, at) => {
      if (at >= levelsMax) {
        const why = `a node can have at most ${levelsMax} fence devices`;
        notes.missing(device, `${device.id} was not imported for ${node}: ${why}`);
        return [];
      }
      const name = at === 0 ? `fence#${node}` : `fence#${node}.${at + 1}`;
      const section = {name, ...deviceFor(device, node)};
      const partners = partnersOf(cib, node, device);
      const reasons = [
        ...(section.incomplete === undefined ? [] : [section.incomplete]),
        ...(partners.length === 0 ? [] : [togetherText(partners)]),
        ...(isForUnknownNode(cib, node, device) ? [unknownNodeText(device)] : []),
      ];
      return [reasons.length === 0 ? section : {...section, incomplete: reasons.join(' ')}];
    }),
  );
}

/**
 * Warns about the settings of a fence device that are not converted. These are the settings that
 * tell Pacemaker when and how to use the device, such as `pcmk_delay_max` or `target-role`.
 */
function nameOthers({id, parameters, meta, operations, ...place}: Primitive, notes: Notes): void {
  for (const [name, value] of parameters.all) {
    if (!name.startsWith('pcmk_') || /^pcmk_host_(?:map|list)$/.test(name)) continue;
    notes.missing(
      place,
      `${id} ${name}=${value}: not imported; use the keys action, delay or timeout in [fence#NODE]`,
    );
  }
  if (/^stopped$/i.test(meta.get('target-role') ?? '')) {
    notes.missing(
      place,
      `${id} target-role=Stopped: the device was disabled in Pacemaker, but ha will use it. ` +
        'If it is broken, delete its [fence#NODE] section',
    );
  }
  for (const word of [...meta.keys(), ...operations.map(({name}) => name)]) {
    notes.needless(place, word, 'the daemon itself decides when to check a fence device');
  }
}

const hasOwnLevels = (cib: Cib, node: string): boolean =>
  below(cib.root, 'fencing-level').some((one) => attribute(one, 'target') === node);

const hasAny = ({parameters}: Primitive, ...names: readonly string[]): boolean =>
  names.some((name) => parameters.all.has(name));

/**
 * True if the device is tied to one machine (by a BMC address or a plug), but the old configuration
 * does not say which node that machine is. Using such a device is dangerous: to fence `node`, ha
 * might power off a different machine, and then wrongly assume that `node` is off.
 */
function isForUnknownNode(cib: Cib, node: string, device: Primitive): boolean {
  if (hasAny(device, 'pcmk_host_map', 'pcmk_host_list') || hasOwnLevels(cib, node)) return false;
  const isController = controller.test(device.type) && hasAny(device, 'ip', 'ipaddr');
  return isController || hasAny(device, 'plug', 'port');
}

const unknownNodeText = ({id}: Primitive): string =>
  `${id} powers off one machine, but it has no pcmk_host_list that says which one. ` +
  `Keep this section only if ${id} powers off the node that the section is named after.`;

const togetherText = (devices: readonly string[]): string =>
  `Pacemaker uses ${devices.join(' and ')} together: the node is off only if all of these ` +
  'devices have cut its power. Replace their sections with one section whose "command" and ' +
  '"status" cover all power outlets.';

/**
 * Returns the node's fencing levels in the order in which Pacemaker tries them, each as a list of
 * device ids. A `fencing-level` element without a `target` attribute applies to every node.
 */
function levelsOf(cib: Cib, node: string): readonly (readonly string[])[] {
  return below(cib.root, 'fencing-level')
    .filter((one) => [node, ''].includes(attribute(one, 'target')))
    .toSorted((left, right) => Number(attribute(left, 'index')) - Number(attribute(right, 'index')))
    .map((one) => [...new Set(attribute(one, 'devices').match(/[^\s,]+/g))]);
}

/**
 * Some devices can only fence a node together, such as the outlets of its two power supplies.
 * Pacemaker puts such devices into one fencing level. Returns all devices of the first level that
 * contains the device `id`. Returns an empty list if that device is enough by itself.
 */
function partnersOf(cib: Cib, node: string, {id}: Primitive): readonly string[] {
  const own = levelsOf(cib, node).filter((devices) => devices.includes(id));
  return own.some((devices) => devices.length === 1) ? [] : (own[0] ?? []);
}

/**
 * Returns a node's fence devices, sorted by fencing level. If the node has fencing levels,
 * Pacemaker uses only the devices in those levels.
 */
function inLevels(cib: Cib, node: string, devices: readonly Primitive[]): readonly Primitive[] {
  const levels = levelsOf(cib, node).flat();
  const isLimited = hasOwnLevels(cib, node);
  const own = devices
    .filter((device) => hostsOf(device, node).has(node))
    .filter(({id}) => !isLimited || levels.includes(id));
  const rank = ({id}: Primitive): number => (levels.includes(id) ? levels.indexOf(id) : 99);
  return own.toSorted((left, right) => rank(left) - rank(right));
}

/**
 * Returns the nodes that a fence device can power off, each mapped to the device's name for it,
 * such as a plug number. A device without `pcmk_host_map` and `pcmk_host_list` is assumed to work
 * for any node, so the result then just maps `node` to its own name.
 */
function hostsOf({type, parameters}: Primitive, node: string): ReadonlyMap<string, string> {
  const map = parameters.all.get('pcmk_host_map');
  const names = ['pcmk_host_list', ...(type.startsWith('fence_') ? [] : pluginLists)];
  const [list] = names.flatMap((name) => parameters.all.get(name) ?? []);
  if (map === undefined && list === undefined) return new Map([[node, node]]);
  const mapped = (map ?? '')
    .split(/[\s;]+/)
    .filter((pair) => pair.includes(':'))
    .map((pair) => [pair.slice(0, pair.indexOf(':')), pair.slice(pair.indexOf(':') + 1)] as const);
  const listed = (list ?? '').split(/[\s,;]+/).filter((name) => name !== '');
  return new Map([...listed.map((name) => [name, name] as const), ...mapped]);
}

function deviceFor(device: Primitive, node: string): Omit<PlannedSection, 'name'> {
  const {id, type, parameters} = device;
  const given = [...parameters.all].filter(([name]) => !name.startsWith('pcmk_'));
  const known = given.filter(([, value]) => !/^\*+$/.test(value));
  const hosts = hostsOf(device, node);
  // A device that serves several nodes must be told which one to power off. Pacemaker passes the
  // node's name to the agent automatically, but ha needs an explicit key `plug`.
  const isShared =
    hosts.size > 1 ||
    parameters.all.has('pcmk_host_map') ||
    (type.startsWith('fence_') && !controller.test(type));
  const hasPlug = given.some(([name]) => name === 'plug' || name === 'port');
  const plugs: readonly Key[] = isShared && !hasPlug ? [['plug', hosts.get(node)!]] : [];
  const comment = `${id} of Pacemaker`;
  const isHidden = given.some(([name, value]) => name.startsWith('pass') && /^\*+$/.test(value));
  const remarks = isHidden
    ? ['The imported file shows the password as ***. Set "password" or "password_file".']
    : [];
  if (type.startsWith('fence_')) {
    return {keys: [['agent', type], ...known, ...plugs], comment, remarks};
  }
  const incomplete =
    `Pacemaker's device ${id} uses the unsupported plugin ${type}. Set "agent" to a program ` +
    'from the package fence-agents.';
  const keys = given.filter(([name]) => !/pass/i.test(name));
  return {keys: [['agent', 'fence_...'], ...keys, ...plugs], incomplete};
}
