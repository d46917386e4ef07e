/**
 * Started by a bench inside of a node: hears CARP on an interface as `ha carp watch` does, with all
 * signatures compared, and prints what that cost.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {CarpListener} from '../../src/base/host/carp/listener.ts';

const [device = '', password = '', groups = '0', seconds = '0'] = process.argv.slice(2);
const lookMs = 200;

const listener = await CarpListener.open(device);
if (typeof listener === 'string') throw new Error(listener);
for (let vhid = 1; vhid <= Number(groups); vhid += 1) {
  listener.know(vhid, {password, addresses: [[10, 50, 0, 100]]});
}
let count = 0;
const {advertisers} = listener;
const note = advertisers.note.bind(advertisers);
advertisers.note = (...heard) => {
  count += 1;
  note(...heard);
};
console.log('listening');
// What it takes to get there is paid once.
while (listener.take().size === 0) await sleep(lookMs);
const [before, sinceMs] = [process.cpuUsage(), performance.now()];
count = 0;
const endMs = sinceMs + Number(seconds) * 1_000;
while (performance.now() < endMs) {
  await sleep(lookMs);
  listener.take();
}
const tookMs = performance.now() - sinceMs;
const {user, system} = process.cpuUsage(before);
const {missigned, dropped} = listener;
const perSecond = (count / tookMs) * 1_000;
const share = (user + system) / 1_000 / tookMs;
console.log(JSON.stringify({share, perSecond, missigned, dropped: [...dropped]}));
listener.close();
