/** OpenSVC keeps a freeze in a file below its `var` folder, and not in the configuration. */

import {stat} from 'node:fs/promises';
import {join} from 'node:path';

/** Returns the file that freezes the service or its node, or null. `etc` is OpenSVC's folder. */
export async function frozenFlag(
  etc: string,
  {namespace, service}: {readonly namespace: string | null; readonly service: string},
): Promise<string | null> {
  const own = join(...(namespace === null ? [] : ['namespaces', namespace]), 'svc', service);
  // The first two are those of 1.8 and before.
  const flags = ['FROZEN', `FROZEN.${service}`, 'node/frozen', `${own}/frozen`];
  // /var/lib/opensvc for /etc/opensvc, and /opt/opensvc/var for /opt/opensvc/etc.
  const folders = [join(etc, '../../var/lib/opensvc'), join(etc, '../var')];
  for (const path of folders.flatMap((folder) => flags.map((flag) => join(folder, flag)))) {
    if ((await stat(path).catch(() => null)) !== null) return path;
  }
  return null;
}
