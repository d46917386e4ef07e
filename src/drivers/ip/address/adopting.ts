/** The driver of `[ip#N]`. It also has addresses announced that were up before this daemon. */

import type {DriverHost} from '../../kit/call.ts';
import {withAdoption} from '../announce.ts';
import {createIpDriver} from './driver.ts';
import type {IpResource} from './type.ts';
import type {DefinedDriver} from '../../kit/act.ts';

export function createAdoptingDriver(host: DriverHost): DefinedDriver<IpResource> {
  return withAdoption(createIpDriver(host), host.announcer);
}
