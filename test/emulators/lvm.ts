/**
 * LVM without a device-mapper: the metadata of volume groups lie in one file that all nodes share,
 * as on a shared disk; what is active on a node lies below its own /sys/block. Takes the words of
 * `vgs`, `vgchange`, `lvs`, `lvchange` and `pvscan` that the drivers use, with the texts and exit
 * codes of LVM2 2.03, and lets a node activate only what has its tag, as `volume_list = ["@NODE"]`
 * in lvm.conf does.
 */

import {mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {hostname} from 'node:os';
import {lockState, readState, writeState} from './state-file.ts';

interface Group {
  tags: string[];
  readonly volumes: readonly string[];
  /** Its disk, by the name of the node that sees it. */
  readonly diskOn?: Readonly<Record<string, string>>;
  /** Of a volume alone, by its name. */
  volumeTags?: Record<string, readonly string[]>;
  /** Not seen before the next `pvscan`. */
  hidden?: boolean;
  /** Names of volumes that are open somewhere on a node: they can not be deactivated there. */
  readonly busyOn?: Readonly<Record<string, readonly string[]>>;
}

const [stateFile = '', program = '', ...words] = process.argv.slice(2);
lockState(stateFile);
const groups = readState(stateFile) as Record<string, Group>;
/** `GROUP`, or `GROUP/VOLUME` of what is about one volume. */
const [name = '', single = ''] = (words.at(-1) ?? '').split('/');

function fail(...lines: readonly string[]): never {
  for (const line of lines) console.error(`  ${line}`);
  process.exit(5);
}

function groupOf(): Group {
  const group = groups[name];
  if (group !== undefined && group.hidden !== true) return group;
  return fail(`Volume group "${name}" not found`, `Cannot process volume group ${name}`);
}

function keep(): void {
  writeState(stateFile, groups);
}

function report(): void {
  const {tags, volumes, diskOn} = groupOf();
  const row = words.includes('vg_name,pv_name')
    ? {vg_name: name, pv_name: diskOn?.[hostname()]}
    : {vg_name: name, vg_tags: tags.join(','), lv_count: String(volumes.length)};
  console.log(JSON.stringify({report: [{vg: [row]}]}, null, 1));
}

function volumeOf(): Group {
  const group = groupOf();
  if (group.volumes.includes(single)) return group;
  return fail(`Failed to find logical volume "${name}/${single}"`);
}

const tagsOfVolume = (group: Group, volume: string): readonly string[] =>
  group.volumeTags?.[volume] ?? [];

function reportVolume(): void {
  const group = volumeOf();
  const tags = tagsOfVolume(group, single).join(',');
  const row = {vg_name: name, lv_name: single, lv_tags: tags, vg_tags: group.tags.join(',')};
  console.log(JSON.stringify({report: [{lv: [row]}]}, null, 1));
}

/** Kept without the sign with which it is given. */
function tag(how: string, given: string): void {
  const word = given.replace(/^@/, '');
  const group = single === '' ? groupOf() : volumeOf();
  if (single !== '') {
    const left = tagsOfVolume(group, single).filter((other) => other !== word);
    group.volumeTags = {...group.volumeTags, [single]: how === '--addtag' ? [...left, word] : left};
    keep();
    console.log(`  Logical volume ${name}/${single} changed.`);
    return;
  }
  const others = group.tags.filter((one) => one !== word);
  group.tags = how === '--addtag' ? [...others, word] : others;
  keep();
  console.log(`  Volume group "${name}" successfully changed`);
}

const mapped = (volume: string): string =>
  `${name.replaceAll('-', '--')}-${volume.replaceAll('-', '--')}`;

/** Entry of /sys/block per mapped name. */
function active(): ReadonlyMap<string, string> {
  const entries = readdirSync('/sys/block').filter((one) => one.startsWith('dm-'));
  return new Map(
    entries.map((one) => [readFileSync(`/sys/block/${one}/dm/name`, 'utf8').trim(), one]),
  );
}

function activate(): void {
  const group = single === '' ? groupOf() : volumeOf();
  const {tags, volumes} = group;
  const allowed = volumes.filter(
    (volume) =>
      (single === '' || volume === single) &&
      [...tags, ...tagsOfVolume(group, volume)].includes(hostname()),
  );
  const there = active();
  for (const volume of allowed.filter((other) => !there.has(mapped(other)))) {
    const folder = `/sys/block/dm-${Date.now() % 1e6}${volumes.indexOf(volume)}/dm`;
    mkdirSync(folder, {recursive: true});
    writeFileSync(`${folder}/name`, `${mapped(volume)}\n`);
    writeFileSync(`${folder}/uuid`, `LVM-${name}${volume}\n`);
  }
  console.log(`  ${allowed.length} logical volume(s) in volume group "${name}" now active`);
}

function deactivate(): void {
  const group = single === '' ? groupOf() : volumeOf();
  const volumes = group.volumes.filter((volume) => single === '' || volume === single);
  const there = active();
  // A mapped partition holds its volume open.
  const busy = volumes.filter(
    (volume) => group.busyOn?.[hostname()]?.includes(volume) || there.has(`${mapped(volume)}p1`),
  );
  for (const volume of volumes.filter((other) => !busy.includes(other))) {
    const entry = there.get(mapped(volume));
    if (entry !== undefined) rmSync(`/sys/block/${entry}`, {recursive: true});
  }
  if (busy.length > 0) {
    const first = `Logical volume ${name}/${busy[0]} contains a filesystem in use.`;
    fail(
      first,
      `Can't deactivate volume group "${name}" with ${busy.length} open logical volume(s)`,
    );
  }
  console.log(`  0 logical volume(s) in volume group "${name}" now active`);
}

if (program === 'pvscan') {
  for (const group of Object.values(groups)) delete group.hidden;
  keep();
} else if (program === 'vgs') report();
else if (program === 'lvs') reportVolume();
else if (words[0] === '-a' && words[1] === 'y') activate();
else if (words[0] === '-a') deactivate();
else tag(words[0] ?? '', words[1] ?? '');
