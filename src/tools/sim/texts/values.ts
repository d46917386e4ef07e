/** The keys that a section can have, by the declarations, and values to try for each. */

import {defaultKeys} from '../../../config/keys.ts';
import type {KeySpec, KeyTable} from '../../../config/read/key-spec.ts';
import {commonKeys} from '../../../config/section/common-keys.ts';
import {urlKeys} from '../../../config/section/url-keys.ts';
import {actionKeysOf, plainActions} from '../../../config/section/action-keys.ts';
import {kindOf, type ResourceConfig} from '../../../drivers/types.ts';

const inUse = (keys: KeyTable): KeyTable =>
  Object.fromEntries(Object.entries(keys).filter(([, {fate}]) => fate === undefined));

export function ownKeysOf(resource: Pick<ResourceConfig, 'type'>): KeyTable {
  return inUse(kindOf(resource).keys);
}

/** The keys that all types have. No simulated server answers a URL. */
export const sharedKeys: KeyTable = Object.fromEntries(
  Object.entries(inUse({...commonKeys, ...actionKeysOf(plainActions)})).filter(
    ([key]) => !Object.hasOwn(urlKeys, key),
  ),
);

const serviceKeyNames = (
  'orchestrate monitor start_timeout stop_timeout restarts suspend_timeout disable priority ' +
  'failure_memory placement'
).split(' ');

/** The keys of `[DEFAULT]` that the operator edits, besides `nodes` and `class`. */
export const serviceKeys: KeyTable = Object.fromEntries(
  Object.entries(defaultKeys).filter(([key]) => serviceKeyNames.includes(key)),
);

/** For the keys whose type does not tell their form. `%` is a number, as in a sample. */
const forms: Readonly<Record<string, string>> = {
  address: '10.0.2.%',
  always_on: 'nodes',
  array: 'array3',
  clients: '10.0.1.%',
  configs_environment: 'A=settings/a%',
  dataset: 'local/d%',
  dev: '/dev/disk%',
  devices: '/dev/null:/dev/in%',
  devs: '/dev/disk%',
  disk: '/dev/lun%',
  dst: 'local/d%|local:d%|/srv/tree%',
  dstfs: '/srv',
  environment: 'A=%',
  expose: '8%%%/tcp',
  gateway: '10.0.0.254',
  hold_ports: '8%%%',
  ipcns: 'host',
  ipname: '10.0.0.%',
  iqn: 'iqn.2026-01.net.example:t%',
  keep_dst: 'hourly=%',
  keep_src: 'hourly=%',
  naa: '60014050000000000000000000000%%%',
  netmask: '25',
  netns: 'host|container#2',
  options: '--inplace',
  opts: '10.0.%.0/24(rw)',
  pairs: 'A%%%:B%%%',
  params: 'state=/run/state%',
  perm: '750',
  dirperm: '750',
  pidns: 'host',
  portals: '10.0.0.%',
  prkey: '0x%',
  provider: 'hetzner ip%',
  read_replicas: 'node2',
  routes: '10.9.%.0/24 via 10.0.0.254',
  rules: 'from 10.9.%.0/24 table 7',
  retcodes: '0:up 1:down',
  run_args: '--memory=%m',
  secrets_environment: 'A=secrets/a%',
  src: 'local/d%|local:d%|/srv/tree%/',
  subvol: 'local:d%',
  symdevs: '000111222333:0A%%%',
  symid: '000111222%%%',
  sysctl: 'net.core.somaxconn=%',
  target: 'nodes drpnodes',
  type: 'heartbeat:Other',
  umask: '027',
  unit: 'unit%.service',
  uuid: '00000000:00000000:00000000:00000%%%',
  volume_mounts: '/srv/folder%:/data',
};

/** The reader decides which of them it takes. */
export function valuesOf(key: string, spec: KeySpec): readonly string[] {
  if ('choices' in spec) return spec.choices;
  if (Object.hasOwn(forms, key)) return forms[key]!.split('|');
  switch (spec.type) {
    case 'boolean':
    case 'inside':
      return ['yes', 'no'];
    case 'duration':
      return [4_000, 20_000].map((ms) => `${Math.min(Math.max(ms, spec.minMs), spec.maxMs)}ms`);
    case 'integer':
      return [1, 2].map((more) => String(Math.min(spec.min + more, spec.max)));
    case 'command':
    case 'verb':
      return ['/opt/command%'];
    case 'path':
    case 'paths':
    case 'file':
      return ['/srv/path%'];
    case 'size':
      return ['%g'];
    case 'schedule':
    case 'period':
      return ['@%'];
    case 'requires':
      return ['ip#1(up,down)', 'container#1(up,down)'];
    default:
      return ['word%'];
  }
}
