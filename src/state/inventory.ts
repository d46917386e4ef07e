/**
 * Holds the inventory of a service: the resources that this node has started or adopted, each with
 * the definition that it used. The node stays responsible for them until it has stopped them, even
 * if the configuration changes in the meantime.
 *
 * A `Thing` is a real object that a resource occupies, such as an IP address, a disk or a port.
 */

import type {NodeName, ResourceId, ServiceName} from '../base/common/ids.ts';
import {asText, fromText} from '../config/as-text.ts';
import type {ResourceConfig} from '../config/types.ts';
import type {Thing} from '../drivers/things.ts';
import type {Sharer} from '../config/service/successors.ts';

/** The inventory of one service. Only the files in engine/inventory change it. */
export interface Inventory {
  /**
   * The resources in the current configuration file. In the service's `config.resources`, the
   * definitions in `items` override these.
   */
  readonly written: readonly ResourceConfig[];
  /** The resources that were started, in the order of their start. */
  readonly items: readonly Item[];
  /** The stop that is in progress, and the items that it stops. */
  readonly ending: {readonly plan: string; readonly rids: readonly ResourceId[]} | null;
  /** The items whose start has begun, and which no probe has found up since. */
  readonly begun: readonly ResourceId[];
  /**
   * The items whose script no longer exists, so that the next probe tries the current definition.
   */
  readonly tried: readonly ResourceId[];
  /** A proposed rename of the service, whose directory has already been moved. */
  readonly moving: {readonly to: ServiceName; readonly next: readonly ResourceConfig[]} | null;
}

/** One resource that this node has started, and the things that it occupies. */
export interface Item {
  /**
   * The definition with which the resource was started. If the configuration file has changed
   * since, its field `older` says how, for example `changed` or `removed`.
   */
  readonly resource: ResourceConfig;
  readonly things: readonly Thing[];
  /**
   * The other services that were configured with one of the same things, at the last time when this
   * service was still configured with it.
   */
  readonly sharers?: readonly Sharer[];
}

/**
 * A thing that this node holds for one service (`holder`), although the current configuration
 * assigns it to another (`successor`). For example, an IP address was moved from service `a` to
 * service `b` in the file, but is still up as part of `a`.
 */
export interface Hold {
  readonly holder: ServiceName;
  readonly rid: ResourceId;
  readonly thing: Thing;
  /** The service that is waiting for the thing. */
  readonly successor: ServiceName;
  /**
   * How often this node has tried to stop the resource for the successor, and when it may try
   * again.
   */
  readonly stops?: {readonly count: number; readonly nextMs: number};
}

/** A `Hold` on another node, which that node has reported or which this node must assume. */
export interface HoldElsewhere {
  readonly node: NodeName;
  /** The service that is waiting for the thing. The field has this name because it is saved. */
  readonly heir: ServiceName;
  /**
   * The service that holds the thing. Absent if this node does not know that service, for example
   * because it was removed.
   */
  readonly holder?: ServiceName;
  /**
   * Set if the configuration digest does not show whether that node has the new files, so that our
   * heartbeats must ask it.
   */
  readonly isAsked?: true;
}

/** Caches the results of `itemsText`. */
const texts = new WeakMap<readonly Item[], string>();

/** Returns the items as text, in the form in which they are saved. */
export function itemsText(items: readonly Item[]): string {
  if (!texts.has(items)) texts.set(items, asText(items));
  return texts.get(items)!;
}

/**
 * Parses saved items. Returns null if the text is damaged, or if nothing was saved, as with release
 * 0.3.
 */
export function readItems(text: string | undefined): readonly Item[] | null {
  try {
    const items = fromText(text ?? '') as readonly Item[];
    // Reading `things.length` throws if `things` is missing, which also rejects the text.
    const isValid = ({resource, things}: Item): boolean =>
      typeof resource.rid === 'string' && typeof resource.type === 'string' && things.length >= 0;
    return items.every(isValid) ? items : null;
  } catch {
    return null;
  }
}
