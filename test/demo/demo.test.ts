import {expect, test} from 'vitest';
import {demoMs, expectExit, expectNothingLeft, npmStart, play} from './play.ts';

test('the demo plays its takeover and sees each step from outside', {timeout: demoMs}, async () => {
  // Without a terminal `npm start` ends by itself.
  const played = await play(npmStart).ended;
  const steps = played.text.split('\n').filter((line) => /^\d\. /.test(line));
  expect(played.text).toContain('The demo succeeded: 9 of 9 steps were confirmed.');
  expectExit(played, 0);
  expect(steps).toMatchSnapshot();
  const frozen = played.text.slice(0, played.text.indexOf('\n2. '));
  expect(frozen, 'nothing moves while it is frozen').not.toMatch(/START_READY|STARTING|STARTED/);
  expectNothingLeft(played);
});
