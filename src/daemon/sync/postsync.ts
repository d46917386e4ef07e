/** Runs the `postsync` command of `[sync#i0]` on the nodes whose files `ha sync` has changed. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {commandLine} from '../../base/common/shell-word.ts';
import {filesRid} from '../../base/common/sync-verbs.ts';
import {run} from '../../base/host/run.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {askPeer} from '../peers/ask-peer.ts';
import {membersOf, type End, type SyncPorts} from './ports.ts';

/** The time limit for the command, and the time that its node gets besides to answer, in ms. */
const postsyncMs = 60_000;
const answerMs = 10_000;

/** Has each of the nodes run its command. Returns a line for each node on which that has failed. */
export async function askPostsync(
  ports: SyncPorts,
  service: ServiceName,
  nodes: readonly NodeName[],
): Promise<readonly string[]> {
  const faults = nodes.map(async (node) => {
    const deadline = Deadline.in(postsyncMs + answerMs);
    const {exit, text} = await askPeer(ports, node, {op: 'postsync', service}, {deadline});
    if (exit === exitCodes.done) return [];
    return [`${node}: the new files are installed, but postsync has failed: ${text}`];
  });
  return (await Promise.all(faults)).flat();
}

/** Runs this node's command, if the service has one and may run here. */
export async function runPostsync(ports: SyncPorts, name: ServiceName): Promise<End> {
  const done = {exit: exitCodes.done, text: ''};
  const service = ports.config().services.find((one) => one.name === name);
  const argv = service?.filesCopy?.postsync ?? null;
  if (service === undefined || argv === null || !membersOf(service).includes(ports.node))
    return done;
  const line = commandLine(argv);
  ports.log(name, filesRid, `postsync: ${line}`);
  const environment = {
    HA_CONF: ports.directory,
    HA_STATE: ports.state,
    HA_SERVICE: name,
    HA_NODE: ports.node,
    HA_ACTION: 'postsync',
    HA_RESOURCE: filesRid,
  };
  const signal = new AbortController().signal;
  const {kind, code} = await run({argv, deadlineMs: postsyncMs, signal, environment});
  if (kind === 'exited' && code === 0) return done;
  const how = kind === 'exited' ? `exited with code ${code}` : `failed (${kind})`;
  return {exit: exitCodes.failed, text: `"${line}" ${how}`};
}
