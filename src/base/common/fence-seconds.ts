/** How long a fence agent waits, by its parameters and its defaults. */

/** The timing parameters of a fence agent. They determine how long one `off` action can take. */
export const fenceTimes = [
  'delay',
  'login_timeout',
  'shell_timeout',
  'power_wait',
  'power_timeout',
] as const;
export type FenceSeconds = Readonly<Partial<Record<(typeof fenceTimes)[number], number>>>;

export function secondsOf(text: string | undefined): number | null {
  return text !== undefined && /^\d{1,6}$/.test(text.trim()) ? Number(text) : null;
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

/** The names under which fence-agents installs its IPMI agent. */
const ipmiAgents: ReadonlySet<string> = new Set(
  ['idrac', 'ilo3', 'ilo4', 'ilo5', 'imm', 'ipmilan', 'ipmilanplus'].map((name) => `fence_${name}`),
);

/**
 * Returns true if the power state may be queried while the agent is still running its `off` action.
 * An IPMI controller accepts several sessions, and reports the state of the machine itself. A power
 * strip may accept only one session, and reports its outlet as off while the machine is still
 * running on stored charge, so its agent's `power_wait` is needed. A `power_wait` that the operator
 * has set is always respected.
 */
export function isWatchedDuringOff(
  agent: string,
  parameters: ReadonlyMap<string, string>,
): boolean {
  return ipmiAgents.has(agentName(agent)) && writtenAs(parameters, 'power_wait') === undefined;
}

/** Agents accept parameter names with `_` and with `-`. */
function writtenAs(parameters: ReadonlyMap<string, string>, name: string): string | undefined {
  return parameters.get(name) ?? parameters.get(name.replaceAll('_', '-'));
}

export function agentName(agent: string): string {
  return agent.split('/').at(-1)!;
}

/** The interval in ms at which `status` is polled after `off`, until the node is off. */
export const powerPollMs = 500;
