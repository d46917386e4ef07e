/** conf/linux/drbd.res, corrected for DRBD 8.4 as its head says. */

import {readFileSync} from 'node:fs';
import {projectRoot} from '../../cluster/harness/node.ts';

/** The resource `rNUMBER` on that disk. `net`: the first three parts of both addresses. */
export const drbdConf = (number: number, disk: string, net: string): string =>
  readFileSync(`${projectRoot}/conf/linux/drbd.res`, 'utf8')
    .replaceAll(/^\t*#.*\n/gm, '')
    .replace(/\toptions \{[^}]*\}\n/, '')
    .replace(/^\t\t(?:fencing|node-id) .*\n/gm, '')
    .replace('\thandlers {', '\tdisk {\n\t\tfencing resource-and-stonith;\n\t}\n\thandlers {')
    .replace('resource r0', `resource r${number}`)
    .replace('minor 0', `minor ${number}`)
    .replace('/dev/vg0/r0', disk)
    .replaceAll('192.0.2', net)
    .replaceAll(':7789', `:${7789 + number}`)
    .trim();
