/**
 * Keeps directives, such as a freeze, attached to a service that is renamed. A directive keeps its
 * id, so it can be lifted under any name, and after a rename its field `names` lists all names that
 * its service has had. Each node uses the latest of these names that it knows. The directive
 * therefore also binds a node that has not applied the rename yet.
 *
 * For example, node2 has applied the rename of `web` to `shop`. node1 has got the new files without
 * the rename, so it has a removed service `web` and a new service `shop`. A freeze of `web` that is
 * given on node1 must not freeze `shop` on node2. A directive about a removed service therefore has
 * exactly one name in `names`, which means that it follows no rename.
 */

import type {ServiceName} from '../../base/common/ids.ts';
import {remember} from '../../ownership/epoch.ts';
import {
  noteName,
  directivesAbout,
  rowsSince,
  activeDirectives,
} from '../../state/directive-record.ts';
import type {Directive} from '../../state/saved-state.ts';
import type {Engine} from '../../state/state.ts';
import {writeRows} from './write.ts';

/** Transfers the directives and waiting stop commands of a renamed service to its new name. */
export function renameDirectives(engine: Engine, from: ServiceName, to: ServiceName): void {
  const {standing} = engine;
  const directives = directivesAbout(standing.record, from).map((directive) =>
    withName(directive, to),
  );
  writeRows(engine, directives);
  chooseNames(engine);
  // `awaited` lists the commands whose reply is pending, and `stops` the service that one stops.
  standing.awaited = standing.awaited.map((one) =>
    one.stops === from ? {...one, stops: to} : one,
  );
}

/** Returns the directive with `service` as its current name, and that name added to its history. */
function withName(directive: Directive, service: ServiceName): Directive {
  const names = directive.names ?? [directive.service!];
  return {...directive, service, names: names.at(-1) === service ? names : [...names, service]};
}

/**
 * Points each directive at the name under which this node now knows its service. Call this whenever
 * the set of services has changed.
 */
export function chooseNames(engine: Engine): void {
  const {record} = engine.standing;
  const renamed = activeDirectives(record).flatMap((directive) => {
    const service =
      directive.names?.findLast((name) => engine.byName.has(name)) ?? directive.service;
    return service === undefined || service === directive.service ? [] : [{...directive, service}];
  });
  for (const order of renamed) noteName(record, order);
  if (renamed.length > 0) remember(engine, {orders: rowsSince(record, 0)});
}

/**
 * Returns a directive from another node, with its service renamed to the name that is used here.
 */
export function withOwnName({byName, storedFacts}: Engine, directive: Directive): Directive {
  if (directive.service === undefined) return directive;
  const service = (directive.names ?? [directive.service]).findLast((name) => byName.has(name));
  if (service !== undefined) return {...directive, service};
  // A directive about a removed service does not follow renames.
  if (directive.names?.length === 1) return directive;
  // The directive comes from a node that has not seen the rename, so follow the renames saved here.
  const seen = new Set<ServiceName>();
  let name: ServiceName | undefined = directive.service;
  while (name !== undefined && !byName.has(name) && !seen.has(name)) {
    seen.add(name);
    name = storedFacts.get(name)?.renamedTo;
  }
  return name !== undefined && byName.has(name) ? withName(directive, name) : directive;
}
