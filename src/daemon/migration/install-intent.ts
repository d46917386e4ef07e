/**
 * Converts `intent.json` into the list of steps that files/stage.ts completes. Releases up to 0.3
 * wrote that file into the staging directory before they replaced the files of a service.
 */

import {readdir, unlink} from 'node:fs/promises';
import {anyText, choice, count, list, object} from '../../base/common/fields.ts';
import {parseJson, readOrNull} from '../../base/common/fields.ts';
import {isMissing} from '../../base/host/bounded.ts';
import {syncDirectory} from '../../base/host/durable-file.ts';
import {replaceFile} from '../../base/host/replace-file.ts';
import {markAt, stagePrefix} from '../files/install.ts';
import {isFolder, markOf, noSum} from '../files/marks.ts';
import type {Stage, Step} from '../files/stage.ts';
import {storedText} from '../files/stored-text.ts';

const intentField = object({
  service: anyText,
  direction: choice(['forth', 'back']),
  entries: list(object({path: anyText, kind: choice(['file', 'folder', 'link']), mode: count()})),
  /** The paths that existed before the installation, and those of them that it removes. */
  held: list(anyText),
  surplus: list(anyText),
});

export async function convertIntents(conf: string): Promise<void> {
  for (const name of await namesIn(conf)) {
    if (name.startsWith(stagePrefix)) await convertIntent({conf, folder: `${conf}/${name}`});
  }
}

async function convertIntent(stage: Stage): Promise<void> {
  const {folder} = stage;
  const path = `${folder}/intent.json`;
  const text = await storedText(path);
  if (text === null) return;
  const steps = await stepsOf(stage, text);
  if (steps === null) {
    // The intent was complete before the first file was replaced. Without a replaced file, the
    // installation has not begun, and its staging directory may be dropped.
    if ((await namesIn(`${folder}/old`)).length === 0) return;
    throw new Error(`${path} is damaged, and ${folder}/old has the only copy of replaced files`);
  }
  await replaceFile(`${folder}/remove`, JSON.stringify(steps));
  await unlink(path);
  await syncDirectory(folder);
}

/** Returns null if the text is not a complete intent for this staging directory. */
async function stepsOf({conf, folder}: Stage, text: string): Promise<readonly Step[] | null> {
  const intent = readOrNull(intentField, parseJson(text));
  if (intent === null || !folder.endsWith(`/${stagePrefix}${intent.service}`)) return null;
  const {direction, entries, held, surplus} = intent;
  if (direction === 'forth') {
    const coming = entries.map(({path, kind, mode}): Step => [path, markOf(kind, mode, noSum)]);
    return [...surplus.map((path): Step => [path, null]), ...coming];
  }
  const steps = entries.flatMap(({path}): Step[] => (held.includes(path) ? [] : [[path, null]]));
  for (const path of held) {
    const [old, now] = [await markAt(`${folder}/old/${path}`), await markAt(`${conf}/${path}`)];
    // `old` has only the files that were replaced. Its directories were created to hold them.
    if (old !== null && !(isFolder(old) && isFolder(now))) steps.push([path, old, 'old']);
  }
  return steps;
}

function namesIn(directory: string): Promise<readonly string[]> {
  return readdir(directory).catch((error: unknown) => {
    if (isMissing(error)) return [];
    throw error;
  });
}
