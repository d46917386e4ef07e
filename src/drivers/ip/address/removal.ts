/**
 * Builds the command that removes one address without affecting the others on the interface.
 *
 * When the primary address of a subnet is removed, Linux also removes the secondary addresses and
 * the routes that depend on them, unless the sysctl `promote_secondaries` is on. So this module
 * switches the sysctl on when needed, and leaves it on for later removals.
 *
 * If the sysctl can not be changed, a single child process removes the address and at once restores
 * the others. That process finishes the job even if the daemon is killed meanwhile.
 */

import {readFile, writeFile} from 'node:fs/promises';
import {sameNetwork, type IpAddress} from '../../../base/common/ip-address.ts';
import {run} from '../../../base/host/run.ts';
import {system} from '../../../base/os/system.ts';
import type {Held} from '../../kit/network/interfaces.ts';
import type {Glimpse} from '../../kit/network/read-interfaces.ts';
import {switchOf} from '../../../base/os/linux/network-files.ts';
import {succeeded} from '../../kit.ts';

export interface Removal {
  readonly argv: readonly string[];
  /** The text that the command reads from standard input. */
  readonly input?: string;
}

/** The command that an operator can type if the address is still there after a stop. */
export function removalByHand(
  address: IpAddress,
  {device, prefix, leads = false}: Partial<Glimpse> & Pick<Glimpse, 'device' | 'prefix'>,
): {readonly removal?: string} {
  if (prefix === null) return {};
  const removal = system.network.deleteCommand({address, prefix, device}).join(' ');
  if (system.name !== 'linux' || address.family !== 4 || !leads) return {removal};
  return {removal: `sysctl -w net/ipv4/conf/${device}/promote_secondaries=1 && ${removal}`};
}

/** Time limit for each command that lists the addresses or the routes of the interface, ms. */
const listMs = 5_000;

/**
 * Returns the command that removes the address. Linux removes the secondary addresses of a subnet
 * together with the primary one, unless the sysctl `promote_secondaries` is on. If other addresses
 * are at risk, this function switches the sysctl on. If that fails, the returned command also adds
 * those addresses and their routes again. Either measure is reported through `log`.
 */
export async function removalOf(found: Held, log: (line: string) => void): Promise<Removal> {
  const {at, held} = found;
  const place = {address: held.address, prefix: held.prefix, device: at.name};
  const alone = {argv: system.network.deleteCommand(place)};
  if (system.name !== 'linux') return alone;
  const others = dependents(found);
  if (others.length === 0) return alone;
  const file = switchOf(at.name);
  if ((await isOn(file)) || (await isOn(switchOf('all')))) return alone;
  try {
    await writeFile(file, '1');
    log(
      `${file} was set to 1, because otherwise ${others.join(', ')} would be removed ` +
        `together with ${held.address.text}`,
    );
    return alone;
  } catch (error) {
    log(`${file} cannot be written: ${(error as NodeJS.ErrnoException).code ?? String(error)}`);
  }
  const back = [...(await addressLines(found)), ...(await routeLines(found))];
  log(
    `when ${held.address.text} is removed, Linux also removes the secondary addresses of its ` +
      `subnet (${others.join(', ')}), so ha adds them again immediately`,
  );
  const lines = [alone.argv.slice(1).join(' '), ...back];
  return {argv: ['ip', '-force', '-batch', '-'], input: `${lines.join('\n')}\n`};
}

async function isOn(file: string): Promise<boolean> {
  try {
    return (await readFile(file, 'utf8')).trim() !== '0';
  } catch {
    // The setting can not be read, for example because the interface was removed. Treat it as off.
    // The caller then tries to switch the setting on, and reports the error if that write fails.
    return false;
  }
}

/** Returns the other addresses that Linux would remove together with the address `held`. */
export function dependents({at, held}: Held): readonly string[] {
  if (held.secondary) return [];
  return at.addresses
    .filter((one) => one.secondary && one.prefix === held.prefix)
    .filter((one) => sameNetwork(one.address, held.address, held.prefix))
    .map((one) => one.address.text);
}

interface ListedAddress {
  readonly local: string;
  readonly prefixlen: number;
  readonly address?: string;
  readonly broadcast?: string;
  readonly scope: string;
  readonly label?: string;
  readonly metric?: number;
  readonly noprefixroute?: boolean;
  readonly valid_life_time: number;
  readonly preferred_life_time: number;
}

/** The number that `ip -j` prints for an unlimited lifetime. */
const forever = 4_294_967_295;

/**
 * Returns the commands that restore the secondary addresses, which Linux removes together with the
 * primary address.
 */
async function addressLines(found: Held): Promise<readonly string[]> {
  const device = found.at.name;
  const text = await listed(['ip', '-j', '-4', 'addr', 'show', 'dev', device]);
  const [link] = JSON.parse(text || '[]') as {readonly addr_info?: readonly ListedAddress[]}[];
  const lost = new Set(dependents(found));
  const lines = (link?.addr_info ?? []).filter(({local}) => lost.has(local));
  return lines.map((one) => {
    const local = `${one.local}/${one.prefixlen}`;
    const peer = `${one.local} peer ${one.address}/${one.prefixlen}`;
    const isLasting = one.valid_life_time === forever;
    const life = `valid_lft ${one.valid_life_time} preferred_lft ${one.preferred_life_time}`;
    return [
      `addr add ${one.address === undefined ? local : peer}`,
      one.broadcast === undefined ? '' : `broadcast ${one.broadcast}`,
      `scope ${one.scope}`,
      one.label === undefined ? '' : `label ${one.label}`,
      one.metric === undefined ? '' : `metric ${one.metric}`,
      isLasting ? '' : life,
      one.noprefixroute === true ? 'noprefixroute' : '',
      `dev ${device}`,
    ]
      .filter((part) => part !== '')
      .join(' ');
  });
}

/** Words that ip(8) prints for a route, but does not accept as arguments. */
const shownOnly = /\s(?:linkdown|dead|offload|rt_offload|trap|rt_trap|notify)\b/g;

/**
 * Returns the commands that restore the routes of the interface, because removing the address also
 * removes some routes. Two kinds of routes are left out: those that the kernel restores itself, and
 * those whose source is the removed address.
 */
async function routeLines({at: {name}, held}: Held): Promise<readonly string[]> {
  const text = await listed(['ip', '-4', 'route', 'show', 'table', 'all', 'dev', name]);
  const made = text.split('\n').filter((line) => line.trim() !== '' && !/proto kernel/.test(line));
  const own = ` src ${held.address.text} `;
  return made
    .filter((line) => !`${line} `.includes(own))
    .map((line) => `route replace ${line.replaceAll(shownOnly, '').trim()} dev ${name}`);
}

/** Returns the output of the command, or an empty text if the command failed. */
async function listed(argv: readonly string[]): Promise<string> {
  const result = await run({argv, deadlineMs: listMs});
  return succeeded(result) ? result.stdout : '';
}
