/** Combines several observers, and calls them one after the other. */

import type {Observer} from './observer.ts';

/** Returns one observer that forwards each event to all `observers` that have a handler for it. */
export function combine(observers: readonly Observer[]): Required<Observer> {
  const turns = observers.filter((one) => one.onTurn !== undefined);
  const speaking = observers.filter((one) => one.onEffects !== undefined);
  const heards = observers.filter((one) => one.onHeard !== undefined);
  const wires = observers.filter((one) => one.onWire !== undefined);
  return {
    onTurn: (turn) => {
      for (const one of turns) one.onTurn!(turn);
    },
    onEffects: (turn) => {
      for (const one of speaking) one.onEffects!(turn);
    },
    onHeard: (heard) => {
      for (const one of heards) one.onHeard!(heard);
    },
    onWire: (from, to, atMs) => {
      for (const one of wires) one.onWire!(from, to, atMs);
    },
    onForgery: (...news) => {
      for (const one of observers) one.onForgery?.(...news);
    },
    onDurable: (...news) => {
      for (const one of observers) one.onDurable?.(...news);
    },
    onScript: (call) => {
      for (const one of observers) one.onScript?.(call);
    },
    onTruth: (...news) => {
      for (const one of observers) one.onTruth?.(...news);
    },
    onDaemon: (...news) => {
      for (const one of observers) one.onDaemon?.(...news);
    },
    onGuard: (...news) => {
      for (const one of observers) one.onGuard?.(...news);
    },
    onStorage: (...news) => {
      for (const one of observers) one.onStorage?.(...news);
    },
    ...ofFencing(observers),
    onAction: (...news) => {
      for (const one of observers) one.onAction?.(...news);
    },
    onCloneEffects: (...news) => {
      for (const one of observers) one.onCloneEffects?.(...news);
    },
    onStateReplaced: (...news) => {
      for (const one of observers) one.onStateReplaced?.(...news);
    },
    onObeyed: (...news) => {
      for (const one of observers) one.onObeyed?.(...news);
    },
    onAsked: (...news) => {
      for (const one of observers) one.onAsked?.(...news);
    },
    onReply: (...news) => {
      for (const one of observers) one.onReply?.(...news);
    },
  };
}

function ofFencing(
  observers: readonly Observer[],
): Pick<Required<Observer>, 'onFenceBegin' | 'onReadOff' | 'onSwitchOff' | 'onFenceEnd'> {
  return {
    onFenceBegin: (...news) => {
      for (const one of observers) one.onFenceBegin?.(...news);
    },
    onReadOff: (...news) => {
      for (const one of observers) one.onReadOff?.(...news);
    },
    onSwitchOff: (...news) => {
      for (const one of observers) one.onSwitchOff?.(...news);
    },
    onFenceEnd: (...news) => {
      for (const one of observers) one.onFenceEnd?.(...news);
    },
  };
}
