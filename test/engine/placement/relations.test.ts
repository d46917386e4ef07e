import {expect, it, vi} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import {plainPlacement} from '../../../src/config/options/placement.ts';
import {wakeRelated} from '../../../src/engine/placement/relations.ts';
import {clusterConfig, Desk, serviceConfig, web} from '../rig.ts';

it('looks at no service without relations when another one changes its state', () => {
  // The daemon gets its configuration from a child process, so each placement is a copy.
  const placed = (name: string, softAffinity = plainPlacement.softAffinity) =>
    serviceConfig({name: serviceName(name), placement: {...plainPlacement, softAffinity}});
  const services = [placed(web), placed('mail'), placed('cache', [web])];
  const {engine} = new Desk({...clusterConfig({}), services});
  const get = vi.spyOn(engine.byName, 'get');
  wakeRelated(engine, web);
  // The changed service is looked up twice: for the failbacks that it follows, and for its rivals.
  expect(get.mock.calls.flat()).toEqual([web, web, 'cache']);
});
