/**
 * Azure: a login as in Azure Stack, and the route `web` of the table `routes` in the group `g`. The
 * client demands TLS, so a test puts that in front of the API.
 */

import {cloudToken} from './cloud.ts';
import type {Answer, Dialect} from './dialect.ts';

export const azurePort = 8843;
export const azureOrigin = `https://127.0.0.1:${azurePort}`;

const error = (status: number, code: string, message: string): Answer => [
  status,
  {error: {code, message}},
];
const login = `${azureOrigin}/adfs`;
const route =
  '/subscriptions/s/resourceGroups/g/providers/Microsoft.Network/routeTables/routes/routes/web';

const fixed: Readonly<Record<string, unknown>> = {
  '/metadata/endpoints': {
    galleryEndpoint: azureOrigin,
    graphEndpoint: azureOrigin,
    authentication: {loginEndpoint: login, audiences: [`${azureOrigin}/`]},
  },
  '/adfs/.well-known/openid-configuration': {
    issuer: login,
    authorization_endpoint: `${login}/authorize`,
    token_endpoint: `${login}/token`,
  },
  '/adfs/token': {access_token: cloudToken, token_type: 'Bearer', expires_in: 3_600},
  '/subscriptions': {
    value: [{id: '/subscriptions/s', subscriptionId: 's', displayName: 's', state: 'Enabled'}],
  },
};

export const azure: Dialect = {
  refusals: {
    outage: error(503, 'ServiceUnavailable', 'Try again later.'),
    throttle: error(429, 'TooManyRequests', 'The request is being throttled.'),
    refuse: error(401, 'ExpiredAuthenticationToken', 'The access token has expired.'),
  },
  isOpen: ({url}) => /^\/metadata\/|\/\.well-known\//.test(url.pathname),
  answer({method, url: {pathname}, body}, world) {
    if (pathname in fixed) return [200, fixed[pathname]];
    if (pathname !== route) return null;
    if (method === 'PUT') world.point(Number(/"10\.50\.0\.(\d+)"/.exec(body)![1]));
    const holder = world.holder();
    const hop = holder === null ? {} : {nextHopIpAddress: `10.50.0.${holder}`};
    const properties = {
      addressPrefix: `${world.address}/32`,
      nextHopType: holder === null ? 'None' : 'VirtualAppliance',
      provisioningState: 'Succeeded',
    };
    return [200, {id: route, name: 'web', properties: {...properties, ...hop}}];
  },
};
