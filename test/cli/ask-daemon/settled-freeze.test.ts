/** A freeze of a service between two nodes: it is told what that means, or lets it arrive first. */

import {expect, test} from 'vitest';
import type {DaemonView} from '../../../src/operator/control/daemon-view.ts';
import {healthy, other, own, service, takeoverWaiting} from '../../status/views.ts';
import {orders, Place, serve} from '../cli.ts';
import {naming} from '../../naming.ts';

/** Down and waiting for the first few questions, then up here. */
function arriving(looks: number): DaemonView {
  const waiting = takeoverWaiting();
  const up = [service('web', {instances: [own('STARTED'), other('UNKNOWN')]})];
  let left = looks;
  return Object.defineProperty({...waiting}, 'services', {
    enumerable: true,
    get: () => (left-- > 0 ? waiting.services : up),
  });
}

test('a freeze in the middle of a takeover says that it keeps the service down', async () => {
  const place = new Place();
  const daemon = await serve(place, takeoverWaiting());
  const {exit, stdout} = await place.ha(['freeze', 'web']);
  expect(exit).toBe(0);
  expect(stdout).toMatchSnapshot();
  expect(stdout).toEqual(naming('ha unfreeze web;', 'ha freeze web --settled\n'));
  expect(orders(daemon)).toEqual(['node1: freeze for *']);
});

test('a freeze of what runs says nothing of that', async () => {
  const place = new Place();
  await serve(place, healthy());
  expect((await place.ha(['freeze', '--all', '--yes'])).stdout).not.toContain(
    'ha freeze web --settled',
  );
});

test('--settled freezes once the takeover has ended', async () => {
  const place = new Place();
  const daemon = await serve(place, arriving(3));
  const {exit, stdout} = await place.ha(['freeze', 'web', '--settled']);
  expect(exit).toBe(0);
  expect(stdout).not.toContain('ha freeze web --settled');
  const operations = daemon.requests.map(({op}) => op);
  expect(operations).toEqual(['view', 'view', 'view', 'view', 'command']);
});

test('--settled freezes nothing where that takes longer than one waits', async () => {
  const place = new Place();
  const daemon = await serve(place, arriving(Infinity));
  const {exit, stderr} = await place.ha(['freeze', 'web', '--settled', '--wait=1s']);
  expect(exit).toBe(109);
  expect(stderr).toMatchSnapshot();
  expect(orders(daemon)).toEqual([]);
});
