/**
 * Watches this node: its ping targets, the interfaces of its services, its load, and events of the
 * operating system.
 */

import {performance} from 'node:perf_hooks';
import {Pinger} from '../../arbitration/io/pinger.ts';
import {isPlacedByLoad} from '../../config/options/placement.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {ClientNetwork} from '../../drivers/ip/client-network.ts';
import {SystemEvents} from '../../base/host/system-events.ts';
import type {Input} from '../../engine/index.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Hint} from '../../base/common/hint.ts';
import type {NodeLoad} from '../../base/common/node-load.ts';
import {LocalTime} from './local-time.ts';
import {readLoad} from './read-load.ts';

/**
 * How often the load is reported, ms. The load is a 15-minute average, so more frequent reports
 * would add little.
 */
const loadEveryMs = 30_000;

export class Senses {
  readonly #node: NodeName;
  readonly #give: (input: Input) => void;
  readonly #pinger: Pinger;
  readonly #heed: (hint: Hint) => void;
  readonly #network: ClientNetwork;
  readonly #time: LocalTime;
  #events: SystemEvents | null = null;
  #timer: NodeJS.Timeout | null = null;

  constructor(node: NodeName, give: (input: Input) => void, heed: (hint: Hint) => void) {
    this.#node = node;
    this.#give = give;
    this.#heed = heed;
    this.#time = new LocalTime(give);
    this.#network = new ClientNetwork((words) => give({type: 'interfaces', words}));
    this.#pinger = new Pinger({
      report: (round) => give({type: 'pinged', ...round}),
      nowMs: () => performance.now(),
    });
  }

  apply(config: ClusterConfig): void {
    this.#pinger.apply(config.pings.get(this.#node) ?? null);
    const services = config.services.filter(({nodes}) => nodes.includes(this.#node));
    this.#network.apply(services.flatMap(({track}) => track?.devices ?? []));
    this.#events ??= new SystemEvents((hint) => {
      this.#network.heed(hint);
      this.#heed(hint);
    });
    this.#time.apply(config);
    const isAsked = isPlacedByLoad(config.services);
    if (isAsked === (this.#timer !== null)) return;
    this.#give({type: 'load', load: loadFor(config)});
    if (isAsked) this.#timer = setInterval(() => this.#tellLoad(), loadEveryMs).unref();
    else this.#stopLoad();
  }

  close(): void {
    this.#events?.close();
    this.#network.close();
    this.#pinger.close();
    this.#time.close();
    this.#stopLoad();
  }

  #tellLoad(): void {
    this.#give({type: 'load', load: readLoad()});
  }

  #stopLoad(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
  }
}

/** Returns the load of this node. Returns null if no service's placement depends on the load. */
export function loadFor({services}: ClusterConfig): NodeLoad | null {
  return isPlacedByLoad(services) ? readLoad() : null;
}
