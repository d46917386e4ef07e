/** What the status says while a failed resource is restarted on its node. */

import {expect, test} from 'vitest';
import {abnormal} from '../../src/operator/status/abnormal.ts';
import {naming} from '../naming.ts';
import {healthy, other, own, service, starting} from './views.ts';

function restartText(isUnwell: boolean): string | undefined {
  const {local} = starting()
    .services.flatMap(({instances}) => instances)
    .find((one) => one.local?.progress)!;
  const instances = [own('STARTED', {local, ...(isUnwell && {isUnwell})}), other('STOPPED')];
  const items = abnormal(healthy({services: [service('web', {instances})]}));
  return items.find(({code}) => code === 'RESTARTING')?.sentences.join(' ');
}

test('the restart of a required resource says what it means for clients', () => {
  expect(restartText(true)).toEqual(naming('Clients', 'app#2'));
  expect(restartText(false)).toMatch(/^(?!.*Clients).*app#2/);
});
