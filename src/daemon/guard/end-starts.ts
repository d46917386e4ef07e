/**
 * Ends the starts and tasks that an absent daemon has left running. A start that went on after the
 * guard's stop would bring its resource up again.
 */

import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {foundIn, readActionLines, type FoundAction} from '../../base/host/action-lines.ts';
import {readBootId} from '../../base/host/boot-id.ts';
import {endLeftover} from '../../base/host/end-leftover.ts';
import type {ServiceName} from '../../base/common/ids.ts';

/** The stop begins after this time even if the state directory hangs, ms. */
const readMsMax = 500;
/** The services that are due together share one read. */
let reading: Promise<readonly FoundAction[] | null> | null = null;

/** True if none is left. False also if that is unknown. */
export async function endStarts(state: string, service: ServiceName): Promise<boolean> {
  reading ??= readActions(state).finally(() => (reading = null));
  const found = await Promise.race([reading, sleep(readMsMax, null, {ref: false})]);
  if (found === null) return false;
  const starts = found.filter(
    ({facts}) => facts === null || (facts.service === service && facts.action !== 'stop'),
  );
  const ends = await Promise.all(starts.map((action) => endLeftover(action)));
  return ends.every((end) => end.state !== 'lingers');
}

/** It only reads: the records belong to the daemon, which may come back. */
async function readActions(state: string): Promise<readonly FoundAction[] | null> {
  try {
    const boot = await readBootId({state});
    const {lines} = await readActionLines(join(state, 'actions'));
    return boot.ok ? [...lines.values()].flatMap((line) => foundIn(line, boot.value) ?? []) : null;
  } catch (error) {
    const {code, syscall} = error as NodeJS.ErrnoException;
    return code === 'ENOENT' && syscall === 'scandir' ? [] : null;
  }
}
