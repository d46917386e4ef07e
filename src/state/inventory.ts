/**
 * What this node has started or adopted of a service, with the definition that it used. It stays
 * this node's own until it has ended it, whatever the files say later.
 */

import type {NodeName, ResourceId, ServiceName} from '../base/common/ids.ts';
import {asText, fromText} from '../config/as-text.ts';
import type {ResourceConfig} from '../config/types.ts';
import type {Thing} from '../drivers/things.ts';
import type {Sharer} from '../config/service/successors.ts';

/** Only engine/inventory changes it. */
export interface Inventory {
  /** The resources in today's file. `config.resources` of the service has the items over them. */
  readonly written: readonly ResourceConfig[];
  /** In the order of their start. */
  readonly items: readonly Item[];
  /** The stop under way, and the items that it ends. */
  readonly ending: {readonly plan: string; readonly rids: readonly ResourceId[]} | null;
  /** The items whose start has begun, and which no probe has found up since. */
  readonly begun: readonly ResourceId[];
  /** The items whose script is gone, and for which the next probe tries today's definition. */
  readonly tried: readonly ResourceId[];
  /** A rename that is proposed. The folder of the service has moved already. */
  readonly moving: {readonly to: ServiceName; readonly next: readonly ResourceConfig[]} | null;
}

export interface Item {
  /** As it was started. `older` says whether today's file differs. */
  readonly resource: ResourceConfig;
  readonly things: readonly Thing[];
  /** The services that claimed one of its things too, when its own service last did. */
  readonly sharers?: readonly Sharer[];
}

/** A thing that this node holds for one service, although today's files give it to another. */
export interface Hold {
  readonly holder: ServiceName;
  readonly rid: ResourceId;
  readonly thing: Thing;
  /** The service that waits for it. */
  readonly successor: ServiceName;
  /**
   * How often this node has begun to stop the resource for the successor, and when it may again.
   */
  readonly stops?: {readonly count: number; readonly nextMs: number};
}

/** What another node has reported of a `Hold`, or may not have reported yet. */
export interface HoldElsewhere {
  readonly node: NodeName;
  /** The successor. The key is part of the saved state. */
  readonly heir: ServiceName;
  /** Absent if this node knows no such service, as after its removal. */
  readonly holder?: ServiceName;
  /** Set if the digest of the configuration does not show whether that node has the new files. */
  readonly isAsked?: true;
}

const texts = new WeakMap<readonly Item[], string>();

/** The items as they are saved. */
export function itemsText(items: readonly Item[]): string {
  if (!texts.has(items)) texts.set(items, asText(items));
  return texts.get(items)!;
}

/** Null if nothing was saved, as by release 0.3, or if the text is damaged. */
export function readItems(text: string | undefined): readonly Item[] | null {
  try {
    const items = fromText(text ?? '') as readonly Item[];
    const isWhole = ({resource, things}: Item): boolean =>
      typeof resource.rid === 'string' && typeof resource.type === 'string' && things.length >= 0;
    return items.every(isWhole) ? items : null;
  } catch {
    return null;
  }
}
