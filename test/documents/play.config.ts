/** For `npm run play`: one test at a time, and nothing on the screen but its session. */

import {defineConfig} from 'vitest/config';
import {BaseSequencer, type Reporter, type TestSpecification} from 'vitest/node';
import {pinned} from '../screens/pinned.ts';

const faultsOnly: Reporter = {
  onTestCaseResult(test) {
    const result = test.result();
    if (result.state === 'skipped' && result.note !== undefined) {
      process.stderr.write(`understudy: this set-up cannot run here: ${result.note}\n`);
    }
    for (const {message, diff = ''} of result.errors ?? []) {
      process.stderr.write(`\nunderstudy: ${message}\n${diff}\n`);
    }
  },
  onTestRunEnd(modules, unhandled) {
    const errors = [...modules.flatMap((one) => one.errors()), ...unhandled];
    for (const {message} of errors) process.stderr.write(`understudy: ${message}\n`);
  },
};

export default defineConfig({
  test: {
    ...pinned,
    include: ['test/{documents,cluster,vm}/*.test.ts'],
    reporters: [faultsOnly],
    disableConsoleIntercept: true,
    fileParallelism: false,
    sequence: {
      sequencer: class extends BaseSequencer {
        override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
          return files.toSorted((left, right) => left.moduleId.localeCompare(right.moduleId));
        }
      },
    },
    expect: {poll: {timeout: 15_000, interval: 25}},
    testTimeout: 600_000,
  },
});
