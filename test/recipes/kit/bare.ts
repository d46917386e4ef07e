/**
 * Makes a machine bare: of /usr/bin and /usr/sbin it only has the programs of Debian's base system,
 * of the packages that its page installs, and of what these depend on. Recommended packages do not
 * count. Libraries and other files stay.
 */

import {readdirSync, readFileSync, readlinkSync} from 'node:fs';
import {must} from '../../cluster/harness/command.ts';
import type {PageBlock} from './blocks.ts';

const folders = ['bin', 'sbin'];
const fields = ['binary:Package', 'Package', 'Priority', 'Provides', 'Pre-Depends', 'Depends'];

interface Package {
  /** With the architecture, where dpkg needs it. */
  readonly id: string;
  readonly name: string;
  readonly isBase: boolean;
  readonly provides: readonly string[];
  /** One name of each list. */
  readonly needs: readonly (readonly string[])[];
}

/** What the page installs on that machine, also the names that only another release has. */
export function packagesOf(blocks: readonly PageBlock[], machine: string): readonly string[] {
  return blocks
    .filter(({places}) => places.includes(machine) || places.includes('both'))
    .flatMap(({text}) => [...text.matchAll(/(?:^|\|\| )apt install ([^|\n]*\w)/gm)])
    .flatMap(([, names]) => names!.split(' '));
}

/** The programs of this host that a machine with these packages lacks, as in `bin/curl`. */
export async function lackedPrograms(packages: readonly string[]): Promise<readonly string[]> {
  const owned = new Set<string>();
  for (const {id} of closureOf(await installed(), packages)) {
    const paths = readFileSync(`/var/lib/dpkg/info/${id}.list`, 'utf8').split('\n');
    for (const path of paths) owned.add(path.replace(/^(?:\/usr)?\//, ''));
  }
  return folders.flatMap((folder) =>
    readdirSync(`/usr/${folder}`, {withFileTypes: true})
      .filter((entry) => !entry.isSymbolicLink() || !isAlternative(`/usr/${folder}/${entry.name}`))
      .map(({name}) => `${folder}/${name}`)
      .filter((path) => !owned.has(path)),
  );
}

/** No package owns such a link. It leads nowhere if its program is hidden. */
function isAlternative(link: string): boolean {
  return readlinkSync(link).startsWith('/etc/alternatives/');
}

/** Lines of sh that hide the programs. In a layer of an overlay, the device 0:0 means "deleted". */
export function hiding(programs: readonly string[]): readonly string[] {
  return [
    'mkdir /run/bare /run/bare/bin /run/bare/sbin',
    'mknod /run/bare/deleted c 0 0',
    `perl -lne 'link "/run/bare/deleted", "/run/bare/$_" or die $!' <<'END_OF_LIST'`,
    ...programs,
    'END_OF_LIST',
    ...folders.map(
      (one) => `mount -t overlay -o lowerdir=/run/bare/${one}:/usr/${one} none /usr/${one}`,
    ),
  ];
}

async function installed(): Promise<readonly Package[]> {
  const format = `${['db:Status-Status', ...fields].map((one) => `\${${one}}`).join('\t')}\n`;
  const namesIn = (text: string, mark: string): readonly string[] =>
    text.split(mark).flatMap((one) => /[^\s:(]+/.exec(one) ?? []);
  return (await must(['dpkg-query', '-W', '-f', format]))
    .split('\n')
    .map((line) => line.split('\t'))
    .filter(([status]) => status === 'installed')
    .map(([, id = '', name = '', priority, provides = '', ...needs]) => ({
      id,
      name,
      isBase: priority === 'required' || priority === 'important',
      provides: namesIn(provides, ','),
      needs: needs.flatMap((list) => list.split(',')).map((one) => namesIn(one, '|')),
    }));
}

function closureOf(all: readonly Package[], names: readonly string[]): ReadonlySet<Package> {
  const offering = (name: string): readonly Package[] => [
    ...all.filter((one) => one.name === name),
    ...all.filter((one) => one.provides.includes(name)),
  ];
  const chosen = new Set(all.filter((one) => one.isBase || names.includes(one.name)));
  // The loop also visits what it adds.
  for (const {needs} of chosen) {
    for (const offers of needs.map((choices) => choices.flatMap(offering))) {
      if (offers.length > 0 && !offers.some((one) => chosen.has(one))) chosen.add(offers[0]!);
    }
  }
  return chosen;
}
