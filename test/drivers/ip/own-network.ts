/** Runs a story about the driver of addresses in a network of its own. */

import {execFile, spawnSync} from 'node:child_process';
import {promisify} from 'node:util';

export const canUnshare = spawnSync('unshare', ['--net', 'true']).status === 0;
const source = new URL('../../../src/', import.meta.url).href;

/**
 * `d0` has 10.9.0.1/16 and fd09::1/64. At the other end of its cable are two hosts, `owner` and
 * `stranger`.
 */
const network = `set -e; mount -t tmpfs tmpfs /run
  ip link set lo up; ip link add d0 type veth peer name d1; ip link set d0 up
  ip netns add cable; ip link set d1 netns cable; ip -n cable link set d1 up
  last=2
  for host in owner stranger; do
    ip netns add $host; ip -n cable link add e0 link d1 address 02:00:00:00:00:0$last type macvlan
    ip -n cable link set e0 netns $host; ip -n $host link set e0 up; last=3
  done
  ip addr add 10.9.0.1/16 dev d0; ip addr add fd09::1/64 dev d0 nodad
  for show in 'link show d0' '-n owner link show e0' '-n stranger link show e0'; do
    until ip $show | grep -q 'state UP'; do sleep 0.05; done
  done`;

const beginning = `
  import {execSync} from 'node:child_process';
  import {createIpDriver} from '${source}drivers/ip/address/driver.ts';
  import {parseAddress} from '${source}base/common/ip-address.ts';
  const from = (path) => import('${source}' + path);
  const sh = (line) => execSync(line, {encoding: 'utf8'});
  const lines = [];
  const ip = (name, prefix, more) => ({type: 'ip', rid: 'ip#1', name, address: parseAddress(name),
    device: 'd0', label: null, prefix, checkCarrier: true, ...more});
  const on = (resource, more) => [resource, {service: {name: resource.name, resources: [resource]},
    epoch: 1, deadlineMs: 30000, signal: new AbortController().signal,
    log: (line) => lines.push(line), ...more}];`;

/** Returns what the story returns. It can use the names that `beginning` defines. */
export async function inOwnNetwork<Result>(story: string): Promise<Result> {
  const code = `${beginning}
    console.log(JSON.stringify(await (async () => {${story}})())); process.exit();`;
  const script = `${network}; exec "$0" --input-type=module --eval "$1"`;
  const words = ['--net', '--mount', 'sh', '-c', script, process.execPath, code];
  const {stdout} = await promisify(execFile)('unshare', words, {timeout: 100_000});
  return JSON.parse(stdout) as Result;
}
