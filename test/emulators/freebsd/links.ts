/** The interfaces of Linux below an emulated FreeBSD. */

import {execFileSync} from 'node:child_process';

export interface Link {
  readonly ifname: string;
  readonly flags: readonly string[];
  readonly address: string;
  readonly addr_info: readonly {readonly local: string; readonly prefixlen: number}[];
}

/** boot.ts takes it from the PATH. */
export const ipProgram = '/run/linux/ip';

export function ip(...words: readonly string[]): string {
  return execFileSync(ipProgram, words, {encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe']});
}

/** With their addresses of IPv4. */
export function readLinks(): readonly Link[] {
  return (JSON.parse(ip('-j', 'addr', 'show')) as Link[])
    .filter(({flags}) => flags.includes('BROADCAST'))
    .map((link) => ({...link, addr_info: link.addr_info.filter(({local}) => local.includes('.'))}));
}

export const hasLink = ({flags}: Link): boolean => flags.includes('LOWER_UP');

/** The first three parts of an address: all networks of the tests are /24. */
export const networkOf = (address: string): string => address.replace(/\.\d+$/, '');
