/** The picture of how old a copy was: on a terminal, and as SVG. */

import {expect, test} from 'vitest';
import type {LagTrace} from '../../src/base/common/lag-trace.ts';
import {lagPlot, lagSvg} from '../../src/operator/status/lag-plot.ts';
import {toText} from '../../src/operator/status/lines.ts';

const noon = Date.UTC(2026, 10, 20, 12) / 3_600_000;
const nowMs = (noon + 10) * 3_600_000 - 1_000;
/** Copies every ten minutes, but for three hours in which the line was cut. */
const trace: LagTrace = {
  service: 'web',
  rid: 'sync#1',
  node: 'dr1',
  maxMs: 3_600_000,
  hours: [0, 1, 2, 3, 7, 8, 9].map((hour) => ({
    hour: noon + hour,
    worstS: hour === 7 ? 12_000 : 700,
    asOfS: (noon + hour + 1) * 3_600 - 60,
  })),
};

test('a terminal shows how old it was, and how old it may be', () => {
  expect(toText(lagPlot(trace, {nowMs, plain: false}), {colour: false})).toMatchInlineSnapshot(`
    "
    sync#1 of web on dr1: highest age 3 h, limit 1h
        older |      ▄█
              |      ██
              |     ███
           1h |----▄███--
              |▂▂▂▂████▂▂
               10 h ago now
    "
  `);
  expect(toText(lagPlot(trace, {nowMs, plain: true}), {colour: false})).toMatchInlineSnapshot(`
    "
    sync#1 of web on dr1: highest age 3 h, limit 1h
        older |      :#
              |      ##
              |     ###
           1h |----:###--
              |....####..
               10 h ago now
    "
  `);
  expect(lagPlot({...trace, hours: []}, {nowMs, plain: true})).toEqual([]);
});

test('the SVG has a bar for each hour, and says in words what it shows', () => {
  const svg = lagSvg([trace, {...trace, service: 'a<b', hours: []}], nowMs);
  expect(svg.match(/<rect class="lag"/g)).toHaveLength(6);
  expect(svg.match(/<rect class="late"/g)).toHaveLength(4);
  expect(svg).toContain('<title>2026-11-20T19:00Z: 3 h</title>');
  expect(svg).toContain('sync#1 of a&lt;b on dr1');
  expect(svg).toContain('no copy yet');
  for (const odd of [NaN, Infinity, undefined]) expect(svg).not.toContain(String(odd));
});
