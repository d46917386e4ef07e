/** Generates the table of docs/testing.md from the recorded test runs. */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {projectRoot} from '../tidy/files.ts';
import type {Evidence} from './evidence.ts';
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
      'The package, the tutorial, PostgreSQL 17, the witness and a suspended unit are tested ' +
      'in containers with systemd 257.',
    slices: /^packages\/debian13$/,
  },
  {
    platform: 'RHEL, SUSE, Ubuntu',
    tests:
      'understudy has never run there. The rpm was installed on Debian, without its dependencies ' +
      'and without starting the daemon.',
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
    tests:
      "No real cloud was used. The providers' own clients run against our mocks, and for Azure " +
      'only the login is tested.',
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
      'which makes the long benchmarks fail.',
    slices: /^bench\//,
  },
];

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

export function testedTable(evidence: Evidence): string {
  const lines = rows.map((row) => {
    const names = slices.map(({name}) => name).filter((name) => rowOf(name) === row);
    if (row.slices !== undefined && names.length === 0) {
      throw new Error(`expected a slice for the row "${row.platform}"`);
    }
    return `| ${row.platform} | ${row.tests} | ${cellOf(names, evidence)} |\n`;
  });
  return lines.join('');
}

export const testedPage = 'docs/testing.md';
export const tableHead = '| platform | what is tested | last runs of its slices |\n|---|---|---|\n';

export function writeTable(evidence: Evidence, root = projectRoot): void {
  const path = join(root, testedPage);
  const [before, after] = readFileSync(path, 'utf8').split(tableHead);
  if (after === undefined) throw new Error(`expected in ${testedPage}: ${tableHead}`);
  const rest = after.replace(/^(?:\|.*\n)*/, '');
  writeFileSync(path, `${before}${tableHead}${testedTable(evidence)}${rest}`);
}
