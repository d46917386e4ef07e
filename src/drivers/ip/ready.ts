/** Checks an interface for the drivers of addresses, with one list of interfaces for all services. */

import type {Readiness} from '../../kernel/readiness.ts';
import {unknown, type Asking} from '../ready/answers.ts';
import {withTools} from '../ready/programs.ts';
import {unlessProvided} from '../ready/provided.ts';
import {recentReads} from '../shared-read.ts';
import type {Interface} from './interfaces.ts';
import {listCommand, readInterfaces} from './read-interfaces.ts';

const recentInterfaces = recentReads(readInterfaces);

export function interfaceReady(
  asking: Asking,
  judge: (interfaces: readonly Interface[]) => Readiness | Promise<Readiness>,
): Promise<Readiness> {
  return withTools(asking, listCommand.slice(0, 1), async () => {
    const interfaces = await recentInterfaces();
    if (typeof interfaces === 'string') return unknown(interfaces);
    return unlessProvided(asking, await judge(interfaces));
  });
}
