/**
 * Describes how a peer's configuration differs from the local one, and suggests commands to bring
 * the two in sync.
 */
import type {DaemonView} from '../control/daemon-view.ts';
import {tooOldText} from '../../base/common/too-old.ts';

/** Maximum number of configuration differences that the status shows. `ha check` lists all. */
const shownMax = 4;

export function tooOldNodes({nodes}: DaemonView): readonly string[] {
  return nodes.filter(({takesNoOrders}) => takesNoOrders).map(({name}) => name);
}

/**
 * Describes how the configuration of `node` differs from the local one, or says that this is not
 * known yet.
 */
export function skewSentences(view: DaemonView, node: string): readonly string[] {
  if (tooOldNodes(view).includes(node)) return [`${tooOldText(node)}.`];
  const lines = view.differences?.[node] ?? [];
  if (lines.length === 0)
    return [`The differences are not known yet: this node is asking ${node}.`];
  const rest = lines.length - shownMax;
  const more = rest > 0 ? [`And ${rest} more; to list all differences: ha check`] : [];
  return [...lines.slice(0, shownMax).map((line) => `${line}.`), ...more];
}

/** The comparison of the files on disk says whose to apply. */
export function skewCommands(view: DaemonView, node: string): readonly string[] {
  if (tooOldNodes(view).includes(node)) return [];
  return view.alarms.find(({code}) => code === 'FILES_DIFFER')?.remedies ?? ['ha config diff'];
}
