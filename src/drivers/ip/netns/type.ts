/**
 * `[ip#N]` with `type = netns` or `type = cni`: an IP address for a container.
 * - `netns`: ha creates an interface in the container's network namespace, and sets the address.
 * - `cni`: the container engine attaches the container to a network, and assigns the address.
 */

import {resourceId, type ResourceId} from '../../../base/common/ids.ts';
import {parseAddress, prefixOfMask, type IpAddress} from '../../../base/common/ip-address.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {ResourceBase} from '../../../config/declare/base.ts';
import {interfaceName, isHostName, isInterface} from '../address/type.ts';
import {
  defineType,
  mustBe,
  type Fields,
  type Reading,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {reportMissing} from '../../../config/declare/missing-key.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';

export interface ContainerAddress extends ResourceBase {
  readonly type: 'ip.netns';
  /** The container that gets the address. */
  readonly container: ResourceId;
  /**
   * The docker or podman network that the container joins, and the ports that it publishes. Null if
   * ha creates the interface itself (see `plug`).
   */
  readonly joined: {readonly network: string; readonly ports: readonly string[]} | null;
  readonly plug: Plug | null;
}

/** A network interface that ha creates inside the container when the resource starts. */
export interface Plug {
  /** The configured IP address or host name. A name is resolved on the host. */
  readonly name: string;
  /** The IPv4 address. Null if this host must resolve `name`. */
  readonly address: IpAddress | null;
  /**
   * The prefix length. If null, it is taken from the network on `device` that contains the address.
   */
  readonly prefix: number | null;
  readonly gateway: IpAddress | null;
  /** An interface of the host: a bridge, or the parent of the new interface. */
  readonly device: string;
  /**
   * How the interface is attached. `auto` means `bridge` if `device` is a bridge, else `macvlan`.
   */
  readonly mode: PlugMode;
  /** The name of the interface in the container. Null for the first free one, such as `eth0`. */
  readonly inside: string | null;
}

export const plugModes = ['auto', 'bridge', 'macvlan', 'ipvlan-l2'] as const;
export type PlugMode = (typeof plugModes)[number];

const note = {type: 'text', scoped: true, fate: 'unused'} as const;
const refused = {type: 'text', scoped: true, fate: 'refused'} as const;

const keys = {
  type: {type: 'choice', choices: ['netns', 'docker', 'cni']},
  netns: key.word('The container that gets the address, such as `container#0`.', {
    required: 'container#0',
    scoped: true,
  }),
  ipname: key.word('An IPv4 or IPv6 address, or a host name that the node can resolve.', {
    scoped: true,
  }),
  ipdev: key.word(
    "A bridge on the host, or the host interface that becomes the parent of the container's " +
      'interface.',
    {scoped: true},
  ),
  netmask: key.word(
    'The netmask, written as `255.255.255.0` or `24`. For IPv6, give the prefix length.',
    {otherwise: 'that of the network on `ipdev`', scoped: true},
  ),
  gateway: key.word('The default gateway inside the container.', {scoped: true}),
  mode: key.choice(
    'How the container is connected to `ipdev`. `auto` selects `bridge` if `ipdev` is a ' +
      'bridge, and `macvlan` otherwise.',
    {
      choices: plugModes,
      instead: {
        'dedicated': 'Write mode = macvlan. In that mode, the interface stays on the host.',
        'ovs': 'Write the name of a Linux bridge in "ipdev".',
        'ipvlan-l3': 'Write ipvlan-l2.',
        'ipvlan-l3s': 'Write ipvlan-l2.',
      },
      default: 'auto',
      scoped: true,
    },
  ),
  nsdev: key.word('The name of the interface inside the container.', {
    otherwise: 'the first free name of `eth0`, `eth1` and so on',
    scoped: true,
  }),
  network: key.word('With `type = cni`, the name of a docker or podman network.', {
    default: 'default',
    otherwise: "the container engine's default network",
    scoped: true,
  }),
  expose: key.text(
    'With `type = cni`, the ports to publish, such as `443/tcp:8443`. The second port is the ' +
      'one on the host. An entry without it publishes nothing.',
    {scoped: true},
  ),
  del_net_route: {...note, type: 'boolean'},
  macaddr: refused,
  vlan_tag: refused,
} as const;

export const containerAddressKind: ResourceKind<ContainerAddress> = defineType({
  type: 'ip.netns',
  sections: [{section: 'ip', types: ['netns', 'docker', 'cni']}],
  holdsData: false,
  inClone: ({plug}) => plug === null || (plug.address?.text ?? plug.name),
  keys,
  read,
  needs: ({plug}) => ({programs: plug === null ? [] : ['ip', 'nsenter']}),
  digest: ({container, plug}) => [container, plug?.name ?? ''],
  hostInterface: ({plug}) => plug?.device ?? null,
});

function read(
  {netns, network}: Settings<typeof keys>,
  reading: Reading<typeof keys>,
): Fields<ContainerAddress> | null {
  const {values} = reading;
  if (!/^container#[\w.-]+$/.test(netns)) {
    const message = `the key "netns" must name a section [container#N], not ${quote(netns)}`;
    return reading.refuse('netns', {message, hint: 'Write netns = container#0.'});
  }
  const container = resourceId(netns);
  // As in OpenSVC 3, a section that has `network`, but neither `ipname` nor `ipdev`, is treated
  // like `type = cni`: the container engine assigns the address.
  const isAssigned = values.has('network') && !values.has('ipname') && !values.has('ipdev');
  if (values.get('type') === 'cni' || isAssigned) {
    const ports = portsOf(reading);
    return ports && {container, joined: {network, ports}, plug: null};
  }
  const plug = plugOf(reading);
  return plug && {container, joined: null, plug};
}

/**
 * Reads the ports to publish, in OpenSVC's form `443/tcp:8443` (container port, then host port). An
 * entry without a host port is not published. OpenSVC uses such entries only for its DNS.
 */
function portsOf({values, report}: Reading<typeof keys>): readonly string[] | null {
  const words = (values.get('expose') ?? '').split(/\s+/).filter((word) => word !== '');
  const ports = words.map((word) => /^(\d{1,5})\/(tcp|udp)(?::(\d{1,5}))?$/.exec(word));
  const odd = ports.findIndex((port) => port === null);
  if (odd === -1) {
    const inner = ports.find((port) => port![3] === undefined);
    if (inner != null) {
      const message = `${inner[0]} in "expose" has no effect, because the host port is missing`;
      const hint = `To publish it on the host, write ${inner[0]}:${inner[1]}.`;
      report('HA_CONF_NOT_USED', values.placeOf('expose'), message, hint);
    }
    const published = ports.filter((port) => port![3] !== undefined);
    return published.map((port) => `${port![3]}:${port![1]}/${port![2]}`);
  }
  const found = `but contains ${quote(words[odd]!)}`;
  const message = `"expose" must list ports as CONTAINER_PORT/tcp:HOST_PORT, ${found}`;
  report('HA_CONF_BAD_VALUE', values.placeOf('expose'), message, 'Write expose = 443/tcp:8443.');
  return null;
}

function plugOf({values, report, refuse}: Reading<typeof keys>): Plug | null {
  reportMissing(values, 'ipname', '192.0.2.10', {report});
  reportMissing(values, 'ipdev', 'br0', {report});
  const [name, device] = [values.get('ipname'), values.get('ipdev')];
  const mask = values.get('netmask');
  if (name === null || device === null || (mask === null && values.has('netmask'))) return null;
  const bad = (which: keyof typeof keys, expected: string): null =>
    refuse(which, mustBe(which, expected, String(values.get(which))));
  const address = parseAddress(name);
  if (address === null && !isHostName(name)) return bad('ipname', 'an address or a host name');
  const family = address?.family ?? (mask?.includes('.') === true ? 4 : 6);
  const prefix = mask === null ? null : prefixOfMask(mask, family);
  if (prefix === null && mask !== null)
    return bad('netmask', 'a mask such as 255.255.255.0, or a prefix length');
  if (!isInterface(device)) return bad('ipdev', interfaceName);
  const inside = values.get('nsdev');
  if (inside !== null && !isInterface(inside)) return bad('nsdev', interfaceName);
  const router = values.get('gateway');
  const gateway = router === null ? null : parseAddress(router);
  if (router !== null && gateway?.family !== (address ?? gateway)?.family) {
    return bad('gateway', 'an address of the same family (IPv4 or IPv6) as ipname');
  }
  const mode = values.get('mode');
  return {name, address, prefix, gateway, device, mode, inside};
}
