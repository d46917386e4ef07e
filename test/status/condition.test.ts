import {readdirSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, test} from 'vitest';
import {conditionOf} from '../../src/operator/status/condition.ts';
import {itemLines} from '../../src/operator/status/item.ts';
import {toText} from '../../src/operator/status/lines.ts';
import {remediesFor} from '../../src/operator/status/remedies.ts';
import {reasons} from '../../src/base/common/reasons.ts';
import type {ReasonCode} from '../../src/base/common/reasons.ts';
import {projectRoot} from '../tidy/files.ts';

/** Words of a command by which a person vouches for something, or gives something up. */
const vouches = /--i-have-checked|--confirm-stopped|--yes|--force/;

describe('a command that can destroy data', () => {
  test.each(Object.keys(reasons) as ReasonCode[])(
    'that is advised for %s has its condition before it',
    (reason) => {
      const commands = remediesFor(reason, {service: 'web', node: 'node1', peer: 'node2'});
      for (const command of commands.filter((one) => vouches.test(one))) {
        expect(conditionOf(command), command).toMatch(/node2|web/);
      }
    },
  );

  test('is printed behind what must be true', () => {
    const item = {
      code: 'PEER_SILENT',
      severity: 'warning',
      subject: 'node2',
      title: 'node2 is silent',
      ageMs: null,
      sentences: [],
      commands: ['ha hb', 'ha confirm-dead node2 --i-have-checked'],
    } as const;
    const lines = toText(
      itemLines(item, () => null),
      {colour: false},
    ).split('\n');
    expect(lines[1]).toBe('   -> ha hb');
    expect(lines[2]).toMatchSnapshot();
    expect(lines.at(-2)).toBe('   -> ha confirm-dead node2 --i-have-checked');
  });

  test('that only looks or can be taken back has none', () => {
    for (const command of ['ha explain web', 'ha unfreeze web', 'ha clear web', 'ha start web']) {
      expect(conditionOf(command)).toBeNull();
    }
  });

  test('has a condition wherever an alarm advises it', () => {
    const directory = join(projectRoot, 'src/engine/status');
    const source = readdirSync(directory)
      .filter((name) => name.startsWith('alarms'))
      .map((name) => readFileSync(join(directory, name), 'utf8'))
      .join('');
    const advised = [...source.matchAll(/`(ha [^`]+)`/g)].map(([, command = '']) =>
      command.replaceAll(/\$\{[^}]+\}/g, 'node2'),
    );
    const risky = advised.filter((command) => vouches.test(command));
    expect(risky.length).toBeGreaterThan(0);
    for (const command of risky) expect(conditionOf(command), command).not.toBeNull();
  });
});
