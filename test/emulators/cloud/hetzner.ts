/** Hetzner Cloud: the servers node1, node2, ... with the ids 1, 2, ..., and one floating IP. */

import type {Answer, Dialect, World} from './dialect.ts';

export const floatingName = 'web-ip';

const action = {id: 1, status: 'success', progress: 100, command: 'done', resources: []};
const error = (status: number, code: string, message: string): Answer => [
  status,
  {error: {code, message}},
];
const unknown = error(404, 'not_found', 'resource not found');

const serverOf = (id: number, world: World) => ({
  id,
  name: `node${id}`,
  status: world.isOn(id) ? 'running' : 'off',
});

export const hetzner: Dialect = {
  refusals: {
    outage: error(503, 'maintenance', 'try again later'),
    throttle: error(429, 'rate_limit_exceeded', 'limit of 3600 requests per hour reached'),
    refuse: error(401, 'unauthorized', 'unable to authenticate'),
  },
  answer({url: {pathname, searchParams}, body}, world) {
    const [, version, kind, id, , verb] = pathname.split('/');
    const named = <One extends {readonly name: string}>(all: readonly One[]) =>
      all.filter(({name}) => name === (searchParams.get('name') ?? name));
    if (version !== 'v1') return null;
    if (kind === 'actions') return [200, id === undefined ? {actions: [action]} : {action}];
    if (kind === 'servers') {
      const servers = world.machines.map((one) => serverOf(one, world));
      if (id === undefined) return [200, {servers: named(servers)}];
      const server = servers.find((one) => one.id === Number(id));
      if (server === undefined) return unknown;
      if (verb === undefined) return [200, {server}];
      if (verb !== 'poweroff' && verb !== 'poweron') return null;
      world.setPower(server.id, verb === 'poweron');
      return [201, {action}];
    }
    if (kind !== 'floating_ips') return null;
    const ip = {id: 9, name: floatingName, ip: world.address, type: 'ipv4', server: world.holder()};
    if (id === undefined) return [200, {floating_ips: named([ip])}];
    if (Number(id) !== ip.id) return unknown;
    if (verb === undefined) return [200, {floating_ip: ip}];
    if (verb !== 'assign' && verb !== 'unassign') return null;
    world.point(verb === 'assign' ? (JSON.parse(body) as {server: number}).server : null);
    return [201, {action}];
  },
};
