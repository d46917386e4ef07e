/** Takes the place of `reader.ts` in tests that read many configurations: it starts no process. */

import {ok} from '../../../src/base/common/result.ts';
import type * as reader from '../../../src/daemon/files/reader.ts';
import {readSource} from '../../../src/daemon/files/reading.ts';

export const readInChild: typeof reader.readInChild = async (source) =>
  ok(await readSource(source));
