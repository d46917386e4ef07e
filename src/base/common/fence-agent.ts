/**
 * Parses the metadata of a fence agent (FenceAgentAPI, `-o metadata`), and decides whether a
 * successful `off` action proves that a node is powered off. For a fabric agent it does not,
 * because such an agent only disconnects the node from disks or networks.
 */

import {agentName, fenceTimes, secondsOf, type FenceSeconds} from './fence-seconds.ts';
import {err, ok, type Result} from './result.ts';
import {readXml, within, type XmlElement} from './xml.ts';

export interface FenceMetadata {
  readonly parameters: readonly string[];
  readonly actions: readonly string[];
  /**
   * True if the agent needs unfencing: a node must call `on` when it boots, to regain access to its
   * disks or network.
   */
  readonly unfences: boolean;
  /** The default timeouts by name, in seconds. */
  readonly seconds: FenceSeconds;
}

const parametersMax = 256;
const actionsMax = 64;

/** Parses the metadata that an agent has printed. Returns an error message if it is invalid. */
export function readFenceMetadata(source: string): Result<FenceMetadata, string> {
  // An interpreter may print warnings before the document.
  const begin = /<\?xml|<resource-agent/.exec(source);
  if (begin === null) return err('expected <resource-agent>, found none');
  const document = readXml(source.slice(begin.index));
  if (!document.ok) return document;
  const root = document.value;
  if (root.name !== 'resource-agent') {
    return err(`expected <resource-agent>, found <${root.name}>`);
  }
  const parameters = within(root, 'parameters', 'parameter');
  const actions = within(root, 'actions', 'action');
  if (actions.length === 0) return err('expected <actions>, found none');
  if (parameters.length > parametersMax || actions.length > actionsMax) {
    return err(
      `the agent lists more than ${parametersMax} parameters or more than ${actionsMax} actions`,
    );
  }
  return ok({
    parameters: parameters.map(nameOf),
    actions: actions.map(nameOf),
    unfences: actions.some(
      (one) => nameOf(one) === 'on' && isTrue(one.attributes.get('automatic')),
    ),
    seconds: Object.fromEntries(fenceTimes.flatMap((name) => defaultOf(parameters, name))),
  });
}

function nameOf({attributes}: XmlElement): string {
  return attributes.get('name') ?? '';
}

function defaultOf(
  parameters: readonly XmlElement[],
  name: string,
): readonly (readonly [string, number])[] {
  const content = parameters
    .find((one) => nameOf(one) === name)
    ?.children.find((child) => child.name === 'content');
  const seconds = secondsOf(content?.attributes.get('default'));
  return seconds === null ? [] : [[name, seconds]];
}

/** Parses a boolean, and accepts the same spellings of "true" as the fence agents do. */
function isTrue(text: string | undefined): boolean {
  return text !== undefined && /^(?:1|yes|on|true)$/i.test(text.trim());
}

const fabric =
  'it only disconnects a node from its disks or its network, and the node continues to run';
const noStatus = 'it has no action that reports the power state';
const elsewhere = 'it only acts on OpenStack instances, and does not power off the node';

/**
 * The fence agents in Debian that can not prove that a node is powered off, each with the reason.
 * The list is hard-coded because an agent's metadata does not always reveal this shortcoming. That
 * way, all nodes also judge an agent alike, whichever version they have installed.
 */
const unfit: Readonly<Record<string, string>> = {
  fence_ack_manual:
    'it only asks a person for confirmation; to confirm by hand, use "ha confirm-dead"',
  fence_brocade: fabric,
  fence_cisco_mds: fabric,
  fence_compute: elsewhere,
  fence_crosslink: 'it reports a node as off merely because the node does not answer ping',
  fence_dummy: 'it is only for tests, and does not power anything off',
  fence_evacuate: elsewhere,
  fence_heuristics_ping: 'it only runs a ping test, and does not power anything off',
  fence_ifmib: fabric,
  fence_kdump: noStatus,
  fence_mpath: fabric,
  fence_ovh: noStatus,
  fence_rcd_serial: noStatus,
  fence_sanbox2: fabric,
  fence_scsi: fabric,
};

/**
 * Parameters that make a fence agent unsafe. If one of them is enabled, the action `off` can
 * succeed without proof that the node is powered off. Each value is the explanation for the error
 * message.
 */
const unfitParameters: Readonly<Record<string, string>> = {
  missing_as_off:
    'the agent reports "off" for a virtual machine that it cannot find, even if that machine ' +
    'is running on another host',
  network_fencing:
    'the agent only disconnects the node from the network, and then reports the node as off',
};

/**
 * Checks by name and parameters whether a fence agent can prove that a node is powered off. Returns
 * an error message if it can not, or null if no problem was found.
 */
export function whyUnfit(agent: string, parameters: ReadonlyMap<string, string>): string | null {
  const name = agentName(agent);
  const why = unfit[name];
  if (why !== undefined) return `${name} cannot confirm that a node is powered off: ${why}`;
  for (const [key, value] of parameters) {
    const meaning = unfitParameters[key.replaceAll('-', '_')];
    if (meaning === undefined || !isTrue(value)) continue;
    return `with ${key} = ${value}, ${name} cannot confirm that a node is powered off: ${meaning}`;
  }
  return null;
}

/**
 * Uses a fence agent's metadata to check whether the agent can prove that a node is powered off.
 * Returns an error message if it can not, or null if no problem was found.
 */
export function whyNoPower(agent: string, {actions, unfences}: FenceMetadata): string | null {
  const says = (why: string): string =>
    `${agentName(agent)} cannot confirm that a node is powered off: ${why}`;
  if (!actions.includes('off')) return says('it has no action "off"');
  if (!actions.includes('status')) return says(noStatus);
  return unfences || !actions.includes('reboot') ? says(fabric) : null;
}
