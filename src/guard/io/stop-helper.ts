/**
 * Runs ordinary stops for the guard. They need the drivers and the disk, so they get a process of
 * their own, the stop helper. It exists only while there is something to stop.
 */

import {startHelper, type Helper} from '../../base/host/start-helper.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Guard} from '../guard.ts';
import {lineOf, readLines, type FromStopHelper, type GuardSetup} from './wire.ts';

type Listener = Pick<Guard, 'stepDone' | 'stopEnded'> & {wake(): void};

export class StopHelper {
  readonly #program: GuardSetup['stopper'];
  readonly #listener: Listener;
  /** What the stop helper needs to know of each service. */
  readonly #orders = new Map<ServiceName, string>();
  readonly #running = new Set<ServiceName>();
  #helper: Helper | null = null;
  #state: 'loading' | 'ready' | 'failed' = 'loading';

  constructor(program: GuardSetup['stopper'], listener: Listener) {
    this.#program = program;
    this.#listener = listener;
  }

  get isBusy(): boolean {
    return this.#running.size > 0;
  }

  describe(service: ServiceName, order: string): void {
    this.#orders.set(service, order);
  }

  /**
   * See `GuardPorts.stop`. A daemon that returns while the stop helper loads keeps its services.
   */
  stop(service: ServiceName): boolean {
    const stop = this.#orders.get(service);
    if (stop === undefined || this.#state === 'failed') return false;
    this.#helper ??= this.#start();
    if (this.#state !== 'ready') return false;
    this.#running.add(service);
    this.#helper.tell(lineOf({stop}));
    return true;
  }

  release(service: ServiceName): void {
    this.#orders.delete(service);
    if (this.#running.has(service)) this.#helper?.tell(lineOf({cancel: service}));
  }

  /** Call it after each tick of the guard. Ends a stop helper that has nothing to do. */
  rest(): void {
    if (this.#state !== 'ready' || this.isBusy) return;
    this.#helper?.kill();
    this.#helper = null;
    this.#state = 'loading';
  }

  #start(): Helper {
    return startHelper({
      script: new URL(this.#program.url),
      flags: ['--disable-sigusr1'],
      isUrgent: true,
      argument: this.#program.argument,
      onText: readLines((message) => this.#hear(message as FromStopHelper)),
      onEnd: () => this.#fail(),
    });
  }

  #hear(message: FromStopHelper): void {
    if ('ready' in message) this.#state = 'ready';
    else if ('rid' in message) this.#listener.stepDone(message.service, message.rid);
    else this.#end(message.service, message.isClean);
    this.#listener.wake();
  }

  #end(service: ServiceName, isClean: boolean): void {
    this.#running.delete(service);
    this.#listener.stopEnded(service, isClean);
  }

  /** The deadlines hold without it. The pause keeps a broken stop helper from using up the CPU. */
  #fail(): void {
    const pauseMs = 500;
    this.#helper = null;
    this.#state = 'failed';
    for (const service of this.#running) this.#end(service, false);
    setTimeout(() => {
      this.#state = 'loading';
      this.#listener.wake();
    }, pauseMs);
  }
}
