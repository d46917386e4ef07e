/**
 * Checks each `[ocf#N]` on this host: whether its agent can run, and whether its keys match the
 * metadata of the agent.
 */

import {formatDuration} from '../../../../base/common/duration.ts';
import {quote, type Report} from '../../../../config/findings/findings.ts';
import type {HostFacts, AgentFact} from '../../../../config/host-facts.ts';
import {
  advisedMs,
  hasAction,
  ocfTimeMs,
  type OcfMetadata,
  type OcfParameter,
} from '../../../../config/read/ocf-metadata.ts';
import type {ResourceBase} from '../../../../config/declare/base.ts';
import {nearest} from '../../../../config/read/nearest.ts';

interface Agent extends ResourceBase {
  readonly provider: string;
  readonly agent: string;
  readonly parameters: ReadonlyMap<string, string>;
  readonly unpromoted: boolean;
}

export function checkOcfHost(
  resources: readonly Agent[],
  {agents}: HostFacts,
  report: Report,
): void {
  if (agents === undefined) return;
  for (const resource of resources) {
    const fact = agents.get(`${resource.provider}/${resource.agent}`);
    if (fact !== undefined && resource.part !== 'primary') checkAgent(resource, fact, report);
  }
}

function checkAgent(resource: Agent, fact: AgentFact, report: Report): void {
  const {place, rid} = resource;
  if (fact.fault !== '') {
    const message = `${rid}: its agent cannot be run: ${fact.fault}`;
    report('HA_CONF_OCF_AGENT', place, message);
    return;
  }
  if (fact.metadataFault !== '') {
    const message = `${rid}: its agent returned no usable metadata: ${fact.metadataFault}`;
    report('HA_CONF_OCF_METADATA', place, message);
  }
  const {metadata} = fact;
  if (metadata === null) return;
  for (const fault of checkParameters(metadata, resource.parameters)) {
    tellParameter(resource, fault, report);
  }
  if (resource.part !== undefined) checkPromotable(resource, metadata, report);
  else if (hasAction(metadata, 'promote') && !resource.unpromoted) {
    const found = `the agent ${nameOf(resource)} is promotable (it has the action "promote")`;
    report('HA_CONF_OCF_PROMOTABLE', place, `${rid}: ${found}, but its section does not say so`);
  }
  // An agent with roles needs these programs for them, and gets ours when it is promotable.
  const {pacemakerCalls: calls = []} = fact;
  if (calls.length > 0 && !hasAction(metadata, 'promote')) {
    const found = `the agent ${nameOf(resource)} calls ${calls.join(', ')} of Pacemaker`;
    report('HA_CONF_OCF_PACEMAKER', place, `${rid}: ${found}, and may not work without Pacemaker`);
  }
  checkTimeouts(resource, metadata, report);
}

function checkPromotable(resource: Agent, metadata: OcfMetadata, report: Report): void {
  const refuse = (fault: string, hint: string): void =>
    report(
      'HA_CONF_OCF_PROMOTABLE',
      resource.place,
      `${resource.rid}: the agent ${nameOf(resource)} ${fault}`,
      hint,
    );
  if (!hasAction(metadata, 'promote') || !hasAction(metadata, 'demote')) {
    refuse('cannot be promoted and demoted', 'Remove "promotable".');
  } else if (resource.agent === 'galera') {
    refuse(
      'runs its database only where it is promoted, and ha promotes one node',
      'Let systemd run Galera on each node, and ha only move an address.',
    );
  }
}

function nameOf({provider, agent}: Agent): string {
  return `${provider}:${agent}`;
}

function tellParameter(resource: Agent, fault: ParameterFault, report: Report): void {
  const {place, rid} = resource;
  const agent = nameOf(resource);
  switch (fault.type) {
    case 'unknown': {
      const message = `${rid}: the agent ${agent} has no parameter ${quote(fault.name)}`;
      const hint = fault.near === null ? undefined : `Did you mean "${fault.near}"?`;
      report('HA_CONF_OCF_PARAMETER', place, message, hint);
      return;
    }
    case 'missing': {
      const what = fault.short === '' ? '' : ` (${fault.short})`;
      const message = `${rid}: the required parameter ${fault.name}${what} is missing`;
      report('HA_CONF_OCF_REQUIRED', place, message, `Write ${fault.name} = ...`);
      return;
    }
    case 'value': {
      const found = quote(resource.parameters.get(fault.name) ?? '');
      const message = `${rid}: ${fault.name} must be ${fault.expected}, found ${found}`;
      report('HA_CONF_OCF_VALUE', place, message);
      return;
    }
    case 'deprecated': {
      const message = `${rid}: the parameter ${fault.name} of ${agent} is deprecated`;
      report('HA_CONF_OCF_DEPRECATED', place, message);
    }
  }
}

/**
 * Reports each configured timeout that is shorter than the agent recommends. Such a timeout could
 * abort a slow action that would have succeeded.
 */
function checkTimeouts(resource: Agent, metadata: OcfMetadata, report: Report): void {
  const {place, rid, startMs, stopMs, probeMs} = resource;
  const rows = [
    ['start', 'start_timeout', startMs],
    ['stop', 'stop_timeout', stopMs],
    ['monitor', 'check_timeout', probeMs],
  ] as const;
  for (const [action, key, ms] of rows) {
    const advised = advisedMs(metadata, action);
    if (advised === null || ms >= advised) continue;
    const least = formatDuration(advised);
    const message = `${rid}: ${key} is ${formatDuration(ms)}, but the agent recommends ${least}`;
    const hint = `A slow ${action} action might be aborted too early. Write ${key} = ${least}.`;
    report('HA_CONF_OCF_TIMEOUT', place, message, hint);
  }
}

// Checks the parameters of a resource against the metadata of its agent.

type ParameterFault =
  /** The agent has no parameter `name`. `near` is a similar name that it does have, or null. */
  | {readonly type: 'unknown'; readonly name: string; readonly near: string | null}
  | {readonly type: 'missing'; readonly name: string; readonly short: string}
  | {readonly type: 'value'; readonly name: string; readonly expected: string}
  | {readonly type: 'deprecated'; readonly name: string};

/**
 * Returns the problems with the parameters. Unknown, invalid and deprecated parameters come first,
 * then required ones that are missing.
 */
export function checkParameters(
  metadata: OcfMetadata,
  given: ReadonlyMap<string, string>,
): readonly ParameterFault[] {
  const known = new Map(metadata.parameters.map((parameter) => [parameter.name, parameter]));
  const faults: ParameterFault[] = [];
  for (const [name, value] of given) {
    const parameter = known.get(name);
    if (parameter === undefined) {
      faults.push({type: 'unknown', name, near: nearest(name, known.keys())});
      continue;
    }
    const expected = expectedOf(parameter, value);
    if (expected !== null) faults.push({type: 'value', name, expected});
    if (parameter.deprecated) faults.push({type: 'deprecated', name});
  }
  for (const {name, required, short, default: own} of metadata.parameters) {
    // Some agents mark a parameter as required, but also give it a default. Do not report such a
    // parameter as missing.
    if (!required || given.has(name) || (own !== null && own !== '')) continue;
    faults.push({type: 'missing', name, short});
  }
  return faults;
}

/**
 * Returns null if the value is valid for the parameter's type. Otherwise returns what was expected,
 * such as "a whole number". If the type is unknown, any value is valid.
 */
function expectedOf({type, options}: OcfParameter, value: string): string | null {
  if (type === 'integer') return /^-?\d+$/.test(value) ? null : 'a whole number';
  if (type === 'boolean') {
    const isOne = /^(?:0|1|y|n|yes|no|t|f|true|false|on|off|ja)$/i.test(value);
    return isOne ? null : 'true or false';
  }
  if (type === 'select' && options.length > 0) {
    return options.includes(value) ? null : `one of ${options.join(', ')}`;
  }
  if (type === 'time' || type === 'second' || type === 'duration') {
    return ocfTimeMs(value) === null ? 'a time such as 20s' : null;
  }
  return null;
}
