import {describe, expect, test} from 'vitest';
import {mergeProbes} from '../../src/failover/merge-probes.ts';
import type {ResourceProbe} from '../../src/failover/types.ts';
import {resourceId} from '../../src/base/common/ids.ts';
import {appResource, reservationResource} from '../drivers/scripts.ts';

/**
 * `u d ? n x` up, down, unknown, not verifiable, neither up nor down; a letter in brackets is
 * optional, one behind a minus is up, down ... of what counts for nothing, one behind an `r` that
 * of a reservation.
 */
function merged(text: string): ReturnType<typeof mergeProbes> {
  const parts = text.split(' ').filter((part) => part !== '');
  const states = {u: 'up', d: 'down', x: 'n/a'} as const;
  const probes = parts.map((part, index): ResourceProbe => {
    const letter = part.replaceAll(/[()r-]/g, '');
    const state = states[letter as 'u' | 'd' | 'x'] ?? 'unknown';
    const neutral = part.startsWith('-') ? ({neutral: true} as const) : {};
    const rid = resourceId(`app#${index}`);
    return {rid, state, verifiable: letter !== 'n', detail: '', ...neutral};
  });
  const resources = parts.map((part, index) => {
    const base = {rid: resourceId(`app#${index}`), optional: part.startsWith('(')};
    return part.startsWith('r') ? reservationResource(base) : appResource(base);
  });
  return mergeProbes(probes, resources);
}

describe('the probes of a service', () => {
  test.each([
    ['u u', 'up', true, false],
    ['d d', 'down', true, false],
    ['u d', 'unknown', true, true],
    ['u ?', 'unknown', true, false],
    ['d ?', 'unknown', true, false],
    ['u n', 'unknown', false, false],
    ['d n', 'unknown', false, false],
    ['n', 'unknown', false, false],
    ['', 'unknown', false, false],
    ['u (d)', 'up', true, false],
    ['u (?)', 'up', true, false],
    ['u (n)', 'up', false, false],
    ['d (u)', 'unknown', true, true],
    ['d (?)', 'unknown', true, false],
    ['d (n)', 'unknown', false, false],
    ['(u) (u)', 'up', true, false],
    ['(u) (d)', 'unknown', true, true],
    ['u d (n)', 'unknown', false, true],
    ['u x', 'up', true, false],
    ['d x', 'down', true, false],
    ['n x', 'unknown', false, false],
    ['x', 'unknown', false, false],
    ['(u) x', 'up', true, false],
    ['u -d', 'up', true, false],
    ['d -u -? -n', 'down', true, false],
    ['-u', 'unknown', false, false],
    // Keys outlive a boot of their host: what they are for does not.
    ['ru d d', 'down', true, false],
    ['ru u d', 'unknown', true, true],
    ['ru ?', 'unknown', true, false],
    ['r? d', 'unknown', true, false],
    ['rd d', 'down', true, false],
    ['rd u', 'unknown', true, true],
    ['ru', 'up', true, false],
  ])('"%s" come to %s, verifiable %s, partial %s', (text, state, verifiable, partial) => {
    expect(merged(text)).toMatchObject({state, verifiable, partial});
  });
});
