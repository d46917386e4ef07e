/** Reads the body of a request. */

import {limits} from '../../../base/common/limit-table.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {fault} from '../answers.ts';
import type {Answer} from '../messages.ts';

const bytesMax = limits.running.webOrderBytes.most;

/** Parses the request body as JSON. An empty body counts as an empty object. */
export async function readBody(request: AsyncIterable<Buffer>): Promise<Result<unknown, Answer>> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of request) {
    bytes += part.length;
    if (bytes > bytesMax)
      return err(fault(413, `the request body is larger than ${bytesMax} bytes`));
    parts.push(part);
  }
  const text = Buffer.concat(parts).toString('utf8');
  try {
    return ok(text.trim() === '' ? {} : JSON.parse(text));
  } catch {
    return err(fault(400, 'the request body is not valid JSON'));
  }
}
