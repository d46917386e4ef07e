import {describe, expect, test} from 'vitest';
import {readXml, XmlReader, type XmlElement} from '../../src/base/common/xml.ts';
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
      expect(fault(`<a>${text}</a>`)).toEqual(naming('line 1', 'entity'));
    }
    expect(fault('<a x="&y;"/>')).toMatchSnapshot();
  });

  test('passes over what stands beside the element', () => {
    expect(root('warning: something\n<a/>\nbye').name).toBe('a');
  });

  test('counts lines, also those inside of comments and tags', () => {
    const {line, children} = root('\n<a\n><!--\n--><b/><c/>\r\n<d/></a>');
    expect([line, ...children.map((one) => one.line)]).toEqual([2, 4, 4, 5]);
  });

  test('when lenient, keeps unknown entities, the last value and the first root', () => {
    const reader = new XmlReader({elementsMax: 2, depthMax: 1, isLenient: true});
    expect(reader.read('<a x="1" x="2>&1 &y; &lt;">&</a z=""><b/>')).toMatchObject({
      value: {name: 'a', attributes: new Map([['x', '2>&1 &y; <']]), text: '&'},
    });
  });

  test.each([
    ['', 'expected an element, found none'],
    ['<a>', 'expected </a>, found the end of the document'],
    ['<a>\n<b>\n</a>', 'line 3: expected </b>, found </a>'],
    ['</a>', 'line 1: </a> has no start tag'],
    ['<a/><b/>', 'line 1: the document has a second root element, <b>'],
    ['<a x="1" x="2"/>', 'line 1: <a> has the attribute x twice'],
    ['<a x=1/>', 'line 1: malformed or unsupported XML markup'],
    ['<a', 'line 1: malformed or unsupported XML markup'],
    ['<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>', 'line 1: malformed or unsupported XML markup'],
    ['<!-- a', 'line 1: malformed or unsupported XML markup'],
    ['<a></a x="1">', 'line 1: </a is not a valid end tag'],
  ])('refuses %j', (source, sentence) => {
    expect(fault(source)).toBe(sentence);
  });

  test('has limits on size, depth, elements and attributes', () => {
    expect(fault(' '.repeat(262_145))).toMatchSnapshot();
    expect(fault('<a>'.repeat(17))).toMatchSnapshot();
    expect(fault(`<a>${'<b/>'.repeat(4_096)}</a>`)).toMatchSnapshot();
    const attributes = Array.from({length: 33}, (_, index) => ` x${index}="1"`).join('');
    expect(fault(`<a${attributes}/>`)).toBe('line 1: <a> has more than 32 attributes');
  });

  test('is done in a moment with what is made to keep it busy', () => {
    const blanks = `<a${' '.repeat(200_000)}x`;
    expect(fault(blanks)).toMatchSnapshot();
    expect(fault(`<a ${'x="1" '.repeat(30_000)}`)).toMatchSnapshot();
    expect(fault('<!--'.repeat(50_000))).toMatchSnapshot();
  });
});
