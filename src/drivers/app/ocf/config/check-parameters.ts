/** Checks the parameters of a resource against the metadata of its agent. */

import {nearest} from '../../../../config/read/nearest.ts';
import {
  ocfTimeMs,
  type OcfMetadata,
  type OcfParameter,
} from '../../../../config/read/ocf-metadata.ts';

export type ParameterFault =
  /** The agent has no parameter `name`. `near` is a similar name that it does have, or null. */
  | {readonly type: 'unknown'; readonly name: string; readonly near: string | null}
  | {readonly type: 'missing'; readonly name: string; readonly short: string}
  | {readonly type: 'value'; readonly name: string; readonly expected: string}
  | {readonly type: 'deprecated'; readonly name: string};

/**
 * Returns the problems with the parameters. Unknown, invalid and deprecated parameters come first,
 * then required ones that are missing.
 */
export function checkParameters(
  metadata: OcfMetadata,
  given: ReadonlyMap<string, string>,
): readonly ParameterFault[] {
  const known = new Map(metadata.parameters.map((parameter) => [parameter.name, parameter]));
  const faults: ParameterFault[] = [];
  for (const [name, value] of given) {
    const parameter = known.get(name);
    if (parameter === undefined) {
      faults.push({type: 'unknown', name, near: nearest(name, known.keys())});
      continue;
    }
    const expected = expectedOf(parameter, value);
    if (expected !== null) faults.push({type: 'value', name, expected});
    if (parameter.deprecated) faults.push({type: 'deprecated', name});
  }
  for (const {name, required, short, default: own} of metadata.parameters) {
    // Some agents mark a parameter as required, but also give it a default. Do not report such a
    // parameter as missing.
    if (!required || given.has(name) || (own !== null && own !== '')) continue;
    faults.push({type: 'missing', name, short});
  }
  return faults;
}

/**
 * Returns null if the value is valid for the parameter's type. Otherwise returns what was expected,
 * such as "a whole number". If the type is unknown, any value is valid.
 */
function expectedOf({type, options}: OcfParameter, value: string): string | null {
  if (type === 'integer') return /^-?\d+$/.test(value) ? null : 'a whole number';
  if (type === 'boolean') {
    const isOne = /^(?:0|1|y|n|yes|no|t|f|true|false|on|off|ja)$/i.test(value);
    return isOne ? null : 'true or false';
  }
  if (type === 'select' && options.length > 0) {
    return options.includes(value) ? null : `one of ${options.join(', ')}`;
  }
  if (type === 'time' || type === 'second' || type === 'duration') {
    return ocfTimeMs(value) === null ? 'a time such as 20s' : null;
  }
  return null;
}
