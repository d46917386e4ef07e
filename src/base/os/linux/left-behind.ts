/**
 * Checks whether processes of a container are left although the container engine reports it as
 * stopped. Podman waits only five seconds for the end of killed processes. A process that waits for
 * a disk may hang for longer, and write to the disk later.
 */

import {readFile} from 'node:fs/promises';
import {namesIn} from './file-text.ts';

/** The exit code that docker or podman reports for a container whose exit it did not observe. */
export const unseenEnd = '-1';

/**
 * Looks for processes in the container's control group, which is named after the container's full
 * `id`. Returns a message for the probe result, or null if no process is left. Every thread is
 * checked, because a process's main thread may exit before its other threads.
 */
export function leftOf(id: string): Promise<string | null> {
  return firstIn((groups) => isWithin(groups, id));
}

/** The same for any container of docker, whose groups are named after ids of 64 digits. */
export function leftOfAny(): Promise<string | null> {
  return firstIn((groups) => /(?:\/|\/docker-)[0-9a-f]{64}\b/.test(groups), {isOwn: false});
}

async function firstIn(
  isIt: (groups: string) => boolean,
  {isOwn = true} = {},
): Promise<string | null> {
  // This node may itself be a container.
  const own = isOwn ? '' : await groupsOf('/proc/self');
  const ids = own.match(/[0-9a-f]{64}/g) ?? [];
  const others = (groups: string): string =>
    ids.reduce((rest, id) => rest.replaceAll(id, ''), groups);
  const pids = (await namesIn('/proc')).filter((name) => /^\d+$/.test(name));
  if (pids.length === 0)
    return "the container's processes might still be running: /proc cannot be read";
  for (const pid of pids) {
    for (const thread of await namesIn(`/proc/${pid}/task`)) {
      const groups = await groupsOf(`/proc/${pid}/task/${thread}`);
      if (isIt(others(groups))) return `its process ${pid} still runs`;
    }
  }
  return null;
}

/**
 * True if one of the control groups belongs to the container. The group `libpod-conmon-ID` does not
 * count, because it belongs to the process that monitors the container.
 */
function isWithin(groups: string, id: string): boolean {
  return groups.replaceAll(`conmon-${id}`, '').includes(id);
}

async function groupsOf(thread: string): Promise<string> {
  try {
    return await readFile(`${thread}/cgroup`, 'utf8');
  } catch {
    return ''; // The process has ended meanwhile.
  }
}
