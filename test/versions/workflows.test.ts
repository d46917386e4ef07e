/** Checks the GitHub workflows with actionlint, and the shell scripts in them with ShellCheck. */

import {spawnSync} from 'node:child_process';
import {expect, test} from 'vitest';
import {readFiles} from '../tidy/files.ts';

/** `npm run test:extended` installs both programs in this directory. */
const bin = '/var/cache/understudy-tests/actionlint/bin';
const workflows = readFiles('.github/workflows');

function lint(input: string) {
  const options = ['-shellcheck', `${bin}/shellcheck`, '-format', '{{json .}}', '-'];
  const {error, status, stdout} = spawnSync(`${bin}/actionlint`, options, {
    input,
    encoding: 'utf8',
    timeout: 60_000,
  });
  if (error !== undefined) throw error;
  return {status, findings: JSON.parse(stdout) as unknown};
}

test.each(workflows)('$path has no findings', ({text}) => {
  expect(lint(text)).toEqual({status: 0, findings: []});
});

// actionlint skips the scripts without a warning if it cannot find ShellCheck.
test.each([
  ['syntax-check', 'timeout-minutes:', 'timeout-minute:'],
  ['shellcheck', '"$GITHUB_WORKSPACE:/checkout:ro"', '$GITHUB_WORKSPACE:/checkout:ro'],
])('the rule %s finds a planted mistake', (kind, right, wrong) => {
  const {text} = workflows.find(({path}) => path.endsWith('/ci.yml'))!;
  expect(lint(text.replace(right, wrong))).toMatchObject({status: 1, findings: [{kind}]});
});
