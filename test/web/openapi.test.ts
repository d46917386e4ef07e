/** conf/openapi.json is made from the schemas, and the schemas describe every status. */

import {readFileSync, writeFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {statusJson} from '../../src/operator/status/json.ts';
import {openapi} from '../../src/operator/web/openapi.ts';
import {event} from '../../src/operator/web/schema.ts';
import {status} from '../../src/operator/web/status-schema/status.ts';
import * as views from '../status/views.ts';

const file = new URL('../../conf/openapi.json', import.meta.url);

test('conf/openapi.json is what ha web openapi prints; UPDATE=1 writes it', () => {
  const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  const {version} = JSON.parse(manifest) as {version: string};
  const text = `${JSON.stringify(openapi(version), null, 2)}\n`;
  if (process.env['UPDATE'] === '1') writeFileSync(file, text);
  expect(readFileSync(file, 'utf8')).toBe(text);
});

test('each reference of the file leads somewhere', () => {
  const text = readFileSync(file, 'utf8');
  const {components} = JSON.parse(text) as {components: {schemas: Record<string, unknown>}};
  const named = [...text.matchAll(/"#\/components\/schemas\/(\w+)"/g)].map(([, name]) => name!);
  expect(named.length).toBeGreaterThan(20);
  expect(named.filter((name) => components.schemas[name] === undefined)).toEqual([]);
});

/** The second node of every service is its disaster site. */
function withSite(): DaemonView {
  const view = views.healthy();
  const services = view.services.map((one) => ({...one, drpnodes: one.nodes.slice(1)}));
  return {...view, services};
}

const samples = {
  withSite,
  healthy: views.healthy,
  jeopardy: views.jeopardy,
  takeoverWaiting: views.takeoverWaiting,
  dualActive: views.dualActive,
  frozen: views.frozen,
  starting: views.starting,
};

test.each(Object.entries(samples))(
  'the status of %s has no field that is not described',
  (_, make) => {
    const json: unknown = JSON.parse(JSON.stringify(statusJson(make(), null)));
    expect(status.safeParse(json).error?.issues ?? []).toEqual([]);
  },
);

test('a field that nobody described is found', () => {
  const json = {...statusJson(views.healthy(), null), surprise: 1};
  expect(status.safeParse(json).success).toBe(false);
  expect(event.safeParse({seq: 1}).success).toBe(false);
});
