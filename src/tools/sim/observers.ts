/** Combines several observers, and calls them one after the other. */

import type {Effect} from '../../state/effects.ts';
import type {Observer} from './observer.ts';

type Handler = (...news: readonly unknown[]) => void;

const routine: ReadonlySet<Effect['type']> = new Set([
  'send',
  'write-slot',
  'read-slots',
  'guard',
  'probe',
  'check-ready',
  'feed-watchdog',
]);

/** Returns one observer that forwards each event to all `observers` that have a handler for it. */
export function combine(observers: readonly Observer[]): Required<Observer> {
  const all = <Name extends keyof Observer>(name: Name): Required<Observer>[Name] => {
    const handlers = observers.flatMap(
      (one) => (one[name] as Handler | undefined)?.bind(one) ?? [],
    );
    const call: Handler = (...news) => {
      for (const handler of handlers) handler(...news);
    };
    return call;
  };
  const [onEffects, onDecision] = [all('onEffects'), all('onDecision')];
  return {
    onEffects: (turn) => {
      onEffects(turn);
      if (turn.effects.some(({type}) => !routine.has(type))) onDecision(turn);
    },
    onDecision,
    onTurn: all('onTurn'),
    onHeard: all('onHeard'),
    onWire: all('onWire'),
    onForgery: all('onForgery'),
    onDurable: all('onDurable'),
    onScript: all('onScript'),
    onTruth: all('onTruth'),
    onDaemon: all('onDaemon'),
    onGuard: all('onGuard'),
    onFenceBegin: all('onFenceBegin'),
    onReadOff: all('onReadOff'),
    onSwitchOff: all('onSwitchOff'),
    onFenceEnd: all('onFenceEnd'),
    onAction: all('onAction'),
    onCloneEffects: all('onCloneEffects'),
    onStateReplaced: all('onStateReplaced'),
    onObeyed: all('onObeyed'),
    onAsked: all('onAsked'),
    onReply: all('onReply'),
  };
}
