/** What a person reads, and a program, of a start that did not succeed. */

import {describe, expect, it} from 'vitest';
import type {LocalInstanceView} from '../../src/state/view-local-instance.ts';
import {statusJson} from '../../src/operator/status/json.ts';
import {abnormalLines} from '../../src/operator/status/abnormal.ts';
import {toText} from '../../src/operator/status/lines.ts';
import {cause, healthy, local, other, own, service} from './views.ts';

function seen(change: Partial<LocalInstanceView>): {text: string; json: unknown} {
  const failed = own('START_FAILED', {local: local(change)});
  // The screen has the local time.
  const at = new Date(2026, 10, 20, 22, 11, 17).toISOString();
  const view = healthy({at, services: [service('web', {instances: [failed, other('STOPPED')]})]});
  const {services} = statusJson(view, null);
  const text = toText(abnormalLines(view), {colour: false});
  return {text, json: services['web']!.instances['node1']};
}

describe('a service that could not be started', () => {
  it('says how often it was tried here, and when it is tried next', () => {
    const {text, json} = seen({
      cause: cause('start-failed-clean', 'app#1: exit 1'),
      waiting: cause('start-paused', 'it failed here 3 times'),
      waitMs: 40_000,
      tries: 3,
    });
    expect(text).toMatchSnapshot();
    expect(json).toMatchObject({tries: 3, nextTryAt: expect.stringMatching(/Z$/) as unknown});
  });

  it('says what is in its way, and asks for no command', () => {
    const {text, json} = seen({
      cause: cause('not-possible-now', 'ip#0 could not be started'),
      waiting: cause('not-possible-now', 'ip#0: interface eth0 no-carrier.'),
      waitMs: 3_000,
    });
    expect(text).toMatchSnapshot();
    expect(text).not.toContain('ha clear');
    expect(json).toMatchObject({tries: 0, nextTryAt: null});
  });
});
