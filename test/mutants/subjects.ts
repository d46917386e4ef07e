/** The files whose tests must notice a slip, with the tests that are asked. */

const judged = [
  ...['judge', 'rules', 'kept-question'].map((name) => `test/arbitration/${name}.test.ts`),
  'test/ownership/signs.test.ts',
];

const subjects: Readonly<Record<string, readonly string[]>> = {
  'fsm/service-machine.ts': ['test/fsm/service-machine.test.ts'],
  'judge/judge.ts': judged,
  'judge/leases.ts': judged,
  'judge/signs-of-life.ts': judged,
  'arbitration/question.ts': judged,
  'arbitration/etcd-answer.ts': ['test/arbitration/etcd-answer.test.ts'],
  'arbitration/etcd-wire.ts': ['test/arbitration/etcd-wire.test.ts'],
  'arbitration/icmp-echo.ts': ['test/arbitration/icmp-echo.test.ts'],
  'arbitration/watchdog.ts': ['test/arbitration/watchdog.test.ts'],
};

export const files = Object.keys(subjects);

/**
 * Of the changes of these files together the tests notice so many:
 * docs/internals/safety-evidence.md.
 */
export const promised = {
  files: files.filter((file) => subjects[file] === judged || file.startsWith('fsm/')),
  percentMin: 97,
};

export const testsOf = (file: string): readonly string[] => subjects[file]!;

/** The files whose paths begin so, or all. */
export function filesNamed(begins: readonly string[]): readonly string[] {
  const unknown = begins.find((begin) => !files.some((file) => file.startsWith(begin)));
  if (unknown !== undefined) throw new Error(`expected ${files.join(', ')}, found "${unknown}"`);
  return files.filter((file) => begins.length === 0 || begins.some((one) => file.startsWith(one)));
}
