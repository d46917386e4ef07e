/** Keystone and Neutron: the ports port-1, port-2, ..., and one floating IP. */

import type {Answer, Dialect} from './dialect.ts';

const error = (code: number, message: string): Answer => [code, {error: {code, message}}];
const me = {id: 'p', name: 'p', domain: {id: 'default', name: 'Default'}};

export const openstack: Dialect = {
  refusals: {
    outage: error(503, 'Service Unavailable'),
    throttle: error(429, 'Too Many Requests'),
    refuse: error(401, 'The request you have made requires authentication.'),
  },
  isOpen: ({url}) => /^\/(?:v3|neutron)\/?$/.test(url.pathname),
  answer({method, url, body}, world) {
    const path = url.pathname.replace(/\/$/, '');
    const links = (to: string) => [{rel: 'self', href: world.origin + to}];
    if (path === '/v3')
      return [200, {version: {id: 'v3.14', status: 'stable', links: links('/v3/')}}];
    if (path === '/neutron') {
      return [200, {versions: [{id: 'v2.0', status: 'CURRENT', links: links('/neutron/v2.0/')}]}];
    }
    if (path === '/v3/auth/tokens') {
      const endpoints = [{interface: 'public', region: 'r', url: `${world.origin}/neutron`}];
      const catalog = [{type: 'network', name: 'neutron', endpoints}];
      const token = {methods: ['password'], expires_at: '2099-01-01T00:00:00Z', catalog};
      return [201, {token: {...token, user: me, project: me}}];
    }
    const [kind, id] = path.replace('/neutron/v2.0/', '').split('/');
    const ports = world.machines.map((one) => ({id: `port-${one}`}));
    if (kind === 'ports') {
      const port = ports.find((one) => one.id === id);
      return id === undefined ? [200, {ports: []}] : port ? [200, {port}] : null;
    }
    if (kind !== 'floatingips' || (id !== undefined && id !== 'ip-9')) return null;
    if (method === 'PUT') world.point(Number(/"port-(\d+)"/.exec(body)![1]));
    const portId = ports[(world.holder() ?? 0) - 1]?.id ?? null;
    const floatingip = {id: 'ip-9', floating_ip_address: world.address, port_id: portId, tags: []};
    return [200, id === undefined ? {floatingips: [floatingip]} : {floatingip}];
  },
};
