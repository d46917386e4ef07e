/**
 * Watches this node: its ping targets, the interfaces of its services, its load, and events of the
 * operating system.
 */

import {freemem, loadavg, totalmem} from 'node:os';
import {performance} from 'node:perf_hooks';
import type {Pinger} from '../../arbitration/io/pinger.ts';
import {isPlacedByLoad} from '../../config/options/placement.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {ClientNetwork} from '../../drivers/ip/client-network.ts';
import {heedDevd} from '../../base/host/follow-interfaces.ts';
import {SystemEvents} from '../../base/host/system-events.ts';
import type {Input} from '../../engine/index.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Hint} from '../../base/common/hint.ts';
import {nodeLoad, type NodeLoad} from '../../base/common/node-load.ts';
import {system} from '../../base/os/system.ts';
import {pingCode} from '../process/optional-code.ts';

/**
 * How often the load is reported, ms. The load is a 15-minute average, so more frequent reports
 * would add little.
 */
const loadEveryMs = 30_000;

export class Senses {
  readonly #node: NodeName;
  readonly #give: (input: Input) => void;
  readonly #heed: (hint: Hint) => void;
  readonly #network: ClientNetwork;
  readonly #time: LocalTime;
  #pinger: Pinger | null = null;
  #events: SystemEvents | null = null;
  #timer: NodeJS.Timeout | null = null;

  constructor(node: NodeName, give: (input: Input) => void, heed: (hint: Hint) => void) {
    this.#node = node;
    this.#give = give;
    this.#heed = heed;
    this.#time = new LocalTime(give);
    this.#network = new ClientNetwork((words) => give({type: 'interfaces', words}));
  }

  apply(config: ClusterConfig): void {
    const ping = config.pings.get(this.#node) ?? null;
    if (ping !== null) {
      this.#pinger ??= new (pingCode.get().Pinger)({
        report: (round) => this.#give({type: 'pinged', ...round}),
        nowMs: () => performance.now(),
      });
    }
    this.#pinger?.apply(ping);
    const services = config.services.filter(({nodes}) => nodes.includes(this.#node));
    this.#network.apply(services.flatMap(({track}) => track?.devices ?? []));
    this.#events ??= new SystemEvents((hint) => {
      heedDevd(hint);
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
    this.#pinger?.close();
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

// Tells the engine the local time, while a service has a `failback_window`.

/** After a step of the clock, or when summer time begins, a window is wrong for so long at most. */
const localTimeEveryMs = 10_000;

class LocalTime {
  readonly #give: (input: Input) => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(give: (input: Input) => void) {
    this.#give = give;
  }

  apply({services}: ClusterConfig): void {
    this.close();
    if (services.every(({failback}) => failback?.window === undefined)) return;
    this.#timer = setInterval(() => this.#tell(), localTimeEveryMs).unref();
    this.#tell();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #tell(): void {
    const now = new Date();
    this.#give({type: 'local-time', localMs: now.getTime() - now.getTimezoneOffset() * 60_000});
  }
}

// Reads the load of this node from its kernel. This never waits for a disk.

export function readLoad(): NodeLoad {
  const [, , average = 0] = loadavg();
  return nodeLoad({
    average,
    memoryFree: freemem() / totalmem(),
    swapFree: system.machine.swapFree(),
  });
}
