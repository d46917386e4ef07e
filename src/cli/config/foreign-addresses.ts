/**
 * Finds claimed service addresses that something other than ha puts on this host. Cloud images do
 * that with every address that the provider has assigned to the machine.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {localAddresses} from '../../base/host/own-addresses.ts';
import type {GuestAddress} from '../../base/os/parts/network.ts';
import {system} from '../../base/os/system.ts';
import {collectFindings} from '../../config/findings/collect.ts';
import type {Finding} from '../../config/findings/place.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {isPlainAddress} from '../../drivers/traits.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';

interface HostAddresses {
  readonly up: readonly string[];
  readonly configured: readonly GuestAddress[];
}

const readHost = async (): Promise<HostAddresses> => ({
  up: localAddresses(),
  configured: (await system.network.files?.guestAddresses()) ?? [],
});

/** In these states the daemon has not added the address, and is not about to remove it. */
const idle: readonly string[] = ['STOPPED', 'FROZEN_STOP', 'UNKNOWN'];

export async function foreignAddressFindings(
  config: ClusterConfig,
  {node, view}: {readonly node: NodeName; readonly view: DaemonView | null},
  read = readHost,
): Promise<readonly Finding[]> {
  const claimed = config.services.flatMap(({name: service, nodes, resources}) =>
    resources
      .filter(isPlainAddress)
      .filter(({claim, disabled}) => claim !== undefined && !disabled && nodes.includes(node))
      .map(({address, name, place}) => ({service, text: address?.text ?? name, place})),
  );
  if (claimed.length === 0) return [];
  const {up, configured} = await read();
  const {report, list} = collectFindings();
  const isIdle = (service: string): boolean =>
    view?.services
      .find(({name}) => name === service)
      ?.instances.some((one) => one.node === node && !idle.includes(one.state)) !== true;
  for (const {service, text, place} of claimed) {
    const source = configured.find(({address}) => address === text);
    // Two services may share an address, of which only one runs.
    const isUnused = claimed.every((one) => one.text !== text || isIdle(one.service));
    if (source !== undefined) {
      const message =
        `${source.file} also adds ${text} to this host, so the address comes up even while ` +
        `${service} runs on another node`;
      report('HA_CONF_ADDRESS_FOREIGN', place, message, source.hint);
    } else if (isUnused && up.includes(text)) {
      const message =
        `${text} is up on this host, although no daemon runs ${service} here. If another program ` +
        `has added the address, ${service} does not start automatically`;
      report('HA_CONF_ADDRESS_FOREIGN', place, message);
    }
  }
  return list();
}
