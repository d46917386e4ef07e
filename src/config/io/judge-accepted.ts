/**
 * Validates the daemon's saved copy of the last configuration that it accepted. Fewer facts about
 * the host are checked than for a new configuration:
 * - The permissions of the configuration files are not checked, because these files are not read.
 * - Scripts, programs and passwords are not checked, because that happens before each use.
 * - Heartbeat devices are still checked. If a slot does not fit on its device, writing heartbeats
 *   would overwrite other data.
 */

import {hostname} from 'node:os';
import type {ConfigFiles} from '../config-files.ts';
import type {HostFacts} from '../host-facts.ts';
import {unknownHost} from '../unknown-host.ts';
import {namedPaths, parseConfig} from '../parse.ts';
import type {ConfigOutcome} from '../outcome.ts';
import {aliasFacts} from './aliases.ts';
import {mapBounded} from '../../base/host/bounded.ts';
import {deviceFact} from './host.ts';
import {platform} from '../../base/os/platform.ts';
import {Deadline} from '../../base/os/deadline.ts';

const deadlineMs = 5_000;
const parallelMax = 8;

export interface TextsToJudge extends Pick<ConfigFiles, 'texts' | 'directory'> {
  readonly nodeName: string;
  /** Folders of launchers that could not be listed. */
  readonly lost: readonly string[];
}

export async function judgeAccepted({
  texts,
  directory,
  nodeName,
  lost,
}: TextsToJudge): Promise<ConfigOutcome & {readonly files: ConfigFiles}> {
  const scripts = new Map(lost.map((name) => [`${directory}/${name}`, 'missing'] as const));
  const host = {hostName: hostname(), platform, scripts};
  const facts: HostFacts = {...unknownHost(nodeName), ...host};
  const devices = new Map<string, {readonly blockBytes: number; readonly bytes: number} | null>();
  const paths = namedPaths({texts, directory, facts});
  await mapBounded(paths.devices, parallelMax, async (path) => {
    const fact = await Deadline.in(deadlineMs).race(deviceFact(path));
    // The slots did fit. A disk that is away may have no size, which its heartbeat reports.
    if (fact !== undefined) devices.set(path, fact && {...fact, bytes: Infinity});
  });
  const aliases = await aliasFacts(paths.things, deadlineMs);
  const files = {texts, directory, facts: {...facts, devices, aliases}};
  return {...parseConfig(files, {isAccepted: true}), files};
}
