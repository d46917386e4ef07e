/** illumos and Solaris have no watchdog that a program could feed. */

import type {Watchdogs} from '../parts/watchdog.ts';

const lack = 'illumos has no watchdog that ha can feed';

export const watchdog: Watchdogs = {
  lack,
  pathOf: (path) => path,
  open: () => Promise.reject(new Error(lack)),
  facts: () => Promise.reject(new Error(lack)),
  isCounting: async () => false,
  isVirtual: async () => null,
};
