/** Every element and attribute of a cib is read, known to change nothing here, or named. */

import {readFileSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import {Notes} from '../../src/tools/import/notes.ts';
import {isIdle} from '../../src/tools/import/pacemaker/audit.ts';
import {Cib} from '../../src/tools/import/pacemaker/cib.ts';
import {planOf} from '../../src/tools/import/pacemaker/convert.ts';
import {attribute, below, readCibXml, type Element} from '../../src/tools/import/pacemaker/xml.ts';
import {filesOf} from '../../src/tools/import/plan.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {accepted, notesOf, textsOf} from './kit.ts';

const text = readFileSync(new URL('pacemaker/everything.xml', import.meta.url), 'utf8');
const read = readCibXml(text);
if (!read.ok) throw new Error(read.error);
const everything = read.value;

function converted(root: Element): Imported {
  const notes = new Notes();
  const cib = new Cib(root, 'cib.xml', notes);
  const nodes = below(root, 'node').map((one) => attribute(one, 'uname'));
  return filesOf(planOf({path: 'cib.xml', cib, nodes, networks: [], notes}));
}

const resultOf = (root: Element): string => {
  const result = converted(root);
  return JSON.stringify([textsOf(result), result.notes]);
};

/** The tree with another element in the place of this one. */
function replaced(root: Element, old: Element, by: Element): Element {
  if (root === old) return by;
  return {...root, children: root.children.map((one) => replaced(one, old, by))};
}

const plain = converted(everything);
const said = notesOf(plain);

/** A named element stands for all that is in it. */
function elementsIn(element: Element): readonly Element[] {
  const {name, attributes, children} = element;
  const id = attributes.get('id');
  const title = id === undefined ? `<${name}>:` : `<${name} id="${id}">:`;
  if (name === 'status' || said.includes(title)) return [];
  return [element, ...children.flatMap(elementsIn)];
}
const elements = elementsIn(everything);
const titled = elements.map(
  (one) => [`${one.name} ${one.attributes.get('id') ?? ''}`, one] as const,
);

it('gives a configuration that is valid', () => {
  accepted(plain);
});

describe('a new word of Pacemaker', () => {
  it.each(titled)('in <%s> is named with its line', (_, element) => {
    const {line, attributes, children} = element;
    const wobble = {name: 'wobble', line, attributes: new Map(), children: [], text: ''};
    const changed = {
      ...element,
      attributes: new Map([...attributes, ['shine', '7']]),
      children: [...children, wobble],
    };
    const now = notesOf(converted(replaced(everything, element, changed)), 'missing');
    const found = now.split('\n').filter((one) => /shine="7"|<wobble>/.test(one));
    expect(found).toHaveLength(2);
    for (const one of found) expect(one).toMatch(new RegExp(`^cib.xml:${line}: `));
  });
});

/** Values of these are only told as a whole. */
const whole = ['date_spec', 'duration', 'op_expression', 'rsc_expression', 'date_expression'];
const cases = elements
  .filter(({name}) => !whole.includes(name))
  .flatMap((element) =>
    [...element.attributes]
      .filter(([name]) => !isIdle(element.name, name))
      .map(([name, value]) => [`${element.name} ${name}="${value}"`, element, name] as const),
  );

/** The lines that the result names. */
const linesNamed = new Set(
  [...said.matchAll(/^cib\.xml:([\d, ]+)/gm)].flatMap(
    ([, lines = '']) => lines.match(/\d+/g) ?? [],
  ),
);

/** A constraint or a set of values may also be named as a whole. */
function isNamed(element: Element): boolean {
  const parent = elements.find(({children}) => children.includes(element));
  const lines = [element, parent].map((one) => String(one?.line));
  const isNeedless = notesOf(plain, 'needless').includes(attribute(element, 'name') || '-');
  return isNeedless || lines.some((line) => linesNamed.has(line));
}

describe('a value', () => {
  const unchanged = resultOf(everything);

  it.each(cases)('of <%s> is read or named', (_, element, name) => {
    const value = element.attributes.get(name)!;
    const next = /^\d+$/.test(value) ? '9' : 'other';
    const other = {...element, attributes: new Map([...element.attributes, [name, next]])};
    const isRead = resultOf(replaced(everything, element, other)) !== unchanged;
    expect(isRead || isNamed(element)).toBe(true);
  });
});
