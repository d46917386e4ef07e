import {expect, test} from 'vitest';
import {settingsFault, type Offer} from '../../../src/drivers/app/postgresql/rules/offer.ts';

const offer = (settings: Offer['settings']): Offer => ({
  rules: [],
  maps: [],
  settings,
  custom: [],
  libraries: [],
  sorting: {},
  certified: null,
  addresses: [],
});

test.each([
  ['off', 'on', true],
  ['off', 'always', true],
  ['on', 'always', false],
  ['on', 'off', false],
])('archive_mode = %s beside a primary with %s would leave a gap: %s', (here, there, isFault) => {
  const [own, primary] = [offer({archive_mode: here}), offer({archive_mode: there})];
  const fault = settingsFault({own, primary, leader: 'node1'}, () => true);
  expect(fault?.includes('archive_mode') ?? false).toBe(isFault);
});
