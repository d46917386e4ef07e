/**
 * The picture of the tutorial: what the real `ha` prints while a simulated cluster loses a node.
 * `UPDATE=1` draws it again.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {Console} from '../screens/console.ts';
import {Stage} from '../sim/stage.ts';
import {page} from './pages.ts';
import {terminalPicture} from './terminal-picture.ts';

const file = new URL('../../docs/pictures/takeover.svg', import.meta.url);
const story = `cluster disks=1
service web class=exclusive
boot node1
boot node2
run 60s
crash node1
run 5s
`;

test('the picture of a takeover shows what ha prints', async () => {
  const stage = new Stage(story);
  const isSilent = (): boolean => stage.view('node2')!.nodes[0]!.state === 'silent';
  for (let ms = 0; ms < 10_000 && !isSilent(); ms += 100) stage.run(100);
  const desk = await Console.open(stage, 'node2');
  const screen = async (): Promise<string> => {
    const {stdout} = await desk.ha(['status'], {terminal: true});
    // What is out of the ordinary has pages of its own; the picture needs its first paragraph.
    const [head = '', services = '', links = '', guard = '', first = ''] = stdout.split('\n\n');
    return [head, services, links, guard, first].join('\n\n');
  };
  const waiting = await screen();
  stage.run(5_000);
  const [moved = '', services = ''] = (await screen()).split('\n\n');
  const text = [
    'node1 lost power some seconds ago:',
    '',
    'root@node2:~# ha status',
    waiting,
    '',
    'Five seconds later:',
    '',
    'root@node2:~# ha status',
    moved,
    '',
    services,
  ].join('\n');
  const picture = terminalPicture(text, 'ha status on node2 before and after a takeover');
  if (process.env['UPDATE'] === '1') writeFileSync(file, picture);
  else expect(readFileSync(file, 'utf8')).toBe(picture);
  expect(waiting).toContain('not known');
  expect(services).toMatch(/^.*web.*UNKNOWN.*STARTED/m);
});

test('the tutorial shows the picture, and the README that of the web page', () => {
  expect(page('docs/install.md').text).toContain('](pictures/takeover.svg)');
  expect(page('README.md').text).toContain('](docs/pictures/incident.png)');
});
