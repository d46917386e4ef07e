/**
 * What the exit codes of sg_persist mean, asked of sg_decode_sense of the same package (1.47), and
 * those of mpathpersist, as libmpathpersist/mpath_persist.h of multipath-tools 0.9 has them. What
 * sg_persist does at a target is in test/vm/reservation.test.ts.
 */

import {execFileSync} from 'node:child_process';
import {existsSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import {endingOf} from '../../src/drivers/disk/scsireserv/text.ts';

const hasTools = existsSync('/usr/bin/sg_decode_sense');

describe.skipIf(!hasTools)('sg_persist', () => {
  it.each([
    [5, 'Illegal request', 'unsupported'],
    [6, 'Unit attention', 'attention'],
    [9, 'Illegal request, Invalid opcode', 'unsupported'],
    [21, 'Recovered error', 'ok'],
    [24, 'Reservation conflict', 'conflict'],
    [2, 'Device not ready', 'failed'],
    [11, 'Aborted command', 'failed'],
  ])('ends with %i for "%s"', (code, text, ending) => {
    const said = execFileSync('sg_decode_sense', [`--err=${code}`], {encoding: 'utf8'});
    expect(said.toLowerCase()).toContain(text.toLowerCase());
    expect(endingOf('sg_persist', {code, text: ''})).toBe(ending);
  });

  it('ends with more than 50 where the device is missing, which is no answer', () => {
    try {
      execFileSync('sg_persist', ['-n', '-k', '/nowhere'], {encoding: 'utf8', stdio: 'pipe'});
      expect.unreachable();
    } catch (error) {
      const {status: code, stderr: text} = error as {status: number; stderr: string};
      expect(code).toBeGreaterThan(50);
      expect(endingOf('sg_persist', {code, text})).toBe('failed');
    }
  });
});

it.each([
  ['MPATH_PR_SUCCESS', 0, 'ok'],
  ['MPATH_PR_ILLEGAL_REQ', 5, 'unsupported'],
  ['MPATH_PR_SENSE_UNIT_ATTENTION', 6, 'attention'],
  ['MPATH_PR_SENSE_INVALID_OP', 7, 'unsupported'],
  ['MPATH_PR_RESERV_CONFLICT', 11, 'conflict'],
  ['MPATH_PR_DMMP_ERROR', 13, 'failed'],
])('mpathpersist has %s as %i', (_, code, ending) => {
  expect(endingOf('mpathpersist', {code, text: ''})).toBe(ending);
});
