/**
 * Holds on Linux: one table of nftables for each service. A drop in any table is final, so the
 * host's own firewall needs no change. The rules use no connection tracking, which would be turned
 * on for the whole host, and would have to guess the direction of open connections.
 */

import type {Hold} from '../../common/hold.ts';
import type {FilterCommand, Holds} from '../parts/holds.ts';

/** Before connection tracking and NAT, so that the published ports of containers are held too. */
const priority = -310;
const families = {4: {match: 'ip', type: 'ipv4_addr'}, 6: {match: 'ip6', type: 'ipv6_addr'}};

const tableOf = (service: string): string => `inet ha_hold_${service}`;

function nft(lines: readonly string[], ...options: readonly string[]): FilterCommand {
  return {argv: ['nft', ...options, '-f', '-'], input: `${lines.join('\n')}\n`};
}

const syn = 'tcp flags & (syn | ack) == syn';
const to = (protocol: string, ports: readonly number[], rest = ''): readonly string[] =>
  ports.length === 0 ? [] : [`${protocol} dport {${ports.join(', ')}} ${rest}`];

function matchesOf({shares, programs}: Hold): readonly string[] {
  const ofPrograms = programs === 'all' ? [syn] : [to('tcp', programs, syn), to('udp', programs)];
  return [to('tcp', shares), to('udp', shares), ...ofPrograms].flat();
}

/** Each address is the one element of a set, because only an element can have a timeout. */
function linesOf(service: string, all: readonly Hold[], forMs: number): readonly string[] {
  const table = tableOf(service);
  const chain = `${table} clients`;
  // A standby starts without the address, and must not drop what it only routes to the primary.
  const local = `${table} databases`;
  return [
    `add table ${table}`,
    `add chain ${local} {type filter hook input priority ${priority};}`,
    `flush chain ${local}`,
    `add chain ${chain} {type filter hook prerouting priority ${priority};}`,
    `flush chain ${chain}`,
    `add rule ${chain} iif lo accept`,
    ...all.flatMap((hold, index) => {
      const {match, type} = families[hold.address.family];
      const set = `${match}_${index}`;
      return [
        `add set ${table} ${set} {type ${type}; flags timeout;}`,
        `flush set ${table} ${set}`,
        `add element ${table} ${set} {${hold.address.text} timeout ${Math.ceil(forMs / 1_000)}s}`,
        ...matchesOf(hold).map((one) => `add rule ${chain} ${match} daddr @${set} ${one} drop`),
        ...to('tcp', hold.databases, syn).map(
          (one) => `add rule ${local} ${match} daddr @${set} ${one} drop`,
        ),
      ];
    }),
  ];
}

const sample: Hold = {
  address: {family: 4, text: '192.0.2.1'},
  shares: [1],
  programs: 'all',
  databases: [1],
};

export const holds: Holds = {
  hold: (...order) => nft(linesOf(...order)),
  release: (service) => nft([`add table ${tableOf(service)}`, `delete table ${tableOf(service)}`]),
  // No service has this name.
  trial: nft(linesOf('_trial', [sample], 1_000), '--check'),
};
