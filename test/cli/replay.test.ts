import {readFileSync, writeFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';
import {naming} from '../naming.ts';
import {Place} from './cli.ts';
import {writeVerdicts as journal} from './journal.ts';

describe('ha replay', () => {
  test('says in its first line that today decides the same', async () => {
    const place = new Place();
    journal(place, [{}, {}]);
    const {exit, stdout} = await place.ha(['replay']);
    expect(exit).toBe(0);
    expect(stdout).toMatchSnapshot();
  });

  test('says in its first line that today decides otherwise, and ends with 1', async () => {
    const place = new Place();
    const directory = journal(place, [{}, {proof: 'P2'}, {question: undefined}]);
    const {exit, stdout} = await place.ha(['replay', `${directory}/journal-000000000001.jsonl`]);
    expect(exit).toBe(1);
    expect(stdout).toMatchSnapshot();
  });

  test.runIf(process.getuid?.() === 0)('tells who may not read the journal so', async () => {
    const place = new Place();
    journal(place, [{}]);
    await place.ha(['replay']); // what it loads is read as root
    process.seteuid!(65_534);
    try {
      const {exit, stderr} = await place.ha(['replay']);
      expect([exit, stderr]).toEqual([77, naming('root', 'sudo ha')]);
    } finally {
      process.seteuid!(0);
    }
  });

  test('says before all else that the hash chain does not hold, and ends with 1', async () => {
    const place = new Place();
    const file = `${journal(place, [{}, {}, {}])}/journal-000000000001.jsonl`;
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, text.replace('2026-11-20T22:11', '2026-11-20T22:17'));
    const changed = await place.ha(['replay']);
    expect(changed.exit).toBe(1);
    expect(changed.stdout.split('\n')[0]).toEqual(
      naming(/^hash chain broken/, 'journal-000000000001.jsonl:2', 'record 2', 'checksum'),
    );
    writeFileSync(file, text.split('\n').toSpliced(1, 1).join('\n'));
    expect((await place.ha(['replay'])).stdout.split('\n')[0]).toMatchSnapshot();
    // A crash leaves a line that is incomplete, and nobody has changed anything.
    writeFileSync(file, text.slice(0, -20));
    expect((await place.ha(['replay'])).stdout).not.toContain('hash chain');
  });

  test('shows with --all what was known then, and gives the same as JSON', async () => {
    const place = new Place();
    journal(place, [{}]);
    expect((await place.ha(['replay', '--all'])).stdout).toMatchSnapshot();
    const {stdout} = await place.ha(['replay', '--json']);
    expect(JSON.parse(stdout)).toMatchObject({
      corruptCount: 0,
      verdicts: [{service: 'web', over: 'node1', outcome: 'same', today: {proof: 'P1'}}],
    });
  });

  test('of another service, of nothing, and of no journal', async () => {
    const place = new Place();
    expect(await place.ha(['replay'])).toMatchObject({exit: 5, stdout: ''});
    journal(place, [{}]);
    const other = await place.ha(['replay', '--service', 'db']);
    expect(other.exit).toBe(0);
    expect(other.stdout).toMatchSnapshot();
    expect((await place.ha(['replay', '--limit', '0'])).exit).toBe(2);
  });

  test('passes over lines that are no records, and says so', async () => {
    const place = new Place();
    const directory = journal(place, [{}]);
    writeFileSync(`${directory}/journal-000000000002.jsonl`, 'not a record\n');
    const {exit, stdout} = await place.ha(['replay']);
    expect(exit).toBe(1);
    expect(stdout).toContain('hash chain broken journal-000000000002.jsonl:1: record 2 is damaged');
    expect(stdout).toContain('1 line is damaged');
  });
});
