import {stripVTControlCharacters} from 'node:util';
import {expect, test} from 'vitest';
import {healthy, jeopardy} from '../status/views.ts';
import {naming} from '../naming.ts';
import {Place, serve, type Daemon} from './cli.ts';

test('the monitor draws on the alternate screen and leaves the terminal as it was', async () => {
  const place = new Place();
  await serve(place, healthy(), () => undefined);
  const {exit, stdout} = await place.ha(['monitor'], {
    terminal: true,
    env: {NO_COLOR: '1'},
    onStdout: (text, hands) => {
      if (text.includes('cluster blue')) hands.press('q');
    },
  });
  expect(exit).toBe(0);
  expect(stdout.startsWith('\u001b[?1049h')).toBe(true);
  expect(stdout).toContain('cluster blue: OK');
  expect(stdout).toMatch(/22:15:29 UTC .* q quit/);
  expect(stdout.endsWith('\u001b[?1049l')).toBe(true);
});

test('a key gives an order after its preview was confirmed', async () => {
  const place = new Place();
  const daemon = await serve(place, healthy());
  const {stderr} = await place.ha(['monitor'], {
    terminal: true,
    answer: (question) => {
      if (question.startsWith('service to switch')) return 'web';
      return question.startsWith('Type yes') ? 'yes' : '';
    },
    onStdout: onFrames(['s', 'q']),
  });
  expect(stderr).toMatchSnapshot();
  expect(ordersOf(daemon)).toEqual(['plan switch', 'command switch']);
});

test('a preview that nobody confirms changes nothing', async () => {
  const place = new Place();
  const daemon = await serve(place, healthy());
  const {stderr} = await place.ha(['monitor'], {
    terminal: true,
    answer: (question) => (question.startsWith('node to drain') ? 'node2' : ''),
    onStdout: onFrames(['d', 'q']),
  });
  expect(stderr).toContain('Nothing was done.');
  expect(ordersOf(daemon)).toEqual(['plan drain']);
});

function ordersOf({requests}: Daemon): readonly string[] {
  return requests.flatMap((one) =>
    one.op === 'plan' || one.op === 'command' ? [`${one.op} ${one.command.verb}`] : [],
  );
}

/** Presses one key at each picture, and the last one at all that follow. */
function onFrames(keys: string[]): (text: string, hands: {press(key: string): void}) => void {
  return (text, hands) => {
    if (text.includes('cluster blue')) hands.press(keys.length > 1 ? keys.shift()! : keys[0]!);
  };
}

test('an event makes it look again at once', async () => {
  const place = new Place();
  let views = 0;
  let tell = (): void => undefined;
  const daemon = await serve(place, jeopardy(), (_request, exchange) => {
    tell = () => exchange.reply({kind: 'event', record: {}});
  });
  await place.ha(['monitor'], {
    terminal: true,
    onStdout: (text, hands) => {
      if (!text.includes('JEOPARDY')) return;
      views += 1;
      if (views === 4) hands.press('\u0003');
      else tell();
    },
  });
  const asked = daemon.requests.filter((request) => request.op === 'view');
  expect(asked.length).toBeGreaterThanOrEqual(4);
});

test('a screen that is too small says how much is below it', async () => {
  const place = new Place();
  const services = Array.from({length: 40}, (_, at) => healthy().services[at % 2]!);
  await serve(place, healthy({services}), () => undefined);
  const {stdout} = await place.ha(['mon'], {
    terminal: true,
    onStdout: (text, hands) => {
      if (text.includes('cluster blue')) hands.interrupt();
    },
  });
  expect(stdout).toEqual(naming(/\d+ .*: ha status/));
});

test('a narrow screen hides no end of a sentence', async () => {
  const place = new Place();
  await serve(place, jeopardy(), () => undefined);
  const {stdout} = await place.ha(['monitor'], {
    terminal: true,
    columns: 50,
    env: {NO_COLOR: '1'},
    onStdout: (text, hands) => {
      if (text.includes('JEOPARDY')) hands.press('q');
    },
  });
  const drawn = stripVTControlCharacters(stdout).split('\n');
  expect(Math.max(...drawn.map((line) => line.length))).toBeLessThan(50);
  expect(drawn.join(' ').replaceAll(/ +/g, ' ')).toContain('receive send last heard');
});

test('without the daemon it goes on and says so', async () => {
  const place = new Place();
  const {exit, stdout} = await place.ha(['monitor'], {
    terminal: true,
    onStdout: (text, hands) => {
      if (text.includes('no daemon')) hands.press('q');
    },
  });
  expect(exit).toBe(0);
  expect(stdout).toEqual(naming('/tmp/ha/ha.sock', 'ha init --conf /tmp/ha/conf'));
});

test('a pipe is refused with what to type', async () => {
  const {exit, stderr} = await new Place().ha(['monitor']);
  expect(exit).toBe(2);
  expect(stderr).toContain('without one, use "ha status"');
});
