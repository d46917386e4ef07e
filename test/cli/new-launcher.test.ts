/** A start skips what is up. So it calls no launcher that was added to a running service. */

import {expect, test} from 'vitest';
import {healthy, other, own, service} from '../status/views.ts';
import {orders, Place, serve} from './cli.ts';

test.each([
  ['STARTED', 'app', false, true],
  ['STOPPED', 'app', false, false],
  ['STARTED', '/opt/web', false, false],
  ['STARTED', 'app', true, false],
] as const)('ha start, %s, with %s (disabled: %s)', async (state, label, disabled, isTold) => {
  const place = new Place();
  const view = healthy({
    services: [service('web', {instances: [own(state), other('STOPPED')]})],
    resources: {web: [{rid: 'app#3', label, disabled, optional: false, monitored: false}]},
  });
  const daemon = await serve(place, view);
  const {exit, stdout, stderr} = await place.ha(['start', 'web']);
  expect([exit, (stdout + stderr).includes('ha restart web --rid app#3')]).toEqual([0, isTold]);
  expect(orders(daemon)).toEqual([expect.stringMatching(/: start$/)]);
});
