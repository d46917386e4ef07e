/** Turns the functions of the C library that this host lacks into findings of `ha check`. */

import type {MissingCalls} from '../../base/os/parts/machine.ts';
import {collectFindings} from '../../config/findings/collect.ts';
import type {Finding} from '../../config/findings/place.ts';

export function nativeFindings(missing: readonly MissingCalls[]): readonly Finding[] {
  const {report, list} = collectFindings();
  for (const {names, effect, isHarmless} of missing) {
    const cause =
      names.length === 0
        ? 'the Node.js package koffi cannot be loaded'
        : `ha cannot call ${names.join(', ')} in this host's C library`;
    const code = isHarmless ? 'HA_CONF_NATIVE_FALLBACK' : 'HA_CONF_NATIVE_MISSING';
    report(code, {file: 'cluster.conf', line: 0}, `${cause}, so ${effect}`);
  }
  return list();
}
