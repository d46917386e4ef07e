/** Parses and validates requests. Each line becomes a valid request or an error message. */

import {parseJson} from '../../base/common/fields.ts';
import {err, ok, type HaError, type Result} from '../../base/common/result.ts';
import {
  cases,
  count,
  isObject,
  node,
  orNull,
  readFields,
  show,
  text,
} from '../../base/common/fields.ts';
import {operations} from './operations.ts';
import {protocolVersion, type Request} from './types.ts';

const request = {
  /** It is checked before the others, because it has an error of its own. */
  v: (): Request['v'] => protocolVersion,
  node: orNull(node),
  id: count(),
  actor: text(200),
  op: cases(operations),
};

export function parseRequest(line: string): Result<Request> {
  const value = parseJson(line);
  if (value === undefined) {
    return err(
      invalid(`expected one JSON object per line, found ${JSON.stringify(line.slice(0, 40))}`),
    );
  }
  if (isObject(value) && value['v'] !== protocolVersion) return err(otherVersion(value['v']));
  const read = readFields(request, value, 'request');
  return read.ok ? ok(read.value) : err(invalid(read.error));
}

function otherVersion(found: unknown): HaError {
  const shown = found === undefined ? 'none' : show(found);
  return {
    code: 'HA_REQUEST_VERSION',
    message: `unsupported protocol version: ${shown} (the daemon uses ${protocolVersion})`,
    hint: 'Use an ha command of the same version as the daemon.',
  };
}

function invalid(message: string): HaError {
  return {code: 'HA_REQUEST_INVALID', message};
}
