/** The simulated operator can edit each key of each type, and the world knows things. */

import {describe, expect, it} from 'vitest';
import {kindList} from '../../src/drivers/types.ts';
import {heldBy, numbered, samples} from '../../src/tools/sim/texts/samples.ts';
import {ownKeysOf, serviceKeys, sharedKeys, valuesOf} from '../../src/tools/sim/texts/values.ts';
import {edited, firstFiles, type Files} from '../../src/tools/sim/files.ts';
import {defaultService, defaultShape} from '../../src/tools/sim/shape.ts';
import type {KeyTable} from '../../src/config/read/key-spec.ts';
import type {ResourceConfig} from '../../src/config/types.ts';

/** Other resources can refer to the containers and the address. */
function filesWith(sample: string): {readonly files: Files; readonly rid: string} {
  const has = ['container.lxc:1', 'container.image:2', 'ip:3', sample];
  const files = firstFiles({...defaultShape, services: [{...defaultService, has}]});
  return {files, rid: Object.keys(files.texts!.services['web']!).at(-1)!};
}

function refusedKeys(files: Files, section: string, keys: KeyTable): readonly string[] {
  const isTaken = (key: string, value: string): boolean => {
    const words = `set web ${section} ${key} ${numbered(value, 7)}`.split(' ');
    return edited(files, {key: 'text', words}) !== files;
  };
  return Object.entries(keys)
    .filter(([key, spec]) => !valuesOf(key, spec).some((value) => isTaken(key, value)))
    .map(([key]) => key);
}

describe('the operator of the simulator', () => {
  it('has a section of each type that a section can define', () => {
    const types = kindList.filter(({sections}) => sections.length > 0).map(({type}) => type);
    expect([...samples.keys()].toSorted()).toEqual(types.toSorted());
  });

  it('changes each key of each type to a value that the reader takes', () => {
    const refused = [...samples.keys()].flatMap((type) => {
      const {files, rid} = filesWith(`${type}:4`);
      const {type: _chosen, ...keys} = ownKeysOf({type} as ResourceConfig);
      return refusedKeys(files, rid, keys).map((key) => `${type} ${key}`);
    });
    // Each of these is valid only together with a second key, and an edit sets one key.
    expect(refused).toEqual(['ip claim', 'ip holder', 'disk.drbd mnt', 'app.postgresql poolers']);
  });

  it('changes each key that all types have, and those that it knows of a service', () => {
    const {files, rid} = filesWith('app:4');
    expect(refusedKeys(files, rid, sharedKeys)).toEqual([]);
    expect(refusedKeys(files, 'DEFAULT', serviceKeys)).toEqual([]);
  });
});

describe('the world of the simulator', () => {
  const holding = [...samples].filter(([, one]) => 'holds' in one).map(([type]) => type);

  it.each(holding)('tells two things of type %s apart', (type) => {
    const things = [4, 5].map((number) => {
      const {files, rid} = filesWith(`${type}:${number}`);
      const resource = files.config.services[0]!.resources.find((one) => one.rid === rid)!;
      expect(resource.type).toBe(type);
      return heldBy(resource);
    });
    expect(things).toEqual([expect.stringContaining('4'), expect.stringContaining('5')]);
  });
});
