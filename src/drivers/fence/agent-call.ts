/**
 * Prepares the input of a fence agent (FenceAgentAPI of Debian's fence-agents). The parameters are
 * written to its standard input, because other users could read arguments.
 */

import {fileURLToPath} from 'node:url';
import type {FenceMetadata} from '../../base/common/fence-agent.ts';
import {checkProgram} from '../../base/host/check-program.ts';

export interface AgentCall {
  /** The lines of the standard input, except for the action. */
  readonly lines: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

type Parameters = ReadonlyMap<string, string>;

const wrapper = fileURLToPath(new URL('../../../bin/ha-ipmitool', import.meta.url));
const passwordNames = ['password', 'passwd'];
/** With these parameters, the agent obtains the password itself, or sudo drops the environment. */
const ownWays = ['password_script', 'passwd_script', 'use_sudo', 'sudo'];

export function plainCall(parameters: Parameters): AgentCall {
  return {lines: [...parameters].map(([name, value]) => `${name}=${value}`), environment: {}};
}

/**
 * Returns the call of an agent that runs ipmitool, such that the password stays out of the process
 * list. Returns null for other agents, and where the wrapper could make the fencing fail.
 */
export async function ipmiCall(
  parameters: Parameters,
  metadata: FenceMetadata,
): Promise<AgentCall | null> {
  const password = parameters.get('password') ?? parameters.get('passwd');
  const isIpmi = metadata.parameters.includes('ipmitool_path');
  if (!isIpmi || password === undefined || ownWays.some((name) => parameters.has(name)))
    return null;
  // The agent splits the path into words.
  if (/[\s"'\\]/.test(wrapper) || !(await checkProgram(wrapper)).ok) return null;
  const ipmitool = await checkProgram(parameters.get('ipmitool_path') ?? 'ipmitool');
  if (!ipmitool.ok) return null;
  const others = [...parameters].filter(([name]) => !passwordNames.includes(name));
  // The agent would remove these blanks and quotes from a line of its input.
  const read = password.trimEnd().replace(/^"(.*)"$/, '$1');
  return {
    ...plainCall(new Map([...others, ['ipmitool_path', wrapper]])),
    environment: {HA_IPMITOOL: ipmitool.path, IPMITOOL_PASSWORD: read},
  };
}
