/**
 * Reads an id that changes with each boot of the machine. It is used to recognize records that a
 * reboot has made obsolete, for example that a file system was mounted.
 */

import type {Result} from '../common/result.ts';
import type {BootPlace} from '../os/parts/machine.ts';
import {system} from '../os/system.ts';
import {ask} from './query.ts';

export function readBootId(place: BootPlace): Promise<Result<string>> {
  return system.machine.bootId(ask, place);
}
