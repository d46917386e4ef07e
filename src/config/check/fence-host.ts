/**
 * Checks `[fence#NODE]` on this host: whether the programs can run, whether their parameters exist,
 * and who can read the passwords.
 */

import type {ConfigCode} from '../findings/codes.ts';
import {offMsMax} from '../../base/common/fence-seconds.ts';
import {isSecretName} from '../../base/common/secret-names.ts';
import {tellShort} from '../cluster/fence.ts';
import {quote, type Report} from '../findings/findings.ts';
import type {HostFacts} from '../host-facts.ts';
import {nearest} from '../read/nearest.ts';
import type {Place} from '../findings/place.ts';
import type {ClusterConfig, FenceConfig} from '../types.ts';
import {clusterFile} from '../service/service-names.ts';

/** Returns the fence agent, or the programs of the keys `command` and `status`. */
export function fencePrograms({method}: FenceConfig): readonly string[] {
  if (method.kind === 'agent') return [method.agent];
  return [method.off, method.status ?? []].flatMap((words) => words.slice(0, 1));
}

/**
 * Returns the fence sections that the node `own` uses: those that describe how to fence the other
 * nodes. A node does not use its own section.
 */
export function fencesOn(
  config: Pick<ClusterConfig, 'fences'>,
  own: string,
): readonly FenceConfig[] {
  return config.fences.filter(({node}) => node !== own);
}

export function checkFenceHost(
  fences: readonly FenceConfig[],
  facts: HostFacts,
  report: Report,
): void {
  for (const fence of fences) {
    for (const program of fencePrograms(fence)) {
      const fault = facts.fencePrograms?.get(program)?.fault ?? '';
      if (fault === '') continue;
      const message = `the program that fences ${fence.node} cannot run: ${fault}`;
      report('HA_CONF_FENCE_PROGRAM', fence.place, message);
    }
    checkAgent(fence, facts, report);
    checkIpmitool(fence, facts, report);
    checkParameters(fence, facts, report);
    checkPasswordFile(fence, facts, report);
  }
  checkClusterFile(fences, facts, report);
}

/**
 * Removes each fence section whose agent, according to its metadata, can not prove that a node is
 * off. This keeps the forecasts of `ha check` from relying on that agent. A section stays if the
 * agent's metadata is unknown.
 */
export function withoutUnfit(config: ClusterConfig, facts: HostFacts): ClusterConfig {
  const isFit = ({method}: FenceConfig): boolean =>
    method.kind === 'command' || (facts.fencePrograms?.get(method.agent)?.unfit ?? '') === '';
  return {...config, fences: config.fences.filter(isFit)};
}

/**
 * Checks a fence agent against its metadata. Reports an agent that can not prove that a node is
 * off, and a timeout that is too short for the agent. The checks that need no metadata are in
 * fence.ts.
 */
function checkAgent({method, timeoutMs, place}: FenceConfig, facts: HostFacts, report: Report) {
  if (method.kind !== 'agent') return;
  const {agent, parameters} = method;
  const {unfit = '', seconds} = facts.fencePrograms?.get(agent) ?? {};
  if (unfit !== '') report('HA_CONF_FENCE_UNFIT', place, unfit);
  if (seconds === undefined || timeoutMs < offMsMax(agent, parameters)) return;
  const neededMs = offMsMax(agent, parameters, seconds);
  if (timeoutMs < neededMs) tellShort({agent, timeoutMs, neededMs, place}, report);
}

/** Debian's package fence-agents does not bring ipmitool. */
function checkIpmitool({node, method, place}: FenceConfig, facts: HostFacts, report: Report): void {
  if (method.kind !== 'agent' || method.parameters.has('ipmitool_path')) return;
  if (facts.fencePrograms?.get(method.agent)?.lacksIpmitool !== true) return;
  const message = `${method.agent} cannot fence ${node}: it needs the program ipmitool`;
  report('HA_CONF_FENCE_PROGRAM', place, message, 'Install the package ipmitool.');
}

function checkParameters({method, place}: FenceConfig, facts: HostFacts, report: Report): void {
  if (method.kind !== 'agent') return;
  const known = facts.fencePrograms?.get(method.agent)?.parameters ?? null;
  if (known === null) return;
  for (const name of method.parameters.keys()) {
    if (known.includes(name)) continue;
    const near = nearest(name, known);
    const hint = near === null ? `Run "${method.agent} -o metadata".` : `Did you mean "${near}"?`;
    const message = `${method.agent} has no parameter ${quote(name)}`;
    report('HA_CONF_FENCE_PARAMETER', place, message, hint);
  }
}

function checkPasswordFile({method, place}: FenceConfig, facts: HostFacts, report: Report): void {
  const path = method.kind === 'agent' ? method.passwordFile : null;
  const mode = path === null ? undefined : facts.passwordFiles?.get(path);
  if (path === null || mode === undefined) return;
  if (mode === null) {
    const message = `the password file ${path} is missing`;
    report('HA_CONF_FENCE_PASSWORD_MISSING', place, message);
  } else refuseReadable({path, mode, place}, report);
}

/** If cluster.conf contains a password, other users must not read the file. */
function checkClusterFile(
  fences: readonly FenceConfig[],
  {clusterFileMode: mode}: HostFacts,
  report: Report,
): void {
  const holder = fences.find(
    ({method}) => method.kind === 'agent' && [...method.parameters.keys()].some(isSecretName),
  );
  if (holder === undefined || mode === undefined) return;
  refuseReadable({path: clusterFile, mode, place: holder.place}, report);
}

function refuseReadable(
  {path, mode, place}: {readonly path: string; readonly mode: number; readonly place: Place},
  report: Report,
): void {
  if ((mode & 0o077) === 0) return;
  const found = (mode & 0o777).toString(8).padStart(4, '0');
  const code: ConfigCode = 'HA_CONF_FENCE_SECRET_READABLE';
  const message = `${path} contains a password and must have mode 0600, but has ${found}`;
  report(code, place, message, `Run "chmod 600 ${path}".`);
}
