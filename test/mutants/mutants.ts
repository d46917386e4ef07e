/**
 * Every small change of a source file that a test ought to notice: a comparison turned round, a
 * condition that always holds, an empty list, a sentence that is gone. Types are left alone.
 */

import {parseAst} from 'vitest/node';

/** Replaces a whole expression or block, so that it can also stand beside the original. */
export interface Mutant {
  readonly start: number;
  readonly end: number;
  readonly text: string;
  readonly isBlock?: true;
}

interface Node {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [key: string]: unknown;
}

const operators: Readonly<Record<string, readonly string[]>> = {
  '<': ['<=', '>='],
  '<=': ['<', '>'],
  '>': ['>=', '<='],
  '>=': ['>', '<'],
  '===': ['!=='],
  '!==': ['==='],
  '+': ['-'],
  '-': ['+'],
  '*': ['/'],
  '/': ['*'],
  '%': ['*'],
  '&': ['|'],
  '|': ['&'],
  '<<': ['>>'],
  '>>': ['<<'],
  '>>>': ['<<'],
  '&&': ['||'],
  '||': ['&&'],
  '??': ['&&'],
  '+=': ['-='],
  '-=': ['+='],
};
const comparisons = new Set(['<', '<=', '>', '>=', '===', '!==', 'in', '&&', '||']);
const methods: Readonly<Record<string, string>> = {
  some: 'every',
  every: 'some',
  min: 'max',
  max: 'min',
  ceil: 'floor',
  floor: 'ceil',
  startsWith: 'endsWith',
};

/** Of the text of a TypeScript file, in the order of the places. */
export function mutantsOf(source: string): readonly Mutant[] {
  const found: Mutant[] = [];
  const visit = (node: Node, parent: Node | null, chain: Node): void => {
    if (isLeftAlone(node)) return;
    found.push(...changesOf(node, {parent, chain}, source));
    for (const [key, value] of Object.entries(node)) {
      if (isName(node, key)) continue;
      for (const child of [value].flat().filter(isNode))
        visit(child, node, isLink(node, key) ? chain : child);
    }
  };
  const program = parseAst(source, {lang: 'ts'}) as unknown as Node;
  visit(program, null, program);
  const changes = new Map(found.map((one) => [`${one.start}-${one.end} ${one.text}`, one]));
  return [...changes.values()].toSorted(
    (left, right) => left.start - right.start || left.end - right.end,
  );
}

function isNode(value: unknown): value is Node {
  return typeof value === 'object' && value !== null && 'type' in value && 'start' in value;
}

/** Types, and what only names a module. */
function isLeftAlone({type}: Node): boolean {
  const isCode = /^TS(?:As|Satisfies|NonNull)Expression$/.test(type);
  return type === 'ImportDeclaration' || (type.startsWith('TS') && !isCode);
}

/** A name of a field is no text that could be another one. */
function isName({type, computed}: Node, key: string): boolean {
  return key === 'key' && type === 'Property' && computed !== true;
}

/** True if that part continues a chain such as `a?.b.c()`, which can not be cut in two. */
function isLink({type}: Node, key: string): boolean {
  const isWrapper = type === 'ChainExpression' || type === 'TSNonNullExpression';
  return key === 'object' || key === 'callee' || (isWrapper && key === 'expression');
}

function changesOf(
  node: Node,
  {parent, chain}: {readonly parent: Node | null; readonly chain: Node},
  source: string,
): readonly Mutant[] {
  const {start, end} = node;
  const inPlace = (text: string): Mutant => ({start, end, text});
  switch (node.type) {
    case 'BinaryExpression':
    case 'LogicalExpression':
    case 'AssignmentExpression':
      return ofOperator(node, source);
    case 'IfStatement':
    case 'ConditionalExpression':
    case 'WhileStatement':
      return always(node['test'] as Node);
    case 'UnaryExpression':
      return ['!', '-'].includes(node['operator'] as string)
        ? [inPlace(source.slice(start + 1, end))]
        : [];
    case 'UpdateExpression':
      return [inPlace(turned(source.slice(start, end)))];
    case 'Literal':
      return literal(node, parent).map(inPlace);
    case 'TemplateLiteral':
      return [inPlace('``')];
    case 'ArrayExpression':
      return [inPlace((node['elements'] as unknown[]).length === 0 ? '["planted"]' : '[]')];
    case 'ObjectExpression':
      return (node['properties'] as unknown[]).length === 0 ? [] : [inPlace('{}')];
    case 'ArrowFunctionExpression':
      return isNode(node['body']) && node['body'].type !== 'BlockStatement'
        ? [{start: node['body'].start, end: node['body'].end, text: 'undefined'}]
        : [];
    case 'BlockStatement':
      return (node['body'] as unknown[]).length === 0 ? [] : [{...inPlace('{}'), isBlock: true}];
    case 'MemberExpression':
      return ofMember(node, chain, source);
    default:
      return [];
  }
}

function turned(text: string): string {
  return text.includes('++') ? text.replace('++', '--') : text.replace('--', '++');
}

function always({start, end}: Node): readonly Mutant[] {
  return ['true', 'false'].map((text) => ({start, end, text}));
}

function literal({value}: Node, parent: Node | null): readonly string[] {
  if (typeof value === 'boolean') return [String(!value)];
  if (typeof value !== 'string' || parent?.type === 'ExpressionStatement') return [];
  return [value === '' ? "'planted'" : "''"];
}

function ofOperator(node: Node, source: string): readonly Mutant[] {
  const {start, end} = node;
  const operator = node['operator'] as string;
  const [left, right] = [node['left'], node['right']].map((side) => operand(side as Node, source));
  const changes = (operators[operator] ?? []).map((other) => ({
    start,
    end,
    text: `${left} ${other} ${right}`,
  }));
  return comparisons.has(operator) ? [...always(node), ...changes] : changes;
}

function operand({type, start, end}: Node, source: string): string {
  const isLoose = /^(?:Logical|Binary|Conditional|Assignment|ArrowFunction|TSAs)Expr/.test(type);
  return isLoose ? `(${source.slice(start, end)})` : source.slice(start, end);
}

function ofMember(member: Node, chain: Node, source: string): readonly Mutant[] {
  const {start, end} = member['property'] as Node;
  const within = (from: number, to: number, text: string): Mutant => ({
    start: chain.start,
    end: chain.end,
    text: source.slice(chain.start, from) + text + source.slice(to, chain.end),
  });
  const name = source.slice(start, end);
  const changes = Object.hasOwn(methods, name) ? [within(start, end, methods[name]!)] : [];
  if (member['optional'] !== true) return changes;
  const mark = source.lastIndexOf('?.', start);
  return [...changes, within(mark, mark + 2, member['computed'] === true ? '' : '.')];
}

/** The text with the change in it. */
export function mutated(source: string, {start, end, text, isBlock}: Mutant): string {
  return source.slice(0, start) + (isBlock ? text : `(${text})`) + source.slice(end);
}

/** The text with all changes in it. Each is in force while `isMutant(first + its index)`. */
export function switched(source: string, first: number): string {
  const outerFirst = mutantsOf(source)
    .map((one, index) => ({...one, test: `isMutant(${first + index})`}))
    .toSorted((one, other) => one.start - other.start || other.end - one.end);
  const textOf = (from: number, to: number): string => {
    let [text, at] = ['', from];
    while (outerFirst.length > 0 && outerFirst[0]!.end <= to) {
      const {start, end, text: change, isBlock, test} = outerFirst.shift()!;
      const rest = textOf(start, end);
      text += source.slice(at, start);
      text += isBlock ? `{if (!${test}) ${rest}}` : `(${test} ? (${change}) : (${rest}))`;
      at = end;
    }
    return text + source.slice(at, to);
  };
  return textOf(0, source.length);
}

/** `12: a < b -> a <= b`, the line as it was and as it is. */
export function describe(source: string, mutant: Mutant): string {
  const line = source.slice(0, mutant.start).split('\n').length;
  const was = source.slice(mutant.start, mutant.end).replaceAll(/\s+/g, ' ');
  const context = source.split('\n')[line - 1]!.trim();
  const is = mutant.text.replaceAll(/\s+/g, ' ');
  return `${line}: ${was.slice(0, 60)} -> ${is.slice(0, 100)} | ${context}`;
}
