/**
 * Asks a fence agent for its metadata. The metadata is cached, so that a takeover does not have to
 * wait for this query. The agent is asked again if its file has changed, or if the last query
 * failed.
 */

import {stat} from 'node:fs/promises';
import {readFenceMetadata, type FenceMetadata} from '../common/fence-agent.ts';
import {err, ok, type Result} from '../common/result.ts';
import {oneAtATime} from './inspection-lanes.ts';
import {lastLine} from './output.ts';
import {recentChecks} from './recent-checks.ts';
import {run, type RunResult} from './run.ts';
import {Deadline} from '../os/deadline.ts';

/** Maximum length of the metadata. Among Debian's agents, the longest metadata is 11 kB. */
const outputBytesMax = 256 * 1_024;
const keptMax = 64;

interface Kept {
  readonly stamp: string;
  readonly metadata: FenceMetadata;
}
const kept = new Map<string, Kept>();

/** Returns the agent's metadata, or an error message. `agent` is a program name or a path. */
export async function fenceMetadata(
  agent: string,
  {deadlineMs, signal}: {readonly deadlineMs: number; readonly signal?: AbortSignal},
): Promise<Result<FenceMetadata, string>> {
  const deadline = Deadline.in(deadlineMs);
  const stamp = await deadline.race(stampOf(agent), null);
  const known = kept.get(agent);
  if (stamp !== null && known?.stamp === stamp) return ok(known.metadata);
  const result = await run({
    argv: [agent],
    deadlineMs: deadline.leftMs,
    input: 'action=metadata\n',
    environment: {PYTHONWARNINGS: 'ignore'},
    outputBytesMax,
    ...(signal === undefined ? {} : {signal}),
  });
  if (result.fault !== '') return err(result.fault);
  const fault = faultOf(result);
  if (fault !== null) return err(`${agent} returned no metadata: the query ${fault}`);
  const read = readFenceMetadata(result.stdout);
  if (!read.ok) return err(`${agent} returned invalid metadata: ${read.error}${whereElse(result)}`);
  if (kept.size >= keptMax) kept.clear();
  if (stamp !== null) kept.set(agent, {stamp, metadata: read.value});
  return ok(read.value);
}

/**
 * Returns a text that changes whenever the agent's file changes, to detect outdated metadata in the
 * cache. Returns null if the file can not be checked. The metadata is then not cached.
 */
async function stampOf(agent: string): Promise<string | null> {
  const checked = await recentChecks.check(agent);
  if (!checked.ok) return null;
  try {
    const {path} = checked;
    const {dev, ino, size, mtimeMs, ctimeMs} = await oneAtATime(`stat ${path}`, () => stat(path));
    return [dev, ino, size, mtimeMs, ctimeMs].join(' ');
  } catch {
    // Do not report the error here. Running the agent will fail too, and that is reported.
    return null;
  }
}

function faultOf({kind, code, stderr}: RunResult): string | null {
  if (kind === 'exited' && code === 0) return null;
  if (kind === 'timed-out') return 'timed out';
  const said = lastLine(stderr);
  const how = kind === 'exited' ? `exit code ${code}` : kind;
  return `ended with ${how}${said === '' ? '' : ` ("${said}")`}`;
}

function whereElse({stdout, stderr}: RunResult): string {
  return stdout.trim() === '' && stderr.trim() !== ''
    ? ': the agent printed nothing on standard output, only on standard error'
    : '';
}
