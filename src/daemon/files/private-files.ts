/** Keeps other users from reading configuration files into which a secret has been written. */

import {chmod} from 'node:fs/promises';
import {modeForText} from '../../base/common/secret-names.ts';
import {mapBounded} from '../../base/host/bounded.ts';
import {isConfigFile} from '../../config/service/service-names.ts';
import {contentOf, parallelMax, type Item, type Tree} from './tree.ts';

/** An item is replaced whenever its file changes, so each needs to be examined only once. */
const examined = new WeakSet<Item>();

/** Makes such files private, and returns their paths. A file that cannot be changed is skipped. */
export async function makeSecretsPrivate(tree: Tree): Promise<readonly string[]> {
  const fresh = [...tree].filter(
    ([path, item]) => item.kind === 'file' && !examined.has(item) && isConfigFile(path),
  );
  const changed: string[] = [];
  await mapBounded(fresh, parallelMax, async ([path, item]) => {
    const mode = modeForText((await contentOf(item)).bytes.toString(), item.mode);
    examined.add(item);
    if (mode === item.mode) return;
    await chmod(item.source, mode).then(
      () => changed.push(path),
      () => undefined,
    );
  });
  return changed;
}
