/** Asks the resources of a service whether they could start on this node. It changes nothing. */

import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import type {Check, Readiness} from '../../base/common/readiness.ts';
import {hideSecretWords} from '../../base/common/secret-names.ts';
import {all, type Work} from '../../base/common/work.ts';
import {guarded} from './act.ts';
import type {Execution} from './execution.ts';
import {rolesFor, type Roles} from '../../replica/roles.ts';

export interface ReadyQuestion {
  readonly service: ServiceConfig;
  /** The resources to ask. Absent for all. */
  readonly only?: readonly ResourceId[];
  /** See `ReadyContext`. */
  readonly isElsewhere: boolean;
  readonly isForMove?: true;
  readonly roles?: Roles;
}

type Ports = Pick<Execution, 'runtime' | 'driverFor'>;

const detailCharsMax = 500;

export function checkResources(ports: Ports, question: ReadyQuestion): Work<Check[]> {
  const {service, only} = question;
  const asked = service.resources.filter(
    ({rid, disabled}) => !disabled && (only?.includes(rid) ?? true),
  );
  return all(
    ports.runtime,
    asked.map((one) => askOne(ports, one, question)),
  );
}

function* askOne(
  {runtime, driverFor}: Ports,
  resource: ResourceConfig,
  {service, isElsewhere, isForMove, roles}: ReadyQuestion,
): Work<Check> {
  const {rid, optional, probeMs: deadlineMs} = resource;
  const context = {
    service,
    epoch: 0,
    deadlineMs,
    log: () => undefined,
    isElsewhere,
    ...(isForMove && {isForMove}),
    ...(roles && {roles: rolesFor(roles, rid)}),
  };
  const ask = (signal: AbortSignal): Work<Readiness> =>
    driverFor(resource).ready(resource, {...context, signal});
  const found = yield* guarded<Readiness>(runtime, {deadlineMs}, ask, (detail) => ({
    word: 'unknown',
    detail,
  }));
  const detail = hideSecretWords(found.detail, '***').slice(0, detailCharsMax);
  // The service starts without an optional resource.
  const counts = !optional || found.word === 'ready' || found.word === 'n/a' || 'copy' in found;
  return counts
    ? {...found, detail, about: rid}
    : {word: 'n/a', detail: `it is optional; ${detail}`, about: rid};
}
