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
} from '../../../config/declare/kind.ts';
import {key} from '../../../config/read/key.ts';
import type {HostFacts} from '../../../config/host-facts.ts';
import type {Report} from '../../../config/findings/findings.ts';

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
const rcConfPath = '/etc/rc.conf';

const keys = {
  ipname: key.address('The virtual address. It is the same on all nodes.', {
    required: '192.0.2.10',
    ownOnly: true,
  }),
  ipdev: key.word(
    "The network interface. Before FreeBSD 10, name the CARP group's own interface, such as " +
      '`carp0`.',
    {
      required: 'eth0',
      scoped: true,
      field: 'device',
      check: (name: string) =>
        isInterface(name) && !name.includes(':') ? null : mustBe('ipdev', interfaceName, name),
    },
  ),
  vhid: key.integer(
    'The ID of the CARP group. No other CARP or VRRP group on the network may use it.',
    {range: [1, 255], required: '1', ownOnly: true},
  ),
  password_file: key.path(
    "A file whose first line is the CARP group's password. It is needed only on Linux.",
    {scoped: true},
  ),
  netmask: key.word('The netmask with which ucarp adds the address.', {default: '32'}),
  advbase: key.integer("The interval between ucarp's advertisements, in seconds.", {
    range: [1, 255],
    default: 1,
  }),
  advskew: key.integer(
    'The delay that is added to advertisements while the service runs on this node, in units ' +
      'of 1/256 s. The host with the lowest value wins the election. The value must differ ' +
      'from the one in `rc.conf`.',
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
  hostInterface: ({device}) => device,
  trackedInterface: ({device}) => device,
  checkHost,
});

function checkHost(all: readonly CarpResource[], facts: HostFacts, report: Report): void {
  const rcConf = facts.texts?.get(rcConfPath);
  for (const resource of all) {
    if (typeof rcConf === 'string') checkSkew(resource, rcConf, report);
    const {rid, place, passwordFile} = resource;
    if (facts.platform === 'freebsd' || passwordFile !== null) continue;
    const lacks = `[${rid}] lacks the key "password_file": ucarp needs a password`;
    report('HA_CONF_MISSING_KEY', place, lacks, 'Write password_file = /etc/ha/carp.password.');
  }
}

/** Reports an advskew in rc.conf that wins against the active node. */
function checkSkew(
  {rid, address, vhid, advskew}: CarpResource,
  text: string,
  report: Report,
): void {
  const lines = text.split('\n').map((line) => line.replace(/(?:^|\s)#.*/, '').split(/[\s"'/=]+/));
  const after = (words: readonly string[], word: string): number =>
    words.includes(word) ? Number(words[words.indexOf(word) + 1]) : 0;
  // rc.conf is a script, so the last line counts.
  const index = lines.findLastIndex(
    (words) => words.includes(address.text) && after(words, 'vhid') === vhid,
  );
  const atBoot = index === -1 ? Infinity : after(lines[index]!, 'advskew');
  if (!(atBoot <= advskew)) return;
  const message =
    `${rid}: after a boot ${address.text} has advskew ${atBoot} here, so this node can take ` +
    `the address from the active one, which has ${advskew}`;
  const hint = `Write advskew ${advskew < 100 ? 100 : 240} in this line.`;
  report('HA_CONF_CARP_SKEW', {file: rcConfPath, line: index + 1}, message, hint);
}
