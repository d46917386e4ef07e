/** The command table against everything that is made from it, and against the documents. */

import {spawnSync} from 'node:child_process';
import {readFileSync} from 'node:fs';
import {fileURLToPath} from 'node:url';
import {describe, expect, test} from 'vitest';
import {commands, findCommand} from '../../src/cli/command-table/commands.ts';
import {
  commandHelp,
  everydayHelp,
  overviewHelp,
  suggestion,
  usage,
} from '../../src/cli/command-line/help.ts';
import {options} from '../../src/cli/command-line/options.ts';
import type {OptionName} from '../../src/cli/command-line/options.ts';
import {commandIndex, parseLine} from '../../src/cli/command-line/parse.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {reasons} from '../../src/base/common/reasons.ts';
import type {ReasonCode} from '../../src/base/common/reasons.ts';
import {serviceStates} from '../../src/base/common/words.ts';
import {stateWords} from '../../src/operator/status/instances.ts';
import {treeStates} from '../../src/operator/status/merge.ts';
import {remediesFor} from '../../src/operator/status/remedies.ts';
import {sectionOf} from '../docs/pages.ts';
import {Place} from './cli.ts';

const page = (name: string): string =>
  readFileSync(new URL(`../../docs/${name}`, import.meta.url), 'utf8');

describe('help', () => {
  test('shows a dozen commands on one screen', async () => {
    const {stdout} = await new Place().ha(['help']);
    expect(stdout.match(/^ {2}ha /gm)).toHaveLength(12);
    expect(stdout.split('\n').length).toBeLessThanOrEqual(24);
    expect((await new Place().ha(['--help'])).stdout).toBe(stdout);
    expect((await new Place().ha([])).stderr).toBe(stdout);
    expect(stdout).toMatchSnapshot();
  });

  test('with --all shows every command, by topic', async () => {
    const {stdout} = await new Place().ha(['help', '--all']);
    for (const command of commands) expect(stdout).toContain(`\n  ${usage(command)}`);
    expect((await new Place().ha(['--help', '--all'])).stdout).toBe(stdout);
    expect(stdout).toMatchSnapshot();
  });

  test('of a command begins with its examples', () => {
    for (const one of commands) {
      expect(commandHelp(one).startsWith(`  ${one.examples[0]![0]}`), one.name).toBe(true);
    }
    expect(commandHelp(findCommand('freeze')!)).toMatchSnapshot();
  });

  test('fits 80 columns everywhere', () => {
    const lists = [everydayHelp(commands), overviewHelp(commands)];
    for (const text of [...lists, ...commands.map(commandHelp)]) {
      for (const line of text.split('\n')) expect(line.length, line).toBeLessThanOrEqual(80);
    }
  });

  test.each([
    [['help'], 0],
    [['--help'], 0],
    [['-h'], 0],
    [['help', 'switch'], 0],
    [['switch', '--help'], 0],
    [['relocate', '-h'], 0],
    [['help', 'swich'], 2],
    [[], 2],
    [['swich'], 2],
    [['status', '--frobnicate'], 2],
    [['status', 'a', 'b'], 2],
    [['stop'], 2],
  ])('%j ends with %i', async (line, exit) => {
    const outcome = await new Place().ha(line);
    expect(outcome.exit).toBe(exit);
    expect(exit === 0 ? outcome.stderr : outcome.stdout).toBe('');
  });

  test.each([
    [
      ['swich'],
      'ha: no command is called "swich". Did you mean "switch"?\nAll commands: ha help --all\n',
    ],
    [['stop'], 'ha stop: missing operand: SVC\nExample: ha stop web\nMore: ha help stop\n'],
    [['status', '--frobnicate'], "ha status: Unknown option '--frobnicate'\n"],
    [['status', 'a', 'b'], 'ha status: extra operand "b"; this command takes only SVC\n'],
    [['\u001b[2J'], 'ha: no command is called "\\x1b[2J"\n'],
  ])('%j says what to type', async (line, expected) => {
    expect((await new Place().ha(line)).stderr).toContain(expected);
  });

  test('suggests only what is near', () => {
    expect(suggestion('stats', commands)).toBe('. Did you mean "status"?');
    expect(suggestion('frobnicate', commands)).toBe('');
  });

  test('suggests what was begun rather than what is one letter away', () => {
    expect(suggestion('stat', commands)).toBe('. Did you mean "status"?');
    expect(suggestion('expl', commands)).toBe('. Did you mean "explain"?');
    expect(suggestion('', commands)).toBe('');
  });
});

describe('parsing', () => {
  test.each<readonly [readonly string[], number]>([
    [['status'], 0],
    [['--conf', '/x', 'status'], 2],
    [['--conf=/x', 'status'], 1],
    [['-n', 'node2', 'status'], 2],
    [['--json', 'status'], 1],
    [['--help'], -1],
  ])('of %j finds the command at %i', (line, at) => {
    expect(commandIndex(line)).toBe(at);
  });

  test.each<readonly [string, readonly string[], object]>([
    ['stop', ['web', '--wait', '-n', 'b'], {flags: {wait: '', node: 'b'}, operands: ['web']}],
    ['stop', ['--wait=2s', 'web'], {flags: {wait: '2s'}, operands: ['web']}],
    ['daemon', ['stop', '--keep'], {flags: {keep: ''}, operands: ['stop']}],
    ['status', ['-c', 'web'], {flags: {compact: true}, operands: ['web']}],
    ['events', ['-fs', 'web'], {flags: {follow: true, service: 'web'}, operands: []}],
    ['stop', ['--', '-web'], {flags: {}, operands: ['-web']}],
  ])('of "ha %s" %j', (name, line, expected) => {
    expect(parseLine(findCommand(name)!, line)).toEqual(expected);
  });

  test.each<readonly [string, readonly string[], string]>([
    ['stop', ['--frobnicate'], "Unknown option '--frobnicate'"],
    ['status', ['--json=yes'], "Option '--json' does not take an argument"],
    ['switch', ['--to'], "Option '--to <value>' argument missing"],
    ['status', ['--yes'], "Unknown option '--yes'"],
  ])('of "ha %s" %j refuses: %s', (name, line, sentence) => {
    expect(parseLine(findCommand(name)!, line)).toBe(sentence);
  });
});

describe('the table', () => {
  test('has no name twice', () => {
    const names = commands.flatMap((command) => [command.name, ...(command.aliases ?? [])]);
    expect(new Set(names).size).toBe(names.length);
  });

  test('has no option that no command takes, and no letter twice in a command', () => {
    const used = new Set(commands.flatMap((command) => command.options));
    expect(Object.keys(options).filter((name) => !used.has(name as OptionName))).toEqual([]);
    for (const command of commands) {
      const letters = command.options.flatMap((name) => {
        const spec: {takes: string; short?: string} = options[name];
        return spec.short ?? [];
      });
      expect(new Set(letters).size, command.name).toBe(letters.length);
    }
  });

  test('gives each command that changes something the same options', () => {
    const wanted = ['json', 'node', 'wait', 'no-wait', 'dry-run'] as const;
    for (const {name, group, options: own} of commands) {
      if (group !== 'Operate' && group !== 'Maintain') continue;
      expect({name, lacks: wanted.filter((option) => !own.includes(option))}).toEqual({
        name,
        lacks: [],
      });
    }
  });

  test('has examples that are lines of their command and parse', () => {
    for (const command of commands) {
      expect(command.summary.length, command.name).toBeLessThanOrEqual(54);
      for (const [line] of command.examples) {
        if (line.startsWith('source')) continue;
        const words = line.match(/"[^"]*"|\S+/g)!.slice(1);
        expect(words[0], line).toBe(command.name);
        // "ha hb -s" is OpenHA's line and has its own parser.
        if (line !== 'ha hb -s')
          expect(typeof parseLine(command, words.slice(1)), line).toBe('object');
      }
    }
  });

  // This compiles almost all sources, which takes a busy machine more than a minute.
  test('loads a command for every name', {timeout: 300_000}, async () => {
    for (const command of commands) {
      if (command.name === 'demo') continue;
      expect(
        typeof (await command.load({commands, run: () => Promise.resolve(0)})),
        command.name,
      ).toBe('function');
    }
  });

  test('knows every command that a remedy names', () => {
    for (const reason of Object.keys(reasons) as ReasonCode[]) {
      const context = {service: 'web', node: 'node1', peer: 'node2'};
      for (const line of remediesFor(reason, context)) {
        const [program, name, ...words] = line.split(' ');
        if (program !== 'ha') continue;
        const command = findCommand(name!);
        expect(command, line).toBeDefined();
        expect(typeof parseLine(command!, words), line).toBe('object');
      }
    }
  });
});

describe('completion', () => {
  test.each([
    ['bash', 'ha.bash'],
    ['zsh', '_ha'],
    ['fish', 'ha.fish'],
  ])('for %s is the file that packages install', async (shell, file) => {
    const {exit, stdout} = await new Place().ha(['completion', shell]);
    expect(exit).toBe(0);
    const path = new URL(`../../conf/completion/${file}`, import.meta.url);
    expect(readFileSync(path, 'utf8')).toBe(stdout);
    for (const {name} of commands) expect(stdout).toContain(name);
  });

  test.each([
    ['ha sta', 'start status'],
    ['ha switch --t', '--to'],
    ['ha config ', 'create print get set unset edit validate rename remove history diff rollback'],
    ['ha --json dae', 'daemon'],
  ])('in bash of "%s" offers "%s"', (line, expected) => {
    const path = fileURLToPath(new URL('../../conf/completion/ha.bash', import.meta.url));
    const words = line.split(' ');
    const script = `source ${path}
      COMP_WORDS=(${words.map((word) => `'${word}'`).join(' ')})
      COMP_CWORD=${words.length - 1}
      _ha; printf '%s' "\${COMPREPLY[*]}"`;
    const {stdout} = spawnSync('bash', ['--norc', '-c', script], {encoding: 'utf8'});
    expect(stdout).toBe(expected);
  });

  test.each([
    ['orch', 'orchestrate'],
    ['DEFAULT.failback=', 'auto never'],
    ['placement=n', 'nodes\\ order'],
    ['fs#1.mn', 'fs#1.mnt fs#1.mnt_opt'],
    ['fs#1.optional@node1=', 'no yes'],
    ['disk#1.type=l', 'loop lv lvm'],
    ['track#1.fail', 'track#1.failures'],
    ['fs#1.pg_', ''],
    ['constructor.', ''],
  ])('in bash of the key "%s" offers "%s"', async (word, expected) => {
    const answer = await new Place().ha(['completion', `key:${word}`]);
    const path = fileURLToPath(new URL('../../conf/completion/ha.bash', import.meta.url));
    const script = `source ${path}
      ha() { [ "$2" = 'key:${word}' ] && printf %s '${answer.stdout}'; }
      COMP_LINE='ha config set web ${word}'
      COMP_WORDS=($COMP_LINE) COMP_CWORD=4 COMP_POINT=\${#COMP_LINE}
      _ha; printf '%s' "\${COMPREPLY[*]}"`;
    expect(spawnSync('bash', ['--norc', '-c', script], {encoding: 'utf8'}).stdout).toBe(expected);
  });

  test('asks for names quietly', async () => {
    const place = new Place();
    expect(await place.ha(['completion', 'services'])).toEqual({exit: 0, stdout: '', stderr: ''});
    expect((await place.ha(['completion', 'tcsh'])).exit).toBe(2);
  });
});

/** The first column of the table rows of a page, in order. */
const firstColumn = (text: string): readonly string[] =>
  [...text.matchAll(/^\| `([^`]+)` \|/gm)].map((match) => match[1]!);

describe('the documents', () => {
  test('have details only of commands that exist', () => {
    const text = page('reference/command-details.md');
    const headings = [...text.matchAll(/^## ha (.+)$/gm)].map((match) => match[1]!);
    expect(headings).toContain('apply');
    expect(headings.filter((heading) => !commands.map(usage).includes(heading))).toEqual([]);
  });

  test('list every exit code', () => {
    const codes = firstColumn(page('reference/exit-codes.md')).map(Number);
    expect(codes).toEqual(Object.values(exitCodes));
  });

  test('list every state', () => {
    const section = sectionOf('docs/status.md', 'States of a service');
    const there = {node: 'node1', isOff: false, orders: []};
    const shown = serviceStates.map((state) => stateWords({state}, there));
    const more = ['STANDBY', 'off', 'STOPPED by operator'];
    expect(firstColumn(section).toSorted()).toEqual([...shown, ...more].toSorted());
    for (const state of serviceStates) expect(section).toContain(`\`${state}\``);
  });

  test('list every state of the tree', () => {
    const listed = firstColumn(sectionOf('docs/reference/states.md', 'The resources of a service'));
    for (const state of treeStates) expect(listed).toContain(state);
  });

  test('name no option and no command that does not exist', () => {
    const known = new Set(Object.keys(options).map((name) => `--${name}`));
    const references = ['commands', 'command-details', 'exit-codes', 'alarms', 'reasons', 'states'];
    for (const name of ['status.md', ...references.map((one) => `reference/${one}.md`)]) {
      for (const [, line] of page(name).matchAll(/(?:^\$ |`)(ha [a-z][^`\n]*)/gm)) {
        const [, word, ...words] = line!.split(' ');
        expect(findCommand(word!) ?? ['service', 'openha'].includes(word!), line).toBeTruthy();
        for (const option of words.filter((candidate) => candidate.startsWith('--'))) {
          expect(known, line).toContain(option.split(/[=[]/)[0]);
        }
      }
    }
  });
});
