/** `[share#N]` with `type = nfs`: a folder that the kernel's NFS server exports to clients. */

import {quote} from '../../../config/findings/findings.ts';
import type {ResourceBase} from '../../../config/declare/base.ts';
import {
  defineType,
  type Fields,
  type Reading,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';
import {checkNfsHost} from './config/check-host.ts';

/** One client of an export, as in exports(5). */
export interface NfsClient {
  /** Host, network, netgroup or `*`. */
  readonly client: string;
  /** This client's export options, in the order in which they are written in `opts`. */
  readonly options: readonly string[];
}

export interface NfsShare extends ResourceBase {
  readonly type: 'share.nfs';
  /** The absolute path of the exported folder, without a trailing slash. */
  readonly path: string;
  /** The clients that may mount the folder. There is at least one, and no client appears twice. */
  readonly clients: readonly NfsClient[];
}

const keys = {
  path: key.path('The directory to export.', {scoped: true, required: '/srv/data'}),
  opts: key.text(
    'The clients and their options as in exports(5), for example `192.0.2.0/24(rw,sync) ' +
      '*(ro)`. At most 64 clients are allowed.',
    {scoped: true, required: '192.0.2.0/24(rw,sync)'},
  ),
};

/** The limit for the number of clients. Each one needs a separate command. */
const clientsMax = limits.service.nfsClients.most;

export const nfsShareKind: ResourceKind<NfsShare> = defineType({
  type: 'share.nfs',
  sections: [{section: 'share', types: ['nfs', '']}],
  holdsData: false,
  inClone: () => true,
  keys,
  read: readNfs,
  needs: (_, {facts}) => ({programs: [facts.platform === 'freebsd' ? 'showmount' : 'exportfs']}),
  digest: ({path, clients}) => [
    path,
    ...clients.map(({client, options}) => `${client}(${options.join(',')})`),
  ],
  checkHost: checkNfsHost,
});

function readNfs(
  {path, opts: text}: Settings<typeof keys>,
  {refuse}: Reading<typeof keys>,
): Fields<NfsShare> | null {
  const clients = parseClients(text);
  if (clients === null || clients.length > clientsMax) {
    const found = clients === null ? quote(text) : `${clients.length} entries`;
    const message =
      `"opts" must list up to ${clientsMax} clients as CLIENT(OPTION,...), ` +
      `but contains ${found}`;
    const hint = 'Write opts = 192.0.2.0/24(rw,sync) *(ro). Name each client only once.';
    return refuse('opts', {message, hint});
  }
  return {path: path.replace(/\/+$/, '') || '/', clients};
}

const clientPattern = /^(@?[A-Za-z0-9*?[\]:./_-]+)\(([A-Za-z0-9_=,:./@-]*)\)$/;

/**
 * Parses a blank-separated list of `CLIENT(OPTION,...)`. Returns null if the syntax is wrong, or if
 * a client appears twice.
 */
function parseClients(text: string): readonly NfsClient[] | null {
  const clients: NfsClient[] = [];
  for (const word of text.trim().split(/\s+/)) {
    const [, client, options = ''] = clientPattern.exec(word) ?? [];
    if (client === undefined || client.startsWith('-')) return null;
    if (clients.some((one) => one.client === client)) return null;
    clients.push({client, options: options.split(',').filter((one) => one !== '')});
  }
  return clients.length === 0 ? null : clients;
}
