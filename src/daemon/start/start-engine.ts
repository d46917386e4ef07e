/** Creates the engine from what the daemon found at its start. */

import {randomBytes} from 'node:crypto';
import {createEngine, type Effect, type Engine} from '../../engine/index.ts';
import {doubtUnheard} from '../../ownership/skew.ts';
import type {BothClocks} from '../saved-state/facts-format.ts';
import type {Prepared} from './prepare.ts';

type Found = Pick<
  Parameters<typeof createEngine>[0],
  'config' | 'leftovers' | 'load' | 'auth' | 'guard'
>;

/** Returns the engine and its initial effects, starting with the alarms about damaged files. */
export function startEngine(
  prepared: Prepared,
  found: Found,
  {nowMs, wallMs}: BothClocks,
): {readonly engine: Engine; readonly effects: readonly Effect[]} {
  const {node, bootId, facts, lastAliveMs} = prepared;
  // A time in the future shows only that the clock was set back.
  const isDated = lastAliveMs !== null && lastAliveMs <= wallMs;
  const {engine, effects} = createEngine({
    ...found,
    ...(prepared.replaced && {former: prepared.replaced.config}),
    ...(prepared.before && {before: prepared.before}),
    ...(prepared.proposed && {proposed: prepared.proposed.config}),
    node,
    incarnation: facts.incarnation,
    nonce: randomBytes(4).readUInt32BE(),
    bootId,
    facts: {services: facts.services, node: facts.nodeFacts},
    ...(isDated && {lastAliveAgoMs: Math.round(wallMs - lastAliveMs)}),
    wallOffsetMs: wallMs - nowMs,
    nowMs,
  });
  if (prepared.former?.differs === true) doubtUnheard(engine);
  const alarms = prepared.alarms.map((entry): Effect => ({type: 'record', entry}));
  return {engine, effects: [...alarms, ...effects]};
}
