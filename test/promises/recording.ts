/** Reads what `test/upgrade/record-media.ts` has recorded of a bucket or of etcd. */

import {readFileSync} from 'node:fs';
import {parseKeyFile} from '../../src/base/host/key-file.ts';

export function recording(release: string, name: 'bucket' | 'etcd') {
  const text = readFileSync(new URL(`stored/${release}/${name}.json`, import.meta.url), 'utf8');
  const {key, moments} = JSON.parse(text) as {key: string; moments: Record<string, object>};
  const keys = parseKeyFile(key, 'secret.key');
  if (!keys.ok) throw new Error(keys.error.message);
  return {keys: keys.value, moments: Object.entries(moments)};
}
