/**
 * Manages an IP address in a container. A helper process adds, announces and removes the address.
 * The helper runs in the container's network namespace, but with the host's programs and files. A
 * probe needs no helper, because the host can read a container's addresses from /proc.
 */

import {readFile} from 'node:fs/promises';
import {fileURLToPath} from 'node:url';
import type {IpResource} from './address/type.ts';
import {sameAddress, type IpAddress} from '../../base/common/ip-address.ts';
import {answer, call, done, failed, lastLine, outcomeOf, refused} from '../kit.ts';
import type {Act, Call, ProbeOutcome, ServiceConfig, Untimed} from '../kit.ts';
import {containerPid} from '../container/first-process.ts';
import {run} from '../../base/host/run.ts';
import {parseIfInet6} from '../kit/network/read-interfaces.ts';
import {enterNetwork, netFile} from '../../base/os/linux/network-files.ts';
import {programUrl} from '../../base/host/start-helper.ts';

/** The environment variable that tells the helper process what to do, as JSON. */
export const taskVariable = 'HA_TASK';
export interface InsideTask {
  readonly action: 'start' | 'stop' | 'announce';
  readonly node: string;
  readonly resource: IpResource;
  readonly service: ServiceConfig;
  readonly epoch: number;
  readonly deadlineMs: number;
}

/**
 * Exit codes of the helper process. Any other exit code comes from nsenter or Node.js. The last
 * line of the output describes the result.
 */
export const insideCodes = {done: 0, failed: 20, untouched: 21, unknown: 22} as const;

export async function probeInside(
  act: Act<IpResource>,
  address: IpAddress | string,
): Promise<ProbeOutcome> {
  if (typeof address === 'string') return answer('unknown', address);
  const pid = await containerPid(act);
  if (typeof pid === 'string') return answer('unknown', pid);
  const isThere = await hasAddress(pid, address);
  if (typeof isThere === 'string') return answer('unknown', isThere);
  const where = isThere
    ? 'is in the container'
    : 'is not configured on any interface of the container';
  return answer(isThere ? 'up' : 'down', `${address.text} ${where}`);
}

/**
 * Returns whether the address exists in the network namespace of the process `pid`. If this can not
 * be read, returns an error message that says why.
 */
export async function hasAddress(pid: number, address: IpAddress): Promise<boolean | string> {
  const isIpv6 = address.family === 6;
  try {
    const text = await readFile(netFile(pid, isIpv6 ? 'if_inet6' : 'fib_trie'), 'utf8');
    return isIpv6
      ? parseIfInet6(text).some((line) => line.state === 'ok' && sameAddress(line.address, address))
      : localAddresses(text).has(address.text);
  } catch (error) {
    const why = (error as NodeJS.ErrnoException).code ?? String(error);
    return `the addresses of the container cannot be read: ${why}`;
  }
}

/**
 * Extracts the local addresses from /proc/net/fib_trie. In that file, each address is followed by
 * lines that give its route type, such as LOCAL.
 */
export function localAddresses(text: string): ReadonlySet<string> {
  const found = new Set<string>();
  let address = '';
  for (const line of text.split('\n')) {
    address = /\|-- ([\d.]+)$/.exec(line)?.[1] ?? address;
    if (line.trim() === '/32 host LOCAL') found.add(address);
  }
  return found;
}

/**
 * Adds or removes the address, using a helper process in the container's network namespace. `known`
 * is the pid of a process of the container, if the caller has already found one.
 */
export async function actInside(
  act: Act<IpResource>,
  action: 'start' | 'stop',
  known?: number,
): Promise<Untimed> {
  const {host, resource, context} = act;
  const pid = known ?? (await containerPid(act));
  if (typeof pid === 'string') return refused(pid);

  const {deadline, epoch} = context;
  // The helper process runs inside the container's network namespace. Clear `encap`, so that the
  // helper treats the resource as an ordinary address and does not enter the container again.
  const own = {...resource, encap: false};
  const service = {...context.service, resources: [own]};
  const task: InsideTask = {
    action,
    node: host.node,
    resource: own,
    service,
    epoch,
    deadlineMs: deadline.leftMs,
  };
  const key = `${service.name}/${resource.rid}`;
  if (action === 'stop') announcing.get(key)?.abort();
  const result = await call({
    host,
    context,
    action,
    resource: {rid: resource.rid},
    ...callOf(task, pid),
  });
  const detail = lastLine(result.stdout);
  if (result.kind === 'exited' && result.code === insideCodes.done) {
    if (action === 'start') void announceOn(key, callOf({...task, action: 'announce'}, pid));
    return done(detail);
  }
  if (result.kind === 'exited' && result.code === insideCodes.untouched) return refused(detail);
  if (result.kind === 'exited' && result.code === insideCodes.failed) {
    return failed(detail);
  }
  const outcome = outcomeOf(`ip ${action}`, result);
  // The helper process may have added the address before it failed, so the result is unknown.
  return outcome.kind === 'failed' && result.began ? {...outcome, kind: 'unknown'} : outcome;
}

function callOf(task: InsideTask, pid: number): Pick<Call, 'argv'> & Required<Environment> {
  const enter = enterNetwork(pid);
  return {
    argv: [...enter, process.execPath, processPath(), task.action],
    environment: {[taskVariable]: JSON.stringify(task)},
  };
}

type Environment = Pick<Call, 'environment'>;

/**
 * After a start has added an address, a helper process keeps announcing it in the background. This
 * map holds an abort controller for each such process, keyed by `SERVICE/RESOURCE`, so that a stop
 * can end the announcements.
 */
const announcing = new Map<string, AbortController>();
const announceMsMax = 15_000;

async function announceOn(key: string, asked: ReturnType<typeof callOf>): Promise<void> {
  const controller = new AbortController();
  announcing.set(key, controller);
  await run({...asked, deadlineMs: announceMsMax, signal: controller.signal});
  if (announcing.get(key) === controller) announcing.delete(key);
}

/**
 * Returns the path of the helper's script. The script is next to this file, both in the source tree
 * and in the build.
 */
function processPath(): string {
  return fileURLToPath(programUrl(new URL('./inside-process.js', import.meta.url)));
}
