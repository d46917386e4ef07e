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

/**
 * Returns the commands that bring the configurations in sync. Service files can be copied with `ha
 * sync nodes`, but the operator must compare and copy `cluster.conf` by hand.
 */
export function skewCommands(view: DaemonView, node: string): readonly string[] {
  if (tooOldNodes(view).includes(node)) return [];
  const services = servicesOf(view, node).map(
    (service) => `ha sync nodes ${service.name}${senderFlag(view, service.owner)}`,
  );
  return services.length > 0 ? services : ['ha config print', 'ha daemon reload'];
}

/** Returns the services whose configuration files differ between this node and `node`. */
function servicesOf(view: DaemonView, node: string): DaemonView['services'] {
  const lines = view.differences?.[node] ?? [];
  const isOf = (name: string, line: string): boolean =>
    [`${name}.conf`, `${name}.env`, `${name}.d`].some(
      (file) =>
        line.startsWith(`${file} `) || line.startsWith(`${file}:`) || line.startsWith(`${file}/`),
    );
  return view.services.filter(({name}) => lines.some((line) => isOf(name, line)));
}

function senderFlag(view: DaemonView, owner: string | null): string {
  return owner === null || owner === view.node ? '' : ` --node ${owner}`;
}
