import {expect, onTestFinished, test} from 'vitest';
import {listenUnix} from '../../src/operator/control/io/unix-server.ts';
import {controlSocketPath} from '../../src/operator/control/paths.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {healthy} from '../status/views.ts';
import {Place} from './cli.ts';

test.each([
  ['status', 'web'],
  ['status', 'web', '--json'],
  ['explain', 'web'],
  ['freeze', 'web'],
  ['version'],
])(
  'ha %s %s asks a daemon of 0.1, which refuses to give a part, for the whole',
  async (...line) => {
    const place = new Place();
    const whole = healthy();
    const refused: unknown[] = [];
    const server = await listenUnix(controlSocketPath(place.directory), (request, exchange) => {
      if ('about' in request) {
        refused.push(request.about);
        const text = 'request: "about" is not a known field';
        exchange.reply({kind: 'end', exit: exitCodes.usage, text, data: null});
      } else exchange.reply({kind: 'end', exit: exitCodes.done, text: 'done', data: whole});
    });
    if (!server.ok) throw new Error(server.error.message);
    onTestFinished(() => server.value.close());
    expect(await place.ha(line)).toMatchObject({exit: 0, stderr: ''});
    expect(refused).not.toHaveLength(0);
  },
);
