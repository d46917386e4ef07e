/**
 * Completes the docker or podman options of each container with settings from other sections of the
 * service: the host paths of `[volume#N]`, and the networks and ports of `[ip#N]`.
 */

import {quote, type Report} from '../findings/findings.ts';
import type {ImageContainer} from '../../drivers/container/image/type.ts';
import type {ResourceConfig, ResourceOf} from '../../drivers/types.ts';

export function withPlugs(
  resources: readonly ResourceConfig[],
  refused: readonly string[],
  report: Report,
): readonly ResourceConfig[] {
  const volumes = resources.filter((one) => one.type === 'fs.volume');
  const addresses = resources.filter((one) => one.type === 'ip.netns');
  for (const address of addresses) {
    if (!refused.includes(address.container)) reportLost(address, resources, report);
  }
  return resources.map((one) =>
    one.type === 'container.image' ? plugged(one, {volumes, addresses, report}) : one,
  );
}

interface Around {
  readonly volumes: readonly ResourceOf<'fs.volume'>[];
  readonly addresses: readonly ResourceOf<'ip.netns'>[];
  readonly report: Report;
}

function plugged(container: ImageContainer, {volumes, addresses, report}: Around): ImageContainer {
  const joined = addresses.filter((one) => one.container === container.rid && one.joined !== null);
  const networks = joined.flatMap(({joined: to}) => [
    // `default` is OpenSVC's name for the container engine's default network. docker and podman use
    // that network if `--network` is left out.
    ...(to!.network === 'default' ? [] : [`--network=${to!.network}`]),
    ...to!.ports.map((port) => `--publish=${port}`),
  ]);
  const options = container.options
    .filter((option) => joined.length === 0 || option !== '--network=none')
    .map((option) =>
      option.startsWith(mount) ? mounted(option, container, {volumes, report}) : option,
    );
  reportUnreached({...container, options}, report);
  return {...container, options: [...networks, ...options]};
}

/** Warns if a container has no network, but publishes ports. */
function reportUnreached({rid, place, options}: ImageContainer, report: Report): void {
  if (!options.includes('--network=none')) return;
  const publishes = options.some((one) =>
    /^(?:-p[\d=]|(?:-[pP]|--publish(?:-all|=.*)?)$)/.test(one),
  );
  if (!publishes) return;
  const message = `${rid} has no network, so its published ports cannot be reached`;
  report('HA_CONF_NO_NETWORK', place, message);
}

const mount = '--volume=';

/**
 * Resolves the volume in a mount option of a container to the volume's path on the host. The volume
 * may be given by name (`web-data/conf:/etc/web`) or by section (`volume#1:/conf:/etc/web`). Both
 * examples mount the volume's folder `conf` at /etc/web.
 */
function mounted(
  option: string,
  {rid, place}: ImageContainer,
  {volumes, report}: Pick<Around, 'volumes' | 'report'>,
): string {
  const source = option.slice(mount.length);
  if (source.startsWith('/')) return option;
  const [first = '', ...rest] = source.split(':');
  const byRid = volumes.find((one) => one.rid === first);
  // OpenSVC 3 writes a colon between the volume and its folder: `volume#1:/conf:/etc/web`.
  if (byRid !== undefined && rest.length > 1 && rest[1]!.startsWith('/')) {
    return `${mount}${byRid.path}${rest[0]!.replace(/\/+$/, '')}:${rest.slice(1).join(':')}`;
  }
  const [name = '', ...folders] = first.split('/');
  const volume = byRid ?? volumes.find((one) => one.name === name);
  if (volume !== undefined) {
    const below = folders.filter((one) => one !== '').map((one) => `/${one}`);
    return `${mount}${volume.path}${below.join('')}:${rest.join(':')}`;
  }
  // A plain name that matches no `[volume#N]` is a named volume of docker or podman. Keep it.
  if (folders.length === 0 && !first.startsWith('volume#')) return option;
  const known = volumes.map((one) => one.name).join(' ') || 'none';
  const message = `${rid} mounts ${quote(first)}, but the service has no volume of that name`;
  report('HA_CONF_BAD_VALUE', place, message, `The volumes are: ${known}.`);
  return option;
}

function reportLost(
  {rid, container, place, joined}: ResourceOf<'ip.netns'>,
  resources: readonly ResourceConfig[],
  report: Report,
): void {
  const found = resources.find((one) => one.rid === container);
  const isFit = found?.type === 'container.image' || (found?.type === 'container.lxc' && !joined);
  if (isFit) return;
  const named = resources.filter(({type}) => type.startsWith('container.')).map((one) => one.rid);
  const what = joined === null ? 'a container' : 'a docker or podman container';
  const message = `${rid} has netns = ${container}, but that is not ${what} of this service`;
  report('HA_CONF_BAD_VALUE', place, message, `The containers are: ${named.join(' ') || 'none'}.`);
}

/**
 * Reports two containers with the same name, which docker and podman do not allow. Two kinds of
 * containers are skipped: disabled ones, which are never created, and nested ones, which run on a
 * separate engine inside the outer container.
 */
export function reportSharedNames(resources: readonly ResourceConfig[], report: Report): void {
  const owners = new Map<string, ResourceConfig>();
  for (const resource of resources.filter((one) => !one.disabled && !one.encap)) {
    const image = resource.type === 'task.container' ? resource.container : resource;
    if (image.type !== 'container.image') continue;
    const owner = owners.get(image.name);
    owners.set(image.name, owner ?? resource);
    if (owner === undefined) continue;
    const message = `${owner.rid} and ${resource.rid} have the same container name, ${image.name}`;
    const hint = `Give the container in ${resource.rid} a different name.`;
    report('HA_CONF_CONTAINER_NAME', resource.place, message, hint);
  }
}
