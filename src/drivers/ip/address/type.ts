/** `[ip#N]`: a service IP address, which is added to an interface of the active node. */

import {parseAddress, prefixOfMask, type IpAddress} from '../../../base/common/ip-address.ts';
import {instead} from '../../../config/language/generations.ts';
import {
  defineType,
  mustBe,
  type Fields,
  type Reading,
  type Resource,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';
import {claimKeys, claimNeeds, readClaim, type WithClaim} from './config/claim-keys.ts';
import {readRouted, routeKeys, type Routed} from './config/route-keys.ts';

export interface IpResource
  extends Resource<'ip', Pick<typeof keys, 'ipname' | 'check_carrier'>>, WithClaim {
  /** The address. Null if `name` is a host name, which this host must resolve. */
  readonly address: IpAddress | null;
  /** The interface without an alias: `eth0`. */
  readonly device: string;
  /** The alias if `ipdev` has one, such as `eth0:1`. Otherwise null. */
  readonly label: string | null;
  /**
   * The prefix length. If null, it is copied at start from an address in the same network that is
   * already on the interface.
   */
  readonly prefix: number | null;
  /** Whose packets are held back during a start or stop. If absent, those of shares and databases. */
  readonly holds?: 'none' | 'all' | readonly number[];
  /** Set by `wake_clients = no`. */
  readonly leavesClients?: true;
  readonly routes?: Routed['routes'];
  readonly rules?: Routed['rules'];
}

const keys = {
  type: {type: 'choice', choices: ['host'], instead: instead['ip']!},
  ipname: key.word(
    'An IPv4 or IPv6 address, such as `192.0.2.10` or `192.0.2.10/24`, or a host name that the node can resolve.',
    {
      required: '192.0.2.10',
      scoped: true,
      field: 'name',
    },
  ),
  ipdev: key.word(
    'The network interface, such as `eth0`. Add a label, as in `eth0:1`, if older tools need ' +
      'one.',
    {required: 'eth0', scoped: true},
  ),
  netmask: key.word(
    'The netmask, written as `255.255.255.0`, `/24` or `24`. For IPv6, give the prefix length.',
    {otherwise: 'that of the network on `ipdev`', scoped: true},
  ),
  ...routeKeys,
  hold_clients: key.boolean(
    'If `yes`, new TCP connections are [held back](#clients-during-a-start-or-stop) while the ' +
      'service starts or stops. If `no`, no client is held back.',
    {otherwise: 'only clients of shares and of PostgreSQL are held back'},
  ),
  hold_ports: key.text(
    'Holds back new TCP connections and UDP packets only on these ports, for example `53 443`.',
  ),
  check_carrier: key.boolean('If `no`, the resource starts even if the interface has no carrier.', {
    default: true,
    scoped: true,
  }),
  wake_clients: key.boolean(
    'If `no`, the nodes do not exchange the list of connections to this address, and do not ' +
      '[wake its clients](#connected-clients) after a takeover.',
    {default: true},
  ),
  ...claimKeys,
} as const;

/**
 * The maximum length of an interface name on Linux and FreeBSD (IFNAMSIZ without the final NUL).
 */
const deviceCharsMax = limits.service.interfaceChars.most;

export const ipKind: ResourceKind<IpResource> = defineType({
  type: 'ip',
  sections: [{section: 'ip', types: 'any'}],
  holdsData: false,
  keys,
  read,
  inClone: ({address, name}) => address?.text ?? name,
  needs(resource, {facts}) {
    const {scripts, programs} = claimNeeds(resource);
    const lister = (facts.platform ?? 'linux') === 'linux' ? 'ip' : 'ifconfig';
    return {scripts, programs: [lister, 'ping', ...programs]};
  },
  checkHost(resources, {addressRemovers}, report) {
    for (const [device, {manager, hint}] of addressRemovers ?? []) {
      const first = resources.find((one) => one.device === device && !one.encap);
      const message = `${manager} removes the service addresses when it configures ${device} again`;
      if (first !== undefined) report('HA_CONF_ADDRESS_MANAGED', first.place, message, hint);
    }
  },
  faultInside: () => null,
  // The checksum does not include the interface, because its name may differ between nodes.
  digest: ({name, prefix, claim}) => [name, prefix ?? '-', ...(claim ? ['claimed'] : [])],
  hostInterface: ({device}) => device,
  trackedInterface: ({device, checkCarrier}) => (checkCarrier ? device : null),
});

function read(
  {name: written, ipdev, checkCarrier, wakeClients}: Settings<typeof keys>,
  reading: Reading<typeof keys>,
): Fields<IpResource> | null {
  const [name = '', mask] = written.split(/\/(.*)/);
  const address = parseAddress(name);
  if (address === null && !isHostName(name)) {
    return reading.refuse('ipname', mustBe('ipname', 'an address or a host name', name));
  }
  if (!isInterface(ipdev)) return reading.refuse('ipdev', mustBe('ipdev', interfaceName, ipdev));
  const [prefix, holds] = [readPrefix(address, mask, reading), readHolds(reading)];
  const claim = readClaim(reading);
  if (prefix === null || holds === null || claim === null) return null;
  const [device = '', alias] = ipdev.split(':');
  const label = alias === undefined ? null : ipdev;
  const fields = {name, address, device, label, ...prefix, ...holds, checkCarrier, ...claim};
  const routed = readRouted(address, reading);
  return routed && {...fields, ...(!wakeClients && {leavesClients: true}), ...routed};
}

function readHolds({values, refuse}: Reading<typeof keys>): Pick<IpResource, 'holds'> | null {
  const [isOn, text] = [values.get('hold_clients'), values.get('hold_ports')];
  if (isOn === false) return {holds: 'none'};
  if (text === null) return isOn === true ? {holds: 'all'} : {};
  const ports = text.split(/\s+/).map((word) => (/^\d+$/.test(word) ? Number(word) : 0));
  if (ports.every((port) => port >= 1 && port <= 65_535)) return {holds: [...new Set(ports)]};
  return refuse('hold_ports', mustBe('hold_ports', 'ports such as 80 443', text));
}

/** `mask` is what follows a slash in `ipname`. The key `netmask` must not contradict it. */
function readPrefix(
  address: IpAddress | null,
  mask: string | undefined,
  {values, refuse}: Reading<typeof keys>,
): Pick<IpResource, 'prefix'> | null {
  const prefixOf = (text: string): number | null =>
    prefixOfMask(text, address?.family ?? (text.includes('.') ? 4 : 6));
  const netmask = values.get('netmask');
  if (netmask === null && values.has('netmask')) return null;
  const text = netmask ?? mask;
  if (text === undefined) return {prefix: null};
  const prefix = prefixOf(text);
  if (prefix !== null && (mask === undefined || prefixOf(mask) === prefix)) return {prefix};
  if (prefix !== null)
    return refuse('netmask', mustBe('netmask', `/${mask}, as in "ipname"`, text));
  const expected =
    address?.family === 6
      ? 'the length of an IPv6 prefix, 1 to 128'
      : 'a mask such as 255.255.255.0, or a prefix length';
  return netmask === null
    ? refuse(
        'ipname',
        mustBe('ipname', `an address, a slash and ${expected}`, values.get('ipname')!),
      )
    : refuse('netmask', mustBe('netmask', expected, text));
}

/** Describes a valid interface name, for the error message when `isInterface` refuses one. */
export const interfaceName = `the name of an interface, at most ${deviceCharsMax} characters`;

/**
 * True for the name of an interface, such as `eth0`, with or without an alias, such as `eth0:1`.
 */
export function isInterface(text: string): boolean {
  return (
    /^[A-Za-z0-9][A-Za-z0-9._-]*(?::[A-Za-z0-9]+)?$/.test(text) && text.length <= deviceCharsMax
  );
}

/**
 * True for a valid host name. A text whose last dot-separated part is a number is refused: host
 * names never end that way (RFC 1123, 2.1), so it must be a mistyped IP address.
 */
export function isHostName(text: string): boolean {
  if (/(?:^|\.)\d+$/.test(text)) return false;
  return text.length <= 253 && /^[A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?$/.test(text);
}
