/**
 * mdadm without md in the kernel: arrays and their members lie in one file that all hosts see, what
 * is assembled on a host in a /proc/mdstat of its own. Texts and exit codes are those of mdadm 4.2.
 */

import {readFileSync, writeFileSync} from 'node:fs';

interface Arrays {
  readonly [uuid: string]: {
    readonly members: number;
    readonly there: number;
    readonly disks?: readonly string[];
    readonly busy?: boolean;
    /** Disks that do not answer. */
    readonly hung?: readonly string[];
  };
}

const [file = '', mdstat = '', ...words] = process.argv.slice(2);
const arrays = JSON.parse(readFileSync(file, 'utf8')) as Arrays;
/** Kept as comments of the file, which the kernel's has not, and which nothing else reads. */
const head = 'Personalities : [raid1]\n';
const tail = 'unused devices: <none>\n';

interface Assembled {
  readonly name: string;
  readonly uuid: string;
  readonly isActive: boolean;
}

const list = JSON.parse(readFileSync(`${mdstat}.list`, 'utf8')) as Assembled[];

function keep(all: readonly Assembled[]): void {
  writeFileSync(`${mdstat}.list`, JSON.stringify(all));
  const blocks = all.map(({name, uuid, isActive}) => {
    const {members, there} = arrays[uuid]!;
    const marks = 'U'.repeat(there) + '_'.repeat(members - there);
    const state = isActive ? 'active raid1' : 'inactive';
    const count = isActive ? ` [${members}/${there}] [${marks}]` : '';
    return `${name} : ${state} sdb1[1] sda1[0]\n      1046528 blocks super 1.2${count}\n      \n`;
  });
  writeFileSync(mdstat, `${head}${blocks.join('')}${tail}`);
}

function fail(code: number, text: string): never {
  console.error(`mdadm: ${text}`);
  process.exit(code);
}

if (words[1] === '--scan') {
  for (const [uuid, {members, there, disks}] of Object.entries(arrays)) {
    const names = disks ?? Array.from({length: there}, (_, at) => `/dev/sd${'abcd'[at]}1`);
    console.log(`ARRAY /dev/md/0  level=raid1 metadata=1.2 num-devices=${members} UUID=${uuid}`);
    console.log(`   devices=${names.join(',')}`);
  }
  process.exit(0);
}

if (words[0] === '--examine') {
  const disk = words.at(-1) ?? '';
  const hangs = Object.values(arrays).some(({hung}) => hung?.includes(disk));
  if (hangs) await new Promise(() => setInterval(() => undefined, 1_000));
  const [uuid] = Object.entries(arrays).find(([, {disks}]) => disks?.includes(disk)) ?? [];
  if (uuid === undefined) fail(1, `No md superblock detected on ${disk}.`);
  console.log(`MD_LEVEL=raid1\nMD_DEVICES=2\nMD_NAME=any:0\nMD_UUID=${uuid}\nMD_EVENTS=18`);
  process.exit(0);
}

const device = words.find((word) => word.startsWith('/dev/')) ?? '';
const found = list.find(({name}) => device === `/dev/${name}`);
if (words[0] === '--assemble') {
  const uuid = words.at(-1)?.replace('--uuid=', '') ?? '';
  const array = arrays[uuid];
  if (array === undefined) process.exit(2);
  // What it finds by its UUID it starts with a member less, too.
  keep([...list, {name: `md${127 - list.length}`, uuid, isActive: true}]);
  const {there, members} = array;
  const less = there < members ? ` (out of ${members})` : '';
  console.error(`mdadm: ${device} has been started with ${there} drives${less}.`);
} else if (found === undefined) fail(1, `cannot open ${device}: No such file or directory`);
else if (words[0] === '--detail') {
  console.log(
    `MD_LEVEL=raid1\nMD_DEVICES=2\nMD_METADATA=1.2\nMD_UUID=${found.uuid}\nMD_NAME=any:0`,
  );
} else if (words[0] === '--readwrite') process.exit(0);
else if (arrays[found.uuid]!.busy === true) {
  const hint = 'Perhaps a running process, mounted filesystem or active volume group?';
  fail(1, `Cannot get exclusive access to ${device}:${hint}`);
} else keep(list.filter((one) => one !== found));
