/** The defaults of keys, and the configuration that the page of OpenHA shows. */

import {readFileSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import type {KeySpec} from '../../src/config/read/key-spec.ts';
import {checkValue} from '../../src/config/read/value.ts';
import {silent} from '../../src/config/findings/findings.ts';
import {defaultText} from '../docs/key-rows.ts';
import {keyTables as tables} from './key-tables.ts';
import {parse, render, twoLinks} from './support.ts';
import {clusterKeys} from '../../src/config/options/cluster-keys.ts';

const read = (name: string): string =>
  readFileSync(new URL(`../../docs/${name}`, import.meta.url), 'utf8');

describe('the page of OpenHA', () => {
  it('shows a cluster.conf that is accepted beside the files of OpenHA', () => {
    const blocks = [...read('reference/openha.md').matchAll(/```\n([\s\S]*?)```/g)];
    expect(blocks).toHaveLength(2);
    for (const [, text] of blocks) {
      const {config, findings} = parse({
        'nodes': 'node1\nnode2\n',
        'monitor': 'node1 dio /dev/sdb 0 10\nnode2 dio /dev/sdb 64 10\n',
        'services': 'p26.opensvc.com\t/opt/p26\tnode1\tnode2\t/bin/true\n',
        'cluster.conf': text!,
      });
      expect(config).not.toBeNull();
      expect(render(findings.filter(({severity}) => severity === 'note'))).toBe('');
    }
  });
});

describe('the keys', () => {
  it('have defaults that are within their own range', () => {
    const problems = Object.values(tables).flatMap((keys) =>
      Object.entries(keys).filter(
        ([, spec]) => spec.type === 'duration' && spec.minMs >= spec.maxMs,
      ),
    );
    expect(problems).toEqual([]);
  });

  it('accept their own default as a value', () => {
    for (const [key, spec] of Object.values(tables).flatMap((keys) => Object.entries(keys))) {
      const raw = defaultText(spec);
      if (raw === null) continue;
      const entry = {file: '', line: 1, key, scope: null, raw};
      expect([key, checkValue(entry, spec, silent)]).toEqual([key, spec.default]);
    }
  });

  it('that have a plain default may be written with it, and change no time', () => {
    const base = parse({'cluster.conf': twoLinks}).config!;
    const plain = {
      beat: '1s',
      dead: '5s',
      stall: '1s',
      delay: '50ms',
      damping: '5m',
      hold_down: '1m',
    };
    const lines = Object.entries(plain).map(([key, value]) => `${key} = ${value}`);
    const text = twoLinks.replace('name = blue', ['name = blue', ...lines].join('\n'));
    expect(parse({'cluster.conf': text}).config!.timing).toEqual(base.timing);
    for (const [key, value] of Object.entries(plain)) {
      const spec: KeySpec = clusterKeys[key as keyof typeof clusterKeys];
      const shown = spec.otherwise ?? defaultText(spec)!;
      expect(shown.startsWith(value) || shown === 'one beat').toBe(true);
    }
  });
});
