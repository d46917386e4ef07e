/** Describes the data that a node has set aside instead of overwriting it (overwrite.ts). */

import type {NodeName, ServiceName} from './ids.ts';
import type {KeptCopy} from './overwrite.ts';
import {alarmOf, type Alarm} from './problem-codes.ts';
import {formatBytes} from './size.ts';

/** The alarm names at most this many copies. */
const namedMax = 3;

/**
 * Returns the alarm for the kept copies of one service, of which there must be at least one. It
 * suggests no command, because following the advice of the status must never destroy data.
 */
export function keptAlarm(
  service: ServiceName,
  node: NodeName,
  kept: readonly KeptCopy[],
): Alarm<'KEPT_DATA'> {
  const named = kept.slice(0, namedMax);
  const places = named.map(
    ({paths, bytes}) => paths.join(' with ') + (bytes === null ? '' : ` (${formatBytes(bytes)})`),
  );
  const more = kept.length > named.length ? `, and ${kept.length - named.length} more` : '';
  const text =
    `${node} keeps old data of ${service} in ${places.join(', ')}${more}. That data may hold ` +
    'writes which exist nowhere else. Delete it when you no longer need it';
  return {...alarmOf('KEPT_DATA', text, []), service};
}
