/** Loads `ha patch` with its first request, or at the start if this node has a record of one. */

import {existsSync} from 'node:fs';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {lazy} from '../../base/common/lazy.ts';
import {loadForCommand} from '../process/optional-code.ts';
import type {Patching} from './patching.ts';

const code = lazy('the code for ha patch', () => import('./patching.ts'));

export type NodePatch = Pick<Patching, 'view' | 'answer' | 'close'> & {start(): void};

/** Resolves to null, or to why the daemon can not start. */
export async function loadSavedPatch(state: string): Promise<string | null> {
  return existsSync(`${state}/patch.json`) ? loadForCommand(code) : null;
}

export function createPatch(...setup: ConstructorParameters<typeof Patching>): NodePatch {
  const create = (): Patching => new (code.get().Patching)(...setup);
  let patch = code.ifLoaded() && create();
  let isRunning = false;
  return {
    view: () => patch?.view() ?? null,
    async answer(request, origin) {
      const unloaded = await loadForCommand(code);
      if (unloaded !== null) return {exit: exitCodes.failed, text: unloaded, data: null};
      if (patch === undefined) {
        patch = create();
        if (isRunning) patch.start();
      }
      return patch.answer(request, origin);
    },
    start() {
      isRunning = true;
      patch?.start();
    },
    close() {
      isRunning = false;
      patch?.close();
    },
  };
}
