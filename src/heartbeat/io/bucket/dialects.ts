/** The HTTP headers in which each kind of store expects a precondition. */

import type {Precondition} from '../../medium/bucket-port.ts';

export function headersOf({dialect, replaces}: Precondition): Record<string, string> {
  if (dialect === 'generation') return {'x-goog-if-generation-match': replaces?.generation ?? '0'};
  if (replaces === null) return {'If-None-Match': '*'};
  return {'If-Match': dialect === 'bare' ? replaces.tag.replaceAll('"', '') : replaces.tag};
}
