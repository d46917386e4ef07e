/** Runs a trial while a client watches the service. */

import {setTimeout as sleep} from 'node:timers/promises';
import {until} from '../products/product.ts';
import type {Client} from './clients.ts';
import {silenceOf, type Silence} from './silence.ts';
import type {Site} from './site.ts';

export type Look = () => Promise<Silence & {readonly waits: boolean; readonly lost: number}>;

/** The trial begins while the client is served, at a random moment between two heartbeats. */
export async function watched<Value>(
  site: Site,
  trial: (look: Look, client: Client, fromMs: number) => Promise<Value>,
): Promise<Value> {
  const client = await site.connect();
  try {
    await until('the client is served', async () => {
      const {answersMs, atMs} = await client.look();
      return silenceOf(answersMs, answersMs.at(-1) ?? 0, atMs).isServed;
    });
    await sleep(site.product.beatMs * (1 + Math.random()));
    const fromMs = (await client.look()).answersMs.at(-1)!;
    const look: Look = async () => {
      const {answersMs, atMs, ...kept} = await client.look();
      return {...silenceOf(answersMs, fromMs, atMs), ...kept};
    };
    return await trial(look, client, fromMs);
  } finally {
    client.close();
  }
}
