/**
 * A planned move makes its last transfer after the stop. Where transfers have failed or are late,
 * one is tried before, while the service still runs.
 */

import {mainNodes} from '../../../config/times/sites.ts';
import {settled} from '../../../base/host/faults.ts';
import type {Effect} from '../../../state/effects.ts';
import type {Input} from '../../../state/inputs.ts';
import type {CopyLag} from '../../../base/common/copy-view.ts';
import {nodeName} from '../../../base/common/ids.ts';
import type {Progress} from '../../../base/common/progress.ts';
import type {DataCopy} from './copy-targets.ts';
import type {DataCopies} from './data-copies.ts';
import {isLate} from '../../../daemon/sync/late-copies.ts';

type Data = Pick<DataCopies, 'all' | 'run' | 'views'>;
type Asked = Extract<Effect, {readonly type: 'try-transfers'}>;

/** True if the service starts on this copy: such a copy has brought a resource for its moves. */
function isMovedWith({service, resource}: DataCopy): boolean {
  return service.resources.some((one) => 'copy' in one && one.copy.rid === resource.rid);
}

/** Always ends with an input that has `faults`. */
export async function tryTransfers(
  data: Data,
  {service, nodes}: Asked,
  give: (input: Input) => void,
): Promise<void> {
  const tell = ({text}: Progress): void => give({type: 'transfers', service, progress: text});
  const lagsOf = ({resource}: DataCopy): readonly CopyLag[] =>
    (
      data.views().find((one) => one.service === service && one.rid === resource.rid)?.lags ?? []
    ).filter((lag) => nodes.some((node) => node === lag.node));
  const tryAll = async (): Promise<readonly {node: string; text: string}[]> => {
    const copies = data.all().filter((one) => one.service.name === service && isMovedWith(one));
    for (const copy of copies) {
      const unfit = lagsOf(copy).filter((lag) => lag.fault !== null || isLate(lag));
      const isAcross = ({node}: CopyLag): boolean =>
        !mainNodes(copy.service).includes(nodeName(node));
      const isAtSite = copy.resource.targets.includes('nodes') && !unfit.some(isAcross);
      if (unfit.length > 0) await data.run(copy, isAtSite ? 'nodes' : 'all', {tell});
    }
    return copies.flatMap((copy) =>
      lagsOf(copy).flatMap(({node, fault}) =>
        fault === null ? [] : [{node, text: `${copy.resource.rid}: transfers fail: ${fault}`}],
      ),
    );
  };
  const failed = (text: string) => nodes.map((node) => ({node, text}));
  const faults = await settled(`trying the transfers of ${service}`, tryAll, failed);
  give({type: 'transfers', service, faults});
}
