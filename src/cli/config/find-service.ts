/** Finds a service by its name. If there is none, prints an error that suggests a similar name. */

import {nearest} from '../../config/read/nearest.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import type {World} from '../terminal/process-context.ts';

/** Maximum number of names in the error. */
const namesMax = 8;

export function findService(
  world: World,
  view: {readonly services: readonly ServiceView[]},
  name: string,
): ServiceView | number {
  const found = view.services.find((service) => service.name === name);
  if (found !== undefined) return found;
  const names: readonly string[] = view.services.map((service) => service.name);
  const meant = nearest(name, names);
  const known = names.slice(0, namesMax).join(', ') + (names.length > namesMax ? ', ...' : '');
  const help =
    meant === null
      ? names.length === 0
        ? 'None is configured.'
        : `Known: ${known}`
      : `Did you mean "${meant}"?`;
  world.stderr.write(`ha: no service is called "${printable(name)}". ${help}\n`);
  return exitCodes.noSuch;
}
