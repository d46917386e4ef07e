/** The driver of `[ip#N]`. It also has addresses announced that were up before this daemon. */

import {parseAddress} from '../../../base/common/ip-address.ts';
import {apart} from '../../../base/host/faults.ts';
import type {DefinedDriver, DriverHost} from '../../kit.ts';
import {claimCode, routeCode} from './lazy.ts';
import {createIpDriver} from './driver.ts';
import type {IpResource} from './type.ts';

export function createAdoptingDriver(host: DriverHost): DefinedDriver<IpResource> {
  const plain = createIpDriver(host);
  const routed = onceLoaded(plain, () => routeCode.ifLoaded()?.withRoutes(host, plain));
  const driver = onceLoaded(routed, () => claimCode.ifLoaded()?.withClaims(host, routed));
  const {announcer} = host;
  if (announcer === undefined) return driver;
  return {
    ...driver,
    async probe(resource, context) {
      const seen = await driver.probe(resource, context);
      if (seen.state !== 'up' || resource.encap) return seen;
      apart('noting an address to announce', async () => {
        const held = async (): Promise<string> =>
          (await driver.killTarget?.(resource, context))?.addresses?.[0]?.address ?? '';
        const address = resource.address ?? parseAddress(await held());
        if (address !== null) announcer.found(address, resource.device, context.service.name);
      });
      return seen;
    },
  };
}

type Layered = DefinedDriver<IpResource> & {close?(): void};

/** A reload may bring the first route or provider, long after the driver was made. */
function onceLoaded(plain: Layered, layer: () => Layered | undefined): Layered {
  let made: Layered | undefined;
  const now = () => (made ??= layer()) ?? plain;
  const calls = ['describe', 'foresee', 'probe', 'ready', 'start', 'stop'] as const;
  const late = calls.map((name) => [name, (...all: []) => Reflect.apply(now()[name]!, null, all)]);
  return {...plain, ...Object.fromEntries(late), close: () => made?.close?.()} as Layered;
}
