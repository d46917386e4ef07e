/** `[ip#N]`: a service IP address, which is added to an interface of the active node. */

import {parseAddress, prefixOfMask, type IpAddress} from '../../../base/common/ip-address.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {instead} from '../../../config/language/generations.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import type {Values} from '../../../config/resources/values.ts';
import {limits} from '../../../base/common/limit-table.ts';

export interface IpResource extends ResourceBase {
  readonly type: 'ip';
  /** The value of `ipname`: an address or a host name. */
  readonly name: string;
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
  /** Whose packets are held back during a start or stop. If absent, those of the shares. */
  readonly holds?: 'none' | 'all' | readonly number[];
  /** If true, a start fails when the interface has no carrier. */
  readonly checkCarrier: boolean;
  /** Set by `wake_clients = no`. */
  readonly leavesClients?: true;
}

export const ipKeys = {
  type: {type: 'choice', choices: ['host'], instead: instead['ip']!, fallback: '`host`'},
  ipname: {type: 'word', fallback: '-', scoped: true},
  ipdev: {type: 'word', fallback: '-', scoped: true},
  netmask: {type: 'word', fallback: 'from the network of `ipdev`', scoped: true},
  hold_clients: {type: 'boolean', fallback: 'those of shares'},
  hold_ports: {type: 'text', fallback: '-'},
  check_carrier: {type: 'boolean', fallback: 'yes', scoped: true},
  wake_clients: {type: 'boolean', fallback: 'yes'},
} as const satisfies KeyTable;

type IpValues = Values<typeof ipKeys & typeof commonKeys>;

/**
 * The maximum length of an interface name on Linux and FreeBSD (IFNAMSIZ without the final NUL).
 */
const deviceCharsMax = limits.service.interfaceChars.most;

export const ipKind = defineKind<IpResource, typeof ipKeys>({
  type: 'ip',
  sections: [{section: 'ip', types: 'any'}],
  holdsData: false,
  keys: ipKeys,
  read: readIp,
  thing: ({address, name}) => address?.text ?? name,
  needs: (_, {facts}) => ({
    programs: [(facts.platform ?? 'linux') === 'linux' ? 'ip' : 'ifconfig', 'ping'],
  }),
  faultInside: () => null,
  // The checksum does not include the interface, because its name may differ between nodes.
  digest: ({name, prefix}) => [name, prefix ?? '-'],
});

function readIp(
  values: IpValues,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<IpResource> | null {
  const name = required(values, 'ipname', options);
  const written = required(values, 'ipdev', options);
  if (name === null || written === null) return null;
  const address = parseAddress(name);
  if (address === null && !isHostName(name)) {
    refuse({values, key: 'ipname', expected: 'an address or a host name', found: name}, options);
    return null;
  }
  const [device = '', alias] = written.split(':');
  if (!isInterface(written)) {
    refuse({values, key: 'ipdev', expected: interfaceName, found: written}, options);
    return null;
  }
  const prefix = readPrefix(values, address, options);
  const holds = readHolds(values, options);
  if (prefix === 'refused' || holds === 'refused') return null;
  const resource: IpResource = {
    ...base,
    type: 'ip',
    name,
    address,
    device,
    label: alias === undefined ? null : written,
    prefix,
    ...(holds === null ? {} : {holds}),
    checkCarrier: values.get('check_carrier') ?? true,
    ...(values.get('wake_clients') === false ? {leavesClients: true} : {}),
  };
  return {resource, startOrder: null, stopOrder: null};
}

function readHolds(
  values: IpValues,
  options: ReadOptions,
): NonNullable<IpResource['holds']> | null | 'refused' {
  const [isOn, text] = [values.get('hold_clients'), values.get('hold_ports')];
  if (isOn === false) return 'none';
  if (text === null) return isOn === true ? 'all' : null;
  const ports = text.split(/\s+/).map((word) => (/^\d+$/.test(word) ? Number(word) : 0));
  if (ports.every((port) => port >= 1 && port <= 65_535)) return [...new Set(ports)];
  refuse({values, key: 'hold_ports', expected: 'ports such as 80 443', found: text}, options);
  return 'refused';
}

function required(values: IpValues, key: 'ipname' | 'ipdev', {report}: ReadOptions): string | null {
  const value = values.get(key);
  if (value === null && !values.has(key)) {
    const message = `[${values.name}] lacks the key "${key}"`;
    const example = key === 'ipname' ? '192.0.2.10' : 'eth0';
    report('HA_CONF_MISSING_KEY', values.place, message, `Write ${key} = ${example}.`);
  }
  return value;
}

function readPrefix(
  values: IpValues,
  address: IpAddress | null,
  options: ReadOptions,
): number | null | 'refused' {
  const text = values.get('netmask');
  if (text === null) return values.has('netmask') ? 'refused' : null;
  const prefix = prefixOfMask(text, address?.family ?? (text.includes('.') ? 4 : 6));
  if (prefix !== null) return prefix;
  const expected =
    address?.family === 6
      ? 'the length of an IPv6 prefix, 1 to 128'
      : 'a mask such as 255.255.255.0, or a prefix length';
  refuse({values, key: 'netmask', expected, found: text}, options);
  return 'refused';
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

function refuse(
  fault: {
    readonly values: IpValues;
    readonly key: keyof typeof ipKeys;
    readonly expected: string;
    readonly found: string;
  },
  {report}: ReadOptions,
): void {
  const {values, key, expected, found} = fault;
  report(
    'HA_CONF_BAD_VALUE',
    values.placeOf(key),
    `"${key}" must be ${expected}, but is ${quote(found)}`,
  );
}
