/**
 * Generates the table of docs/testing.md, and the summary there and in the README, from the
 * recorded test runs. They name the commit that they refer to, so later commits leave them true.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {projectRoot} from '../tidy/files.ts';
import {paragraph} from '../docs/paragraph.ts';
import type {Evidence, Run} from './evidence.ts';
import {slices} from './slices.ts';

interface Row {
  readonly platform: string;
  readonly tests: string;
  /** Of the names of its slices. A slice belongs to the last row that matches. */
  readonly slices?: RegExp;
}

const rows: readonly Row[] = [
  {
    platform: 'Debian 12 on x86-64',
    tests: 'Real daemons, programs and packages run in namespaces and containers on one machine.',
    slices: /./,
  },
  {
    platform: 'the kernel of Debian 12',
    tests: 'DRBD 8.4, OpenZFS and SCSI reservations run in virtual machines. DRBD 9 is emulated.',
    slices: /^vm\//,
  },
  {
    platform: 'Debian 13',
    tests:
      'The package, the tutorial, PostgreSQL 17, the migration from Patroni, the witness and a ' +
      'suspended unit are tested in containers with systemd 257.',
    slices: /^packages\/debian13$/,
  },
  {
    platform: 'RHEL, SUSE, Ubuntu',
    tests:
      'understudy has never run there. The rpm was installed on Debian, without its dependencies ' +
      "and without starting the daemon. The guard's reset timer and `ha check` are tested on " +
      "RHEL 8's C library.",
    slices: /^glibc\//,
  },
  {
    platform: 'SELinux',
    tests:
      "The package runs in a virtual machine that enforces Debian's policy. Red Hat's policy " +
      'was tried manually, only as far as the start of the daemon.',
    slices: /^vm\/selinux$/,
  },
  {
    platform: 'Linux on ARM',
    tests: 'The package is installed in an emulated machine, which takes part in a failover.',
    slices: /^vm\/arm$/,
  },
  {
    platform: 'FreeBSD, illumos',
    tests: 'understudy has never run on these kernels. Parts of it run against emulators on Linux.',
    slices: /^documents\/(?:freebsd|illumos)$/,
  },
  {
    platform: 'fence devices, watchdogs, storage arrays',
    tests:
      "No real hardware was used. Debian's fence agents run against simulated IPMI, libvirt and " +
      "Proxmox. The watchdogs are `softdog` and QEMU's. Storage arrays are emulated.",
    slices: /^documents\/arrays$/,
  },
  {
    platform: 'AWS, Azure, Google, Hetzner, OpenStack',
    tests: "No real cloud was used. The providers' own clients run against our mocks.",
    slices: /^providers\//,
  },
  {
    platform: 'the safety rules',
    tests: 'They are checked by simulation, formal models, planted defects, mutation and fuzzing.',
    slices: /^(?:seeds|search|planted|mutants|fuzz)\/|^gate\/seeds$/,
  },
  {
    platform: 'speed and size',
    tests:
      'The benchmarks run on two cores. Some [targets are missed](internals/benchmark-parts.md), ' +
      'which makes their slices fail.',
    slices: /^bench\//,
  },
];

const newestOf = (evidence: Evidence): Run | undefined =>
  Object.values(evidence)
    .toSorted((one, other) => one.date.localeCompare(other.date, 'en'))
    .at(-1);

/** Says how many of all slices last ran on the source with this digest, which is called `name`. */
export function countsOn(source: string | null, name: string, evidence: Evidence): string {
  const runs = slices.flatMap((slice) => evidence[slice.name] ?? []);
  const current = runs.filter((run) => run.source === source);
  const count = (some: readonly Run[]): string => {
    const failed = some.filter(({outcome}) => outcome !== 'passed').length;
    return `${some.length}${failed === 0 ? '' : ` (${failed} failed)`}`;
  };
  const earlier = runs.filter((run) => run.source !== source);
  return (
    `Of the ${slices.length} test slices, ${count(current)} last ran on ${name}, ` +
    `${count(earlier)} on earlier code, and ${slices.length - runs.length} have no run on record.`
  );
}

export function summaryOf(evidence: Evidence): string {
  const newest = newestOf(evidence);
  if (newest === undefined) return paragraph('No test run is on record.');
  return paragraph(
    `The most recent test run on record ended on ${newest.date.slice(0, 10)}, at commit ` +
      `${newest.commit}. ${countsOn(newest.source, 'the source of that commit', evidence)} ` +
      'These counts do not cover later changes to the source. To get the counts for your ' +
      'checkout, run `npm run test:release -- --list`.',
  );
}

/** Says how many of these slices ran on the same source as the most recent run of any slice. */
export function ageOf(names: readonly string[], evidence: Evidence): string {
  const runs = names.flatMap((name) => evidence[name] ?? []);
  const newest = newestOf(evidence);
  if (newest === undefined || runs.length === 0) return '-';
  const current = runs.filter(({source}) => source === newest.source).length;
  return `${current} on ${newest.commit}, ${runs.length - current} on earlier code`;
}

/** `passed on 2026-12-30`, or how many of the slices have. The date is that of the oldest pass. */
export function cellOf(names: readonly string[], evidence: Evidence): string {
  const runs = names.flatMap((name) => evidence[name] ?? []);
  const dates = runs.filter(({outcome}) => outcome === 'passed').map(({date}) => date.slice(0, 10));
  const [oldest] = dates.toSorted();
  const [failed, unrun] = [runs.length - dates.length, names.length - runs.length];
  if (runs.length === 0) return names.length === 0 ? 'none' : 'none on record';
  if (dates.length === names.length) return `passed, ${oldest}`;
  return [
    `${dates.length} of ${names.length} passed${oldest === undefined ? '' : `, ${oldest}`}`,
    ...(failed > 0 ? [`**${failed} failed**`] : []),
    ...(unrun > 0 ? [`${unrun} not on record`] : []),
  ].join('; ');
}

const rowOf = (name: string): Row | undefined => rows.findLast((row) => row.slices?.test(name));

function testedTable(evidence: Evidence): string {
  const lines = rows.map((row) => {
    const names = slices.map(({name}) => name).filter((name) => rowOf(name) === row);
    if (row.slices !== undefined && names.length === 0) {
      throw new Error(`expected a slice for the row "${row.platform}"`);
    }
    const cells = [row.platform, row.tests, cellOf(names, evidence), ageOf(names, evidence)];
    return `| ${cells.join(' | ')} |\n`;
  });
  return lines.join('');
}

export const marks = {after: (name: string) => `<!-- tested: ${name} -->\n\n`, end: '<!-- end -->'};
const tableHead = '| platform | what is tested | last runs of its slices | source they ran on |';

/** The generated parts of the pages. Each stands between the `marks`. */
export function testedParts(evidence: Evidence) {
  const table = `${tableHead}\n|---|---|---|---|\n${testedTable(evidence)}\n`;
  return [
    {page: 'README.md', name: 'summary', text: summaryOf(evidence)},
    {page: 'docs/testing.md', name: 'table', text: summaryOf(evidence) + table},
  ];
}

export function writePages(evidence: Evidence, root = projectRoot): void {
  for (const {page, name, text} of testedParts(evidence)) {
    const path = join(root, page);
    const [before, rest = ''] = readFileSync(path, 'utf8').split(marks.after(name));
    const end = rest.indexOf(marks.end);
    if (end === -1) throw new Error(`expected in ${page}: ${marks.after(name)}${marks.end}`);
    writeFileSync(path, `${before}${marks.after(name)}${text}${rest.slice(end)}`);
  }
}
