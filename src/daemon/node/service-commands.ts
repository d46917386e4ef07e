/** Runs the `[track#N]` checks and the commands such as `on_passive` that the engine asks for. */

import type {DriverHost} from '../../drivers/kit/call.ts';
import {settled} from '../../base/host/faults.ts';
import {runServiceCommand} from '../../drivers/service/command.ts';
import type {Input} from '../../state/inputs.ts';
import type {RunCommand} from '../../state/effects.ts';
import {assert} from '../../base/common/assert.ts';
import type {ActionNews} from '../log/action-news.ts';
import type {KnownServices} from './known-services.ts';

interface Ports {
  readonly host: DriverHost;
  readonly known: Pick<KnownServices, 'get'>;
  readonly news: Pick<ActionNews, 'line'>;
  readonly give: (input: Input) => boolean;
}

export interface ServiceCommands {
  readonly run: (effect: RunCommand) => void;
  /** Ends the commands that still run. Their results are dropped. */
  readonly close: () => Promise<void>;
}

export function serviceCommands({host, known, news, give}: Ports): ServiceCommands {
  const running = new Map<AbortController, Promise<void>>();
  let isClosed = false;
  const runOne = async (effect: RunCommand, signal: AbortSignal): Promise<void> => {
    const {service: name, id, epoch, timeoutMs: deadlineMs} = effect;
    const work = (): Promise<string | null> => {
      const service = known.get(name);
      assert(service !== undefined, `cannot run ${effect.name}: ${name} was never configured`);
      const log = (line: string): void =>
        news.line({service: name, rid: null, level: 'info', line});
      return runServiceCommand(host, effect, {service, epoch, deadlineMs, signal, log});
    };
    const fault = await settled(`${effect.name} of ${name}`, work, (why) => why);
    if (!isClosed) give({type: 'command-result', service: name, id, fault});
  };
  return {
    run(effect) {
      if (isClosed) return;
      const end = new AbortController();
      running.set(
        end,
        runOne(effect, end.signal).finally(() => running.delete(end)),
      );
    },
    async close() {
      isClosed = true;
      for (const end of running.keys()) end.abort();
      await Promise.all(running.values());
    },
  };
}
