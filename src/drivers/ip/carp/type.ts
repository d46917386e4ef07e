/**
 * `[ip#N]` with `type = carp`: an address that clients reach through CARP, on the node that runs
 * the service. The daemon decides which node answers. It never relies on an election by CARP,
 * because the election does not prove that the other node has stopped the service.
 */

import {parseAddress, prefixOfMask, type IpAddress} from '../../../base/common/ip-address.ts';
import {interfaceName, isInterface} from '../address/type.ts';
import {
  defineType,
  mustBe,
  type Resource,
  type ResourceKind,
} from '../../../config/resources/kind.ts';
import {key} from '../../../config/read/key.ts';

/**
 * The default `advskew` of the active node. On FreeBSD every CARP group begins with `advskew` 0,
 * and the daemon sets the configured value when it starts the resource. The default is not 0, so
 * that a probe can tell from the value whether the daemon has started the resource.
 */
const advskewDefault = 1;
/**
 * The highest `advskew` allowed for the active node. CARP prefers the node with the lowest value,
 * so this must be below the 240 that passive nodes use. Passive nodes can not use more than 240,
 * because FreeBSD lowers higher values to 240.
 */
const advskewMax = 239;

/** Where FreeBSD defines its groups of CARP. */
export const rcConfPath = '/etc/rc.conf';

const keys = {
  ipname: key.address('The address, the same on all nodes.', {
    required: '192.0.2.10',
    ownOnly: true,
  }),
  ipdev: key.word('Interface; before FreeBSD 10 the interface of the group, `carp0`.', {
    required: 'eth0',
    scoped: true,
    field: 'device',
    check: (name: string) =>
      isInterface(name) && !name.includes(':') ? null : mustBe('ipdev', interfaceName, name),
  }),
  vhid: key.integer('Number of the group. No other CARP or VRRP group in the network may use it.', {
    range: [1, 255],
    required: '1',
    ownOnly: true,
  }),
  password_file: key.path('Its first line is the password of the group. Only Linux needs it.', {
    scoped: true,
  }),
  netmask: key.word('Netmask of the address that ucarp adds.', {default: '32'}),
  advbase: key.integer('Seconds between two advertisements of ucarp.', {
    range: [1, 255],
    default: 1,
  }),
  advskew: key.integer(
    'Added delay in 1/256 s while the service runs here. The smaller value wins. It must ' +
      'differ from the one in `rc.conf`.',
    {range: [0, advskewMax], default: advskewDefault, scoped: true},
  ),
};

export interface CarpResource extends Resource<'ip.carp', Omit<typeof keys, 'ipname' | 'netmask'>> {
  readonly address: IpAddress;
  readonly prefix: number;
}

export const carpKind: ResourceKind<CarpResource> = defineType({
  type: 'ip.carp',
  holdsData: false,
  keys,
  read({ipname, netmask, passwordFile, ...settings}, {refuse}) {
    const [address, prefix] = [parseAddress(ipname), prefixOfMask(netmask, 4)];
    if (prefix !== null) return address && {address, ...settings, prefix, passwordFile};
    const expected = 'a mask such as 255.255.255.0, or a prefix length';
    return refuse('netmask', mustBe('netmask', expected, netmask));
  },
  needs: ({passwordFile}, {facts}) => ({
    secrets: passwordFile === null ? [] : [passwordFile],
    texts: [rcConfPath],
    programs: facts.platform === 'freebsd' ? ['ifconfig', 'sysctl'] : ['ucarp', 'ip'],
  }),
  digest: ({address, vhid, advbase, prefix}) => [address.text, vhid, advbase, prefix],
});
