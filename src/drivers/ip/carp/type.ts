/**
 * `[ip#N]` with `type = carp`: an address that clients reach through CARP, on the node that runs
 * the service. The daemon decides which node answers. It never relies on an election by CARP,
 * because the election does not prove that the other node has stopped the service.
 */

import {parseAddress, prefixOfMask, type IpAddress} from '../../../base/common/ip-address.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {interfaceName, isInterface} from '../address/type.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface CarpResource extends ResourceBase {
  readonly type: 'ip.carp';
  /** The IPv4 address that clients use. */
  readonly address: IpAddress;
  /**
   * The interface, such as `eth0`. On FreeBSD before 10 this is the CARP interface, such as
   * `carp0`.
   */
  readonly device: string;
  /** Virtual host ID of the CARP group, 1 to 255. */
  readonly vhid: number;
  /** Seconds between two advertisements. */
  readonly advbase: number;
  /**
   * CARP's advertisement skew while this node runs the service, in 1/256 s. It is added to the
   * interval between advertisements.
   */
  readonly advskew: number;
  readonly prefix: number;
  /**
   * A file whose first line is the CARP group's password. Null if the password is already
   * configured in the operating system.
   */
  readonly passwordFile: string | null;
}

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

const carpKeys = {
  type: {type: 'choice', choices: ['carp'], fallback: '-'},
  ipname: {type: 'address', fallback: '-', ownOnly: true},
  ipdev: {type: 'word', fallback: '-', scoped: true},
  vhid: {type: 'integer', min: 1, max: 255, fallback: '-', ownOnly: true},
  password_file: {type: 'path', fallback: '-', scoped: true},
  netmask: {type: 'word', fallback: '32'},
  advbase: {type: 'integer', min: 1, max: 255, fallback: '1'},
  advskew: {type: 'integer', min: 0, max: advskewMax, fallback: '1', scoped: true},
} as const satisfies KeyTable;

export const carpKind = defineKind<CarpResource, typeof carpKeys>({
  type: 'ip.carp',
  sections: [{section: 'ip', types: ['carp']}],
  holdsData: false,
  keys: carpKeys,
  read: readCarp,
  needs: ({passwordFile}, {facts}) => ({
    secrets: passwordFile === null ? [] : [passwordFile],
    texts: [rcConfPath],
    programs: facts.platform === 'freebsd' ? ['ifconfig', 'sysctl'] : ['ucarp', 'ip'],
  }),
  digest: ({address, vhid, advbase, prefix}) => [address.text, vhid, advbase, prefix],
});

function readCarp(
  values: Values<typeof carpKeys & typeof commonKeys>,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<CarpResource> | null {
  const address = parseAddress(values.get('ipname') ?? '');
  const device = values.get('ipdev');
  const vhid = values.get('vhid');
  if (address === null || device === null || vhid === null) {
    reportMissing(values, 'ipname', '192.0.2.10', options);
    reportMissing(values, 'ipdev', 'eth0', options);
    reportMissing(values, 'vhid', '1', options);
    return null;
  }
  const mask = values.get('netmask') ?? '32';
  const prefix = prefixOfMask(mask, 4);
  const refuse = (key: 'ipdev' | 'netmask', expected: string, found: string): null => {
    const message = `"${key}" must be ${expected}, but is ${quote(found)}`;
    options.report('HA_CONF_BAD_VALUE', values.placeOf(key), message);
    return null;
  };
  if (!isInterface(device) || device.includes(':')) {
    return refuse('ipdev', interfaceName, device);
  }
  if (prefix === null) {
    return refuse('netmask', 'a mask such as 255.255.255.0, or a prefix length', mask);
  }
  const resource: CarpResource = {
    ...base,
    type: 'ip.carp',
    address,
    device,
    vhid,
    advbase: values.get('advbase') ?? 1,
    advskew: values.get('advskew') ?? advskewDefault,
    prefix,
    passwordFile: values.get('password_file'),
  };
  return {resource, startOrder: null, stopOrder: null};
}
