/** Changes of a simulated configuration that the words of a scenario have no place for. */

import type {
  ClusterConfig,
  MonitorAction,
  ResourceConfig,
  ServiceConfig,
} from '../../src/config/types.ts';

type Change = (config: ClusterConfig) => ClusterConfig;

const services =
  (change: (service: ServiceConfig) => ServiceConfig): Change =>
  (config) => ({...config, services: config.services.map(change)});

const onLoss = (action: MonitorAction): Change =>
  services((service) => ({...service, monitorActions: [action]}));

export const changes: Readonly<Record<string, Change>> = {
  'monitor-none': onLoss('none'),
  'monitor-freezestop': onLoss('freezestop'),
  'monitor-reboot': onLoss('reboot'),
  /** Its data lie on DRBD. */
  'copied': services((service) => ({
    ...service,
    resources: service.resources.map((one) => ({...one, type: 'disk.drbd'}) as ResourceConfig),
  })),
  /** All services have the same resource of DRBD. */
  'one-disk': services((service) => ({
    ...service,
    resources: service.resources.map(
      (one) => ({...one, type: 'disk.drbd', name: 'r0'}) as ResourceConfig,
    ),
  })),
  /** The first resource is kept up on the other nodes, too. */
  'standby': services((service) => ({
    ...service,
    resources: service.resources.map((one, index) => (index === 0 ? {...one, standby: true} : one)),
  })),
};
