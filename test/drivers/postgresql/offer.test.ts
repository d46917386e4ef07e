import {expect, test} from 'vitest';
import {
  settingsFault,
  type ClientEnvironment,
} from '../../../src/drivers/app/postgresql/rules/client-environment.ts';

const offer = (settings: ClientEnvironment['settings']): ClientEnvironment => ({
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
  const fault = settingsFault({own, primary, primaryNode: 'node1'}, () => true);
  expect(fault?.includes('archive_mode') ?? false).toBe(isFault);
});
