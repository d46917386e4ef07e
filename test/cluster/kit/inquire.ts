/** What a client on this host sees of a disk: `inquire.ts IQN LUN INITIATOR`, as JSON. */

import {inquire} from '../../../src/drivers/share/iscsi/inquiry.ts';

const [iqn = '', lun, initiator = ''] = process.argv.slice(2);
const address = {host: '127.0.0.1', port: 3260, iqn, lun: Number(lun), initiator};
console.log(JSON.stringify(await inquire(address, 10_000)));
