/**
 * Parsed heartbeats together with their positions in the files, so that findings can point there.
 */

import type {NodeName} from '../../base/common/ids.ts';
import type {Place} from '../findings/place.ts';
import type {DiskConfig, LinkConfig} from '../types.ts';

export interface LinkDraft {
  /** True if its dead time is that of `[cluster]`. */
  readonly inheritsDead?: boolean;
  readonly config: LinkConfig;
  /** For each node, the line that defines its address or the multicast group. */
  readonly places: ReadonlyMap<NodeName, Place>;
}

export interface DiskDraft {
  readonly config: DiskConfig;
  /** For each node, the line that defines its slot. */
  readonly places: ReadonlyMap<NodeName, Place>;
}

export interface MediaDraft {
  readonly links: readonly LinkDraft[];
  readonly disks: readonly DiskDraft[];
}
