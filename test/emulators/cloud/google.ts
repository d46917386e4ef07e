/** Compute Engine: the instances node1, node2, ... of zone-a in the project p, and their routes. */

import type {Answer, Dialect} from './dialect.ts';

const error = (code: number, reason: string, message: string): Answer => [
  code,
  {error: {code, message, errors: [{reason, message}]}},
];

export const google: Dialect = {
  refusals: {
    outage: error(503, 'backendError', 'Internal error. Please try again.'),
    throttle: error(403, 'rateLimitExceeded', 'Rate Limit Exceeded'),
    refuse: error(401, 'authError', 'Request had invalid authentication credentials.'),
  },
  answer({method, url, body}, world) {
    const project = `${world.origin}/compute/v1/projects/p`;
    const [kind, name] = url.pathname.replace('/compute/v1/projects/p/global/', '').split('/');
    const routeOf = (called: string, machine: number) => ({
      name: called,
      selfLink: `${project}/global/routes/${called}`,
      nextHopInstance: `${project}/zones/zone-a/instances/node${machine}`,
    });
    const holder = world.holder();
    const own = holder === null ? [] : [routeOf('web', holder)];
    const selfLink = `${project}/global/operations/1`;
    const done = {name: '1', status: 'DONE', selfLink, targetLink: `${project}/global/routes/web`};
    if (kind === 'operations') return [200, done];
    if (kind !== 'routes') return null;
    if (method === 'GET' && name === undefined)
      return [200, {items: [routeOf('web-2', 7), ...own]}];
    if (method === 'POST') {
      const asked = JSON.parse(body) as Record<string, string>;
      const [, machine] =
        /\/zones\/zone-a\/instances\/node(\d)$/.exec(asked['nextHopInstance']!) ?? [];
      if (holder !== null) return error(409, 'alreadyExists', 'The route already exists');
      if (machine === undefined || asked['destRange'] !== `${world.address}/32`) return null;
      world.point(Number(machine));
      return [200, {...done, operationType: 'insert'}];
    }
    if (name !== 'web' || holder === null) return error(404, 'notFound', 'It was not found');
    if (method === 'GET') return [200, own[0]];
    world.point(null);
    return [200, {...done, operationType: 'delete'}];
  },
};
