/** Checks all files of a journal for missing and changed lines. */

import {readFile, stat} from 'node:fs/promises';
import {basename} from 'node:path';
import {err, ok, type Result} from '../../base/common/result.ts';
import {chainOrigin, type ChainPoint} from '../chain.ts';
import {verifyText} from '../verify.ts';
import {listParts, sha256Text} from './journal-directory.ts';
import {storageError} from './storage-error.ts';

export interface ChainReport {
  /** The number of records that were read. */
  readonly count: number;
  /**
   * The faults, each as `FILE:LINE: MESSAGE`. An incomplete last line in the newest file is not
   * listed, because that is the normal result of a crash.
   */
  readonly faults: readonly string[];
}

/**
 * Maximum number of reported faults. Without a limit, checking a file that is not a journal would
 * report every line.
 */
const faultsMax = 10;

/**
 * Verifies a journal directory or a single journal file. For a single file, the checksum of the
 * first record is not verified, because it depends on the previous file.
 */
export async function verifyJournal(path: string): Promise<Result<ChainReport>> {
  try {
    const isFile = (await stat(path)).isFile();
    const parts = isFile ? [{path, name: basename(path), firstSeq: 0}] : await listParts(path);
    let point: ChainPoint | null = parts[0]?.firstSeq === 1 ? chainOrigin : null;
    let count = 0;
    const faults: string[] = [];
    for (const [index, part] of parts.entries()) {
      const last = index === parts.length - 1;
      const text = await readFile(part.path, 'utf8');
      const reading = verifyText(text, {start: point, last, hashText: sha256Text});
      count += reading.records.length;
      point = reading.end;
      const real = reading.faults.filter(({kind}) => kind !== 'torn');
      faults.push(...real.map(({line, text: said}) => `${part.name}:${line}: ${said}`));
    }
    return ok({count, faults: faults.slice(0, faultsMax)});
  } catch (cause) {
    return err(storageError('read', path, cause));
  }
}
