/** Reads the status that the daemon last wrote into its state directory. */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {open} from 'node:fs/promises';
import {answerCharsMax} from '../../operator/control/types.ts';
import {readNotes} from '../../guard/io/notes.ts';
import type {HaError} from '../../base/common/result.ts';
import {unattendedSentences} from '../../operator/status/unattended.ts';
import type {SeenView} from '../terminal/seen-view.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {replaceHung, unreachable} from './unreachable.ts';

const lastViewFile = 'last-view.json';

/** Returns null if no stored status can be read. Then nothing is known about the cluster. */
export async function readLastView(
  {paths, world}: Pick<Invocation, 'paths' | 'world'>,
  error: HaError,
): Promise<SeenView | null> {
  const view = await readView(`${paths.state}/${lastViewFile}`);
  if (view === null) return null;
  const ageMs = Math.max(0, world.wallMs() - Date.parse(view.at));
  const {text, commands} = unreachable({paths, world, error});
  const why = `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
  const guard = unattendedSentences(view, (await readNotes(paths.state)) ?? [], world.wallMs());
  const first = guard.length === 0 ? [] : replaceHung({paths, world, error});
  return {view, stale: {ageMs, why, commands: [...first, ...commands], guard}};
}

async function readView(path: string): Promise<DaemonView | null> {
  try {
    const file = await open(path);
    try {
      const {size} = await file.stat();
      if (size > answerCharsMax) return null;
      const view = JSON.parse(await file.readFile('utf8')) as DaemonView;
      const whole = Array.isArray(view.services) && Number.isFinite(Date.parse(view.at));
      return whole ? view : null;
    } finally {
      await file.close();
    }
  } catch {
    // The file is missing, unreadable or incomplete, so there is nothing to show.
    return null;
  }
}
