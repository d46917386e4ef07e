/** Loads the drivers of the types that are in use. A driver stays until the process ends. */

import {lazy} from '../base/common/lazy.ts';
import type {Driver} from '../failover/types.ts';
import type {DriverHost} from './kit/call.ts';
import {resourceTypes, type ResourceConfig, type ResourceOf} from './types.ts';

type TypeName = ResourceConfig['type'];
type Files = {[Type in TypeName]: Awaited<ReturnType<(typeof resourceTypes)[Type][1]>>};
type Fitting = {[Type in TypeName]: (host: DriverHost) => Omit<Driver<ResourceOf<Type>>, 'type'>};
/** A row whose file has no driver for its type is a compile error here. */
type Checked<All extends Fitting> = All;
type FactoryIn<File, Name = keyof File & `create${string}Driver`> = [Name] extends [never]
  ? undefined
  : File[Name & keyof File];
type Factories = Checked<{[Type in TypeName]: FactoryIn<Files[Type]>}>;

/** The driver of a type, with all that it can do beyond `Driver`. */
export type DriverOf<Type extends TypeName> = ReturnType<Factories[Type]>;

const factories = new Map(
  Object.entries(resourceTypes).map(([type, [, read]]) => [
    type,
    lazy(`the driver ${type}`, async () => factoryIn(await read())),
  ]),
);

export const storageCode = lazy('the code for storage', () => import('./layers/storage.ts'));

export const needsStorageCode = ({type}: {readonly type: string}): boolean =>
  /^(?:disk|fs|sync)\b/.test(type);

function factoryIn(file: object): (host: DriverHost) => Driver {
  const found = Object.entries(file).filter(([name]) => /^create\w*Driver$/.test(name));
  if (found.length !== 1) throw new Error('its file must export one function create...Driver');
  return found[0]![1] as (host: DriverHost) => Driver;
}

/** Skips a type that this version does not have: another version may have stored the resource. */
export async function loadDrivers(resources: readonly {readonly type: string}[]): Promise<void> {
  const types = new Set(resources.map(({type}) => type));
  // One by one, so that the heartbeats get their turn during a reload.
  for (const type of types) await factories.get(type)?.load();
  if (resources.some(needsStorageCode)) await storageCode.load();
}

/** Throws unless the driver is loaded. */
export function factoryOf(type: TypeName): (host: DriverHost) => Driver {
  const factory = factories.get(type);
  if (factory === undefined) throw new Error(`this version has no driver ${type}`);
  return factory.get();
}
