import {mkdir, writeFile} from 'node:fs/promises';
import {expect, it, onTestFinished} from 'vitest';
import {createRegistry} from '../../../src/drivers/registry.ts';
import type {ResourceConfig} from '../../../src/config/types.ts';
import {nodeName, resourceId} from '../../../src/kernel/ids.ts';
import {contextFor, fsResource, makeFolder} from '../scripts.ts';
import {naming} from '../../naming.ts';

const registry = createRegistry({node: nodeName('node1')});

async function inTheWay(resource: ResourceConfig): Promise<string | null> {
  const context = {...contextFor(resource), isElsewhere: false, standsOnOthers: false};
  return (await registry.driverFor(resource).obstacle?.(resource, context)) ?? null;
}

it('a device is in the way of a mount until it is there', async () => {
  const folder = await makeFolder();
  onTestFinished(() => folder.remove());
  const device = `${folder.path}/disk`;
  await mkdir(`${folder.path}/mnt`);
  const resource = fsResource({rid: resourceId('fs#1'), device, mountPoint: `${folder.path}/mnt`});
  expect(await inTheWay(resource)).toEqual(naming(`${device}:`, 'no such device'));
  await writeFile(device, '');
  expect(await inTheWay(resource)).toBeNull();
});
