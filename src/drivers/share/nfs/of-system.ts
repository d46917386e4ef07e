/** Chooses the driver for the NFS server of this operating system. */

import {system} from '../../../base/os/system.ts';
import {createNfsShareDriver} from './driver.ts';
import {createMountdDriver} from './mountd.ts';

export const createNfsDriver = system.storage.mountd ? createMountdDriver : createNfsShareDriver;
