/**
 * Loads the C library through koffi, a package for calling C functions. The daemon requires it on
 * Linux. Code for other systems must expect a rejection, and so must `ha check`, which a package
 * runs as a single file before an upgrade.
 */

import type * as Koffi from 'koffi';

interface Libc {
  readonly koffi: typeof Koffi;
  readonly libc: ReturnType<typeof Koffi.load>;
}

let loaded: Promise<Libc> | null = null;

/** The package is loaded at the first call, because most commands do not need it. */
export function loadLibc(): Promise<Libc> {
  return (loaded ??= import('koffi').then(
    (koffi) => ({koffi, libc: koffi.load(null)}),
    (error: Error) => {
      const cause = error.message.split('\n')[0];
      const remedy = 'Install a release package, or run npm without --omit=optional';
      throw new Error(`the Node.js package koffi cannot be loaded (${cause}). ${remedy}`);
    },
  ));
}
