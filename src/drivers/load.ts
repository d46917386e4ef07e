/** Loads the drivers of the types that are in use. A driver stays until the process ends. */

import type {UrlCheck} from '../base/common/check-url.ts';
import {lazy} from '../base/common/lazy.ts';
import type {DefinedDriver, Driver, DriverHost} from './kit.ts';
import type {ResourceConfig, ResourceOf} from './types.ts';
import {insideCode} from './ip/lazy.ts';
import {urlCode} from './url/lazy.ts';
import {claimCode, routeCode} from './ip/address/lazy.ts';

type TypeName = ResourceConfig['type'];

/** Each file exports one function `create...Driver`. A type without a row does not compile. */
const files = {
  'script': () => import('./script/driver.ts'),
  'ip': () => import('./ip/address/adopting.ts'),
  'ip.carp': () => import('./ip/carp/driver.ts'),
  'ip.netns': () => import('./ip/netns/driver.ts'),
  'sync.hp3par': () => import('./array/hp3par/driver.ts'),
  'sync.symclone': () => import('./array/symclone/driver.ts'),
  'sync.symsrdfs': () => import('./array/symsrdfs/driver.ts'),
  'disk.scsireserv': () => import('./disk/scsireserv/driver.ts'),
  'disk.loop': () => import('./disk/loop/driver.ts'),
  'disk.vg': () => import('./disk/vg/driver.ts'),
  'disk.lv': () => import('./disk/lv/driver.ts'),
  'disk.md': () => import('./disk/md/driver.ts'),
  'disk.crypt': () => import('./disk/crypt/driver.ts'),
  'disk.raw': () => import('./disk/raw/driver.ts'),
  'disk.zpool': () => import('./disk/zpool/driver.ts'),
  'disk.hast': () => import('./disk/hast/driver.ts'),
  'disk.drbd': () => import('./disk/drbd/driver.ts'),
  'fs.flag': () => import('./fs/flag/driver.ts'),
  'fs.directory': () => import('./fs/directory/driver.ts'),
  'fs.volume': () => import('./fs/directory/driver.ts'),
  'fs': () => import('./fs/mount/driver.ts'),
  'fs.origin': () => import('./copy/zfs/origin.ts'),
  'fs.subvolume': () => import('./copy/btrfs/origin.ts'),
  'fs.handover': () => import('./copy/rsync/hand-over.ts'),
  'share.nfs': () => import('./share/nfs/of-system.ts'),
  'share.iscsi': () => import('./share/iscsi/driver.ts'),
  'container.lxc': () => import('./container/lxc/driver.ts'),
  'container.image': () => import('./container/image/driver.ts'),
  'app.simple': () => import('./app/simple/driver.ts'),
  'app': () => import('./app/forking/driver.ts'),
  'app.ocf': () => import('./app/ocf/driver.ts'),
  'app.systemd': () => import('./app/systemd/driver.ts'),
  'app.rc': () => import('./app/rc/driver.ts'),
  'app.postgresql': () => import('./app/postgresql/driver.ts'),
  'task': () => import('./task/driver.ts'),
  'task.container': () => import('./task/driver.ts'),
  'task.rsync': () => import('./copy/rsync/driver.ts'),
  'task.zfs': () => import('./copy/zfs/driver.ts'),
  'task.btrfs': () => import('./copy/btrfs/driver.ts'),
  'task.snapshot': () => import('./copy/snapshot/driver.ts'),
} satisfies Record<TypeName, () => Promise<object>>;

type Files = {[Type in TypeName]: Awaited<ReturnType<(typeof files)[Type]>>};
type Fitting = {
  [Type in TypeName]: (host: DriverHost) => Omit<DefinedDriver<ResourceOf<Type>>, 'type'>;
};
/** A row whose file has no driver for its type, made by `defineDriver`, is a compile error here. */
type Checked<All extends Fitting> = All;
type FactoryIn<File, Name = keyof File & `create${string}Driver`> = [Name] extends [never]
  ? undefined
  : File[Name & keyof File];
type Factories = Checked<{[Type in TypeName]: FactoryIn<Files[Type]>}>;

/** The driver of a type, with all that it can do beyond `Driver`. */
export type DriverOf<Type extends TypeName> = ReturnType<Factories[Type]>;

const factories = new Map(
  Object.entries(files).map(([type, read]) => [
    type,
    lazy(`the driver ${type}`, async () => factoryIn(await read())),
  ]),
);

export const storageCode = lazy('the code for storage', () => import('./storage/layers.ts'));

export const needsStorageCode = ({type}: {readonly type: string}): boolean =>
  /^(?:disk|fs|sync)\b/.test(type);

function factoryIn(file: object): (host: DriverHost) => Driver {
  const found = Object.entries(file).filter(([name]) => /^create\w*Driver$/.test(name));
  if (found.length !== 1) throw new Error('its file must export one function create...Driver');
  return found[0]![1] as (host: DriverHost) => Driver;
}

/** Skips a type that this version does not have: another version may have stored the resource. */
export async function loadDrivers(
  resources: readonly (UrlCheck & {readonly type: string; readonly encap?: boolean})[],
): Promise<void> {
  const types = new Set(resources.map(({type}) => type));
  // One by one, so that the heartbeats get their turn during a reload.
  for (const type of types) await factories.get(type)?.load();
  if (resources.some(({encap}) => encap === true)) await insideCode.load();
  if (resources.some((one) => 'claim' in one)) await claimCode.load();
  if (resources.some(needsStorageCode)) await storageCode.load();
  if (resources.some((one) => 'routes' in one || 'rules' in one)) await routeCode.load();
  if (resources.some(({checkUrl}) => checkUrl !== undefined)) await urlCode.load();
}

/** Throws unless the driver is loaded. */
export function factoryOf(type: TypeName): (host: DriverHost) => Driver {
  const factory = factories.get(type);
  if (factory === undefined) throw new Error(`this version has no driver ${type}`);
  return factory.get();
}
