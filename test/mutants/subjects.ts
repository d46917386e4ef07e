/** The files whose tests must notice a slip, with the tests that are asked. */

import {globSync} from 'node:fs';
import {join} from 'node:path';
import {projectRoot} from '../tidy/files.ts';

export interface Subject {
  readonly name: string;
  /** Below src/. */
  readonly files: readonly string[];
  readonly tests: readonly string[];
  /**
   * Of the changes of all its files the tests notice so many: docs/internals/safety-evidence.md.
   */
  readonly percentMin: number;
}

function subject(name: string, sources: string, tests: string, percentMin = 0): Subject {
  const files = globSync(`${sources}.ts`, {cwd: join(projectRoot, 'src')}).toSorted();
  return {name, files, tests: globSync(`test/${tests}.test.ts`, {cwd: projectRoot}), percentMin};
}

const subjects: readonly Subject[] = [
  subject('the state machine', 'fsm/service-machine', 'fsm/service-machine', 97),
  subject(
    'the verdict',
    '{judge/{judge,enough-proof,when-to-fence,evidence-summary,leases,signs-of-life},' +
      'lease/peer-lease,arbitration/question}',
    '{arbitration/{judge,rules,short-lease,kept-question},ownership/{signs,rules/verdicts}}',
    97,
  ),
  subject(
    'ownership',
    '{ownership/*,lease/{grants,lease,terms},replica/{doubts,last-record,promotion}}',
    '{ownership/rules/*,lease/lease}',
    95,
  ),
  subject('the groups of stores', 'lease/groups', 'lease/groups'),
  subject('the guard', 'guard/*', 'guard/{guard,suspension,renewals,parts/*}', 95),
  ...['etcd-answer', 'etcd-wire', 'icmp-echo', 'watchdog'].map((name) =>
    subject(name, `arbitration/${name}`, `arbitration/${name}`),
  ),
];

const files = subjects.flatMap((one) => one.files);

/** Those with the files whose paths begin so, or all. A part of a subject has no minimum. */
export function subjectsNamed(begins: readonly string[]): readonly Subject[] {
  const unknown = begins.find((begin) => !files.some((file) => file.startsWith(begin)));
  if (unknown !== undefined) throw new Error(`expected ${files.join(', ')}, found "${unknown}"`);
  const isNamed = (file: string): boolean =>
    begins.length === 0 || begins.some((one) => file.startsWith(one));
  return subjects
    .map((one) =>
      one.files.every(isNamed) ? one : {...one, files: one.files.filter(isNamed), percentMin: 0},
    )
    .filter((one) => one.files.length > 0);
}
