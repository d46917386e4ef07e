/** Lists the devices of the device-mapper. Probes that run at the same time share one read. */

import {mappedDevices} from '../../base/os/linux/block-devices.ts';
import {sharedRead} from '../kit/shared-read.ts';

export const readMappedDevices = sharedRead(mappedDevices);
