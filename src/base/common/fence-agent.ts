/**
 * Parses the metadata of a fence agent (FenceAgentAPI, `-o metadata`), and decides whether a
 * successful `off` action proves that a node is powered off. For a fabric agent it does not,
 * because such an agent only disconnects the node from disks or networks.
 */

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

/** The timing parameters of a fence agent. They determine how long one `off` action can take. */
export const fenceTimes = [
  'delay',
  'login_timeout',
  'shell_timeout',
  'power_wait',
  'power_timeout',
] as const;
export type FenceSeconds = Readonly<Partial<Record<(typeof fenceTimes)[number], number>>>;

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

function secondsOf(text: string | undefined): number | null {
  return text !== undefined && /^\d{1,6}$/.test(text.trim()) ? Number(text) : null;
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
  fence_dummy: 'it is only for tests, and switches nothing off',
  fence_evacuate: elsewhere,
  fence_heuristics_ping: 'it only runs a ping test, and switches nothing off',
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
    'the agent reports "off" for a virtual machine that it can not find, even if that machine ' +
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
  if (why !== undefined) return `${name} can not prove that a node is off: ${why}`;
  for (const [key, value] of parameters) {
    const meaning = unfitParameters[key.replaceAll('-', '_')];
    if (meaning === undefined || !isTrue(value)) continue;
    return `with ${key} = ${value}, ${name} can not prove that a node is off: ${meaning}`;
  }
  return null;
}

/**
 * Uses a fence agent's metadata to check whether the agent can prove that a node is powered off.
 * Returns an error message if it can not, or null if no problem was found.
 */
export function whyNoPower(agent: string, {actions, unfences}: FenceMetadata): string | null {
  const says = (why: string): string =>
    `${agentName(agent)} can not prove that a node is off: ${why}`;
  if (!actions.includes('off')) return says('it has no action "off"');
  if (!actions.includes('status')) return says(noStatus);
  return unfences || !actions.includes('reboot') ? says(fabric) : null;
}

const usualSeconds: FenceSeconds = {login_timeout: 5, shell_timeout: 3, power_timeout: 20};

/**
 * The default timeouts, in seconds, of the agents that deviate from the usual defaults (as of
 * fence-agents 4.12). They are hard-coded instead of read from the installed agent, so that all
 * nodes compute the same fencing times even if their agent versions differ. Two nodes that can
 * fence each other rely on these times to avoid doing so at the same moment.
 */
const ownSeconds: Readonly<Record<string, FenceSeconds>> = {
  fence_aliyun: {power_timeout: 60},
  fence_aws: {power_timeout: 60},
  fence_azure_arm: {power_timeout: 150},
  fence_bladecenter: {power_wait: 10},
  fence_eaton_snmp: {power_wait: 2},
  fence_emerson: {power_wait: 5},
  fence_gce: {power_timeout: 60},
  fence_hds_cb: {power_wait: 5},
  fence_hpblade: {login_timeout: 10},
  fence_ibm_powervs: {power_timeout: 30, shell_timeout: 500, power_wait: 1},
  fence_ibm_vpc: {power_timeout: 30, shell_timeout: 15, power_wait: 1},
  fence_ibmz: {power_timeout: 300},
  fence_idrac: {power_wait: 2},
  fence_ilo: {login_timeout: 10},
  fence_ilo2: {login_timeout: 10},
  fence_ilo3: {power_wait: 4},
  fence_ilo3_ssh: {power_wait: 5},
  fence_ilo4: {power_wait: 2},
  fence_ilo4_ssh: {power_wait: 5},
  fence_ilo5: {power_wait: 2},
  fence_ilo5_ssh: {power_wait: 5},
  fence_ilo_mp: {power_wait: 5},
  fence_ilo_ssh: {power_wait: 5},
  fence_imm: {power_wait: 2},
  fence_ipmilan: {power_wait: 2},
  fence_ipmilanplus: {power_wait: 2},
  fence_kubevirt: {power_timeout: 40},
  fence_lpar: {login_timeout: 15},
  fence_openstack: {power_timeout: 60},
  fence_powerman: {delay: 3, power_wait: 3},
  fence_raritan_px3: {shell_timeout: 8},
  fence_rhevm: {shell_timeout: 5, power_wait: 1},
  fence_rsa: {login_timeout: 10},
  fence_sbd: {power_timeout: 30},
  fence_vmware_rest: {shell_timeout: 5, power_wait: 1},
  fence_vmware_vcloud: {shell_timeout: 5, power_wait: 1},
  fence_wti: {login_timeout: 10},
  fence_zvmip: {shell_timeout: 5},
};

/**
 * The longest time that one `off` can take, ms. Timeouts in `parameters` have priority over the
 * defaults of the agent.
 */
export function offMsMax(
  agent: string,
  parameters: ReadonlyMap<string, string>,
  asked: FenceSeconds | null = null,
): number {
  const defaults = asked ?? {...usualSeconds, ...ownSeconds[agentName(agent)]};
  const seconds = fenceTimes.map(
    (name) => secondsOf(writtenAs(parameters, name)) ?? defaults[name] ?? 0,
  );
  return seconds.reduce((sum, one) => sum + one, 0) * 1_000;
}

/** How long the agent sleeps after it has sent `off`. */
export function powerWaitMs(agent: string, parameters: ReadonlyMap<string, string>): number {
  const written = secondsOf(writtenAs(parameters, 'power_wait'));
  return (written ?? ownSeconds[agentName(agent)]?.power_wait ?? 0) * 1_000;
}

/** Agents accept parameter names with `_` and with `-`. */
function writtenAs(parameters: ReadonlyMap<string, string>, name: string): string | undefined {
  return parameters.get(name) ?? parameters.get(name.replaceAll('_', '-'));
}

function agentName(agent: string): string {
  return agent.split('/').at(-1)!;
}

/** The interval in ms at which `status` is polled after `off`, until the node is off. */
export const powerPollMs = 500;
