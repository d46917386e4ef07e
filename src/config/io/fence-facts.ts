/** Checks whether fence agents can run on this host, and which parameters they accept. */

import {stat} from 'node:fs/promises';
import {checkProgram} from '../../base/host/check-program.ts';
import {fenceMetadata} from '../../base/host/fence-metadata.ts';
import {whyNoPower} from '../../base/common/fence-agent.ts';
import type {FenceProgramFact} from '../check/host-facts.ts';
import {isMissing} from './bounded.ts';

/** Checks whether a fence agent can run. With `ask`, also runs it to get its metadata. */
export async function fenceProgramFact(
  program: string,
  {ask, deadlineMs}: {readonly ask: boolean; readonly deadlineMs: number},
): Promise<FenceProgramFact> {
  const checked = await checkProgram(program);
  if (!checked.ok) return {fault: checked.fault, parameters: null};
  if (!ask) return {fault: '', parameters: null};
  const metadata = await fenceMetadata(checked.path, {deadlineMs});
  if (!metadata.ok) return {fault: '', parameters: null, unfit: metadata.error};
  const {parameters, seconds} = metadata.value;
  const lacksIpmitool =
    parameters.includes('ipmitool_path') && !(await checkProgram('ipmitool')).ok;
  const unfit = whyNoPower(program, metadata.value) ?? '';
  return {fault: '', parameters, seconds, unfit, ...(lacksIpmitool && {lacksIpmitool})};
}

/**
 * Returns the mode bits of a file. Null if the file does not exist, or is not a regular file.
 * Undefined after any other error.
 */
export async function modeOf(path: string): Promise<number | null | undefined> {
  try {
    const found = await stat(path);
    return found.isFile() ? found.mode & 0o777 : null;
  } catch (error) {
    return isMissing(error) ? null : undefined;
  }
}
