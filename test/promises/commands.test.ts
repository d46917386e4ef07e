/** Lines that people and scripts type are typed again, where no daemon runs. */

import {describe, expect, test} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {Place} from '../cli/cli.ts';
import {calls, codeNames, pages} from './command-lines.ts';
import {broken, keepPromises} from './promised.ts';
import {typedSite} from './typed-site.ts';

/** The exit code by its name, and of a page the line that says how the command is used. */
async function answerTo(line: string): Promise<string | null> {
  const [programName = '', ...args] = line.split(' ');
  const isPage = args.includes('--help');
  const place = isPage ? new Place() : typedSite();
  const {exit, stdout} = await place.ha(args, {programName});
  if (exit === exitCodes.usage) return null;
  const used = /^Usage: ha (\S+)/m.exec(stdout)?.[1] ?? 'nothing';
  return isPage ? `the page of ${used}` : `${exit} ${codeNames.get(exit) ?? 'unknown'}`;
}

keepPromises({
  name: 'commands',
  to: 'people and scripts',
  questions: () => [...pages(), ...calls()],
  ask: answerTo,
});

keepPromises({
  name: 'exit-codes',
  to: 'scripts',
  questions: () => [...codeNames.values()],
  ask: (name) => {
    const code: number | undefined = exitCodes[name as keyof typeof exitCodes];
    return code === undefined ? null : String(code);
  },
});

describe('a promise that is not kept', () => {
  test('is told with the line and whom it was made to', async () => {
    const answers = {
      'ha frobnicate': '0 done',
      'ha status --cold': '0 done',
      'ha status': '0 done',
    };
    expect(await broken(answers, {to: 'scripts', ask: answerTo})).toMatchSnapshot();
  });
});
