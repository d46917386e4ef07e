import {describe, expect, it} from 'vitest';
import {withGrant} from '../../src/base/common/serving.ts';

describe("the guard's request for the long lease", () => {
  it.each([
    ['moves the time of a service with the short lease', {shortMs: 0, untilMs: 2_000}, 8_000],
    ['does not count after that time', {shortMs: 0, untilMs: 1_500}, 1_500],
    ['does not count for a lease that became short later', {shortMs: 1_400, untilMs: 3_000}, 3_000],
    ['leaves other services alone', {untilMs: 2_000}, 2_000],
  ])('%s', (_title, times, untilMs) => {
    const list = {services: [{service: 'web', word: 'STARTED', ...times}], closeMs: 0};
    const grant = {askedMs: 1_300, atMs: 1_500, untilMs: 8_000};
    expect(withGrant(list, grant).services).toMatchObject([{untilMs}]);
  });
});
