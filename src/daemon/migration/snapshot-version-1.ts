/** Converts version 1 of `facts.json`, which had no change log, into version 2. */

import {join} from 'node:path';
import {isObject} from '../../base/common/fields.ts';
import {openNew, syncDirectory} from '../../base/host/durable-file.ts';
import {replaceFile} from '../../base/host/replace-file.ts';
import {sealSnapshot, unsealSnapshot} from '../saved-state/facts-format.ts';
import {factsFileName, logFileName} from '../saved-state/facts-store.ts';
import {storedText} from '../files/stored-text.ts';

/** Leaves the file unchanged if it is unreadable or damaged. `readFacts` then reports that. */
export async function convertSnapshot(state: string): Promise<void> {
  const path = join(state, factsFileName);
  const text = await storedText(path).catch(() => null);
  if (text === null || !/^[^\n]*"version":1,/.test(text)) return;
  const sealed = unsealSnapshot(text, 1);
  const body = sealed.ok ? sealed.value.facts : null;
  if (!isObject(body)) return;
  // The log comes first, because a snapshot without its log counts as damaged.
  await (await openNew(join(state, logFileName(1)))).close();
  await syncDirectory(state);
  await replaceFile(path, sealSnapshot(JSON.stringify({...body, generation: 1})).text);
}
