import {writeFile} from 'node:fs/promises';
import {expect, onTestFinished, test, vi} from 'vitest';
import {readConfigDirectory} from '../../../src/config/io/read-directory.ts';
import {makeFolder} from '../../drivers/scripts.ts';
import {twoLinks} from '../support.ts';

vi.mock('../../../src/base/os/platform.ts', () => ({platform: 'freebsd'}));

test('on FreeBSD the check looks for the programs of FreeBSD', async () => {
  const folder = await makeFolder();
  onTestFinished(() => folder.remove());
  await writeFile(`${folder.path}/cluster.conf`, twoLinks);
  await writeFile(`${folder.path}/web.conf`, '[ip#1]\nipname = 192.0.2.9\nipdev = em0\n');
  const place = {directory: folder.path, nodeName: 'node1', deadlineMs: 60_000};
  const {files} = await readConfigDirectory(place);
  expect([...files.facts.programs!.keys()].toSorted()).toEqual(['ifconfig', 'ping']);
});
