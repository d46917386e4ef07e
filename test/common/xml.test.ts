import {describe, expect, test} from 'vitest';
import {readXml, type XmlElement} from '../../src/base/common/xml.ts';
import {naming} from '../naming.ts';

function root(source: string): XmlElement {
  const read = readXml(source);
  if (!read.ok) throw new Error(read.error);
  return read.value;
}

function fault(source: string): string {
  const read = readXml(source);
  return read.ok ? 'read' : read.error;
}

describe('the reader of XML', () => {
  test('reads elements, attributes in both quotes, text, comments and CDATA', () => {
    const found = root(`<?xml version="1.0"?>
<!DOCTYPE a SYSTEM "a.dtd">
<!-- <b> in a comment is none -->
<a x="1" y='two "2"'>one<b/><!-- c --> two <![CDATA[<raw & ready>]]><b z = "&lt;" /></a>
`);
    expect(found.name).toBe('a');
    expect([...found.attributes]).toEqual([
      ['x', '1'],
      ['y', 'two "2"'],
    ]);
    expect(found.text).toBe('one two <raw & ready>');
    expect(found.children.map(({name}) => name)).toEqual(['b', 'b']);
    expect(found.children[1]?.attributes.get('z')).toBe('<');
  });

  test('knows the five entities and numbers, and no others', () => {
    expect(root('<a>&amp;&lt;&gt;&quot;&apos;&#65;&#x42;</a>').text).toBe(`&<>"'AB`);
    for (const text of ['&nbsp;', '&', '&#0;', '&#1114112;', '&constructor;', '&valueOf;']) {
      expect(fault(`<a>${text}</a>`)).toEqual(naming('line 1'));
    }
    expect(fault('<a x="&y;"/>')).toEqual(naming('line 1', '&y;'));
  });

  test('passes over what stands beside the element', () => {
    expect(root('warning: something\n<a/>\nbye').name).toBe('a');
  });

  test('counts lines, also those inside of comments and tags', () => {
    const {line, children} = root('\n<a\n><!--\n--><b/><c/>\r\n<d/></a>');
    expect([line, ...children.map((one) => one.line)]).toEqual([2, 4, 4, 5]);
  });

  test.each([
    ['<a>', 1],
    ['<a>\n<b>\n</a>', 3],
    ['a warning\n\n<a>\r\n<b>\r\n</a>', 5],
    ['</a>', 1],
    ['<a/>\n<b/>', 2],
    ['<a x="1" x="2"/>', 1],
    ['<a\nx="2>&1"/>', 2],
    ['<a x=1/>', 1],
    ['<a', 1],
    ['<!DOCTYPE a [<!ENTITY b "c">]>\n<a>&b;</a>', 2],
    ['<!-- a', 1],
  ])('refuses %j, and names line %i', (source, line) => {
    expect(fault(source)).toMatch(new RegExp(`^line ${line}: `));
  });

  test('refuses a text without an element, and quotes no value in an error', () => {
    expect(readXml('command not found').ok).toBe(false);
    const source = '<a password="hunter2" password="hunter2"/>';
    expect(fault(source)).toEqual(naming('password'));
    expect(fault(source)).not.toContain('hunter2');
  });

  test('has limits on size and depth', () => {
    expect(fault(' '.repeat(262_145))).toEqual(naming('262144'));
    const nested = (depth: number): string => '<a>'.repeat(depth) + '</a>'.repeat(depth);
    expect(fault(nested(64))).toBe('read');
    for (const depth of [65, 30_000]) expect(fault(nested(depth))).toEqual(naming('64 levels'));
  });

  test('comes to an end with long, repetitive input', () => {
    expect(fault(`<a${' '.repeat(200_000)}x>`)).toEqual(naming('line 1'));
    expect(fault(`${'<!--'.repeat(50_000)}>`)).toEqual(naming('line 1'));
    expect(fault(`<a>${'\r'.repeat(200_000)}</a>`)).toBe('read');
  });
});
