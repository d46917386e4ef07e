/**
 * Repeats a mail for the addresses that a server has put off while it took others, as greylisting
 * does. The alert counts as sent, so nothing else repeats it.
 */

import type {AlertConfig} from '../../../config/options/alert.ts';
import type {Message} from '../message.ts';
import type {deliver} from './deliver.ts';

const pausesMs = [60_000, 300_000, 900_000, 2_400_000];
const waitingMax = 100;

interface Waiting {
  readonly alert: AlertConfig;
  readonly message: Message;
  readonly to: readonly string[];
  readonly tries: number;
}

const keyOf = ({name}: AlertConfig, {id}: Message): string => `${name} ${id}`;

export function retryingDeferred(
  send: typeof deliver,
  say: (line: string, level?: 'info') => void,
): typeof deliver {
  const timers = new Map<string, NodeJS.Timeout>();

  function wait({alert, message, to, tries}: Waiting): void {
    const {way, name} = alert;
    if (way.kind !== 'mail' || to.length === 0) return;
    const subject = `${name}: ${message.what} "${message.cause.key}" for ${to.join(', ')}`;
    const pauseMs = pausesMs[tries];
    if (pauseMs === undefined || timers.size >= waitingMax) return say(`${subject} is given up`);
    const key = keyOf(alert, message);
    const timer = setTimeout(() => void again(), pauseMs).unref();
    timers.set(key, timer);
    const again = async (): Promise<void> => {
      const answer = await send({...alert, way: {...way, to}}, message, 0);
      say(
        `${subject} ${answer.ok ? 'was sent' : 'could not be sent'} (${answer.text})`,
        answer.ok ? 'info' : undefined,
      );
      if (timers.get(key) !== timer) return;
      timers.delete(key);
      const left = answer.ok || answer.isPermanent ? (answer.deferred ?? []) : to;
      wait({alert, message, to: left, tries: tries + 1});
    };
  }

  return async (alert, message, sequence) => {
    // An alert must not arrive after its all-clear.
    const key = keyOf(alert, message);
    clearTimeout(timers.get(key));
    timers.delete(key);
    const answer = await send(alert, message, sequence);
    wait({alert, message, to: answer.deferred ?? [], tries: 0});
    return answer;
  };
}
