/**
 * Checks that the server listens where its clients and standbys connect. PostgreSQL binds its
 * addresses only at startup, and it starts before the service address is added to the node. It can
 * therefore accept connections on that address only if it listens on all addresses.
 *
 * src/drivers/listening makes a similar check for every service. This one can be stricter, because
 * it knows the server's port and setting.
 */

import {lookup} from 'node:dns/promises';
import {familyOf} from '../../../base/common/families.ts';
import {parseAddress, type IpAddress} from '../../../base/common/ip-address.ts';
import {fixedPath} from '../../../base/host/fixed-path.ts';
import {system} from '../../../base/os/system.ts';
import {servesOtherwise} from '../../listening/layer.ts';
import {isLoopback, receivesOn} from '../../listening/rules.ts';
import {createSurvey} from '../../listening/survey.ts';
import {onDisk} from './files.ts';
import type {Postmaster} from './postmaster.ts';
import {listIn} from './config/loading.ts';
import type {Server} from './server.ts';

/** Returns the service's IP addresses or host names, as they are written in the service file. */
export function serviceAddresses({context}: Server): readonly string[] {
  return context.service.resources.flatMap((one) => {
    if (one.disabled || one.encap) return [];
    if (one.type === 'ip') return [one.address?.text ?? one.name];
    return one.type === 'ip.carp' ? [one.address.text] : [];
  });
}

/**
 * Resolves a host name, or returns null if that fails. The address's own resource reports the
 * failure.
 */
async function resolved(name: string): Promise<IpAddress | null> {
  const found = await onDisk(`resolve ${name}`, () => lookup(name)).catch(() => null);
  return parseAddress(found?.address ?? '');
}

/**
 * Returns an error text if the server does not listen where clients or standbys connect. Returns
 * null if it does, or if the system cannot list its sockets. `setting` is `listen_addresses`.
 */
export async function listeningFault(
  server: Server,
  here: Postmaster,
  setting: string,
): Promise<string | null> {
  if (listIn(setting).includes('*')) return null;
  const listeners = await system.network.connections?.tcpListeners();
  if (!listeners) return null;
  const bound = listeners.filter(({port}) => port === here.port);
  const wanted = serviceAddresses(server);
  const unbound: string[] = [];
  for (const text of wanted) {
    const address = parseAddress(text) ?? (await resolved(text));
    if (address !== null && !bound.some(receivesOn([address]))) unbound.push(text);
  }
  // An address that `listen_addresses` names must be bound.
  const namedButUnbound = unbound.find((text) => listIn(setting).includes(text));
  // At least one service address must be bound, unless clients connect to another program.
  const isClosedToClients = isOnlyApplication(server) && unbound.length === wanted.length;
  // The standbys cannot connect to a loopback address, unless they are told to use that address.
  const told = parseAddress(server.resource.addresses.get(server.node) ?? '');
  const isClosedToStandbys =
    server.others.length > 0 &&
    bound.every(isLoopback) &&
    !(told && bound.some(receivesOn([told])));
  const missed =
    namedButUnbound ??
    (isClosedToClients ? unbound[0] : undefined) ??
    (isClosedToStandbys ? 'the network' : undefined);
  if (missed === undefined) return null;
  return (
    `PostgreSQL does not listen on ${missed}. Set listen_addresses = '*', and run ` +
    `"ha restart ${server.context.service.name}"`
  );
}

/**
 * True if no client can reach the server on a service address, not even through a proxy or a rule
 * of the firewall. The general check would say the same, but it first waits for a server that may
 * still open its port, which PostgreSQL never does.
 */
export async function isUnreachable(server: Server, here: Postmaster): Promise<boolean> {
  const {connections} = system.network;
  const enabled = server.context.service.resources.filter(({disabled}) => !disabled);
  if (!connections || !isOnlyApplication(server) || enabled.some(servesOtherwise)) return false;
  const addresses = await Promise.all(
    serviceAddresses(server).map(async (text) => parseAddress(text) ?? resolved(text)),
  );
  if (addresses.length === 0 || !addresses.every((one) => one !== null)) return false;
  const survey = createSurvey(connections, fixedPath);
  const misplaced = await survey({
    addresses,
    isStandby: false,
    sinceMs: 0,
    memory: {},
    pids: async () => [here.pid],
    neighbours: async () => [],
  });
  return misplaced.length > 0;
}

/** False if the service also has a pooler or an application, to which clients may connect. */
function isOnlyApplication({context}: Server): boolean {
  return context.service.resources.every(
    ({type}) => type === 'app.postgresql' || !['app', 'container'].includes(familyOf(type)),
  );
}
