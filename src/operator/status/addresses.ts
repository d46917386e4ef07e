/** The addresses at which clients reach a service, as the status and the web page show them. */

import type {DaemonView} from '../control/daemon-view.ts';

export function clientAddresses(
  {resources = {}}: Pick<DaemonView, 'resources'>,
  service: string,
): readonly string[] {
  const labels = Object.hasOwn(resources, service) ? resources[service]! : [];
  return [...new Set(labels.flatMap(({address}) => address ?? []))];
}

/** Shortens a list of addresses for a table. The details of a service show all of them. */
export function addressText([first = '', ...more]: readonly string[]): string {
  return more.length > 1 ? `${first} and ${more.length} more` : [first, ...more].join(' ');
}
