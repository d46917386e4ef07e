// Markdown as the source of a manual page.

/** Text for roff: a line must not begin with a sign of it. */
export function escaped(text) {
  const plain = text.replaceAll('\\', '\\e').replaceAll('-', '\\-');
  return plain.replace(/^(?=[.'])/gm, '\\&');
}

const entities = {'&amp;': '&', '&lt;': '<', '&gt;': '>', '&quot;': '"', '&#39;': "'"};

function unescaped(text) {
  return text.replace(/&(?:amp|lt|gt|quot|#39);/g, (name) => entities[name]);
}

function inline(tokens = []) {
  return tokens.map(inlineOne).join('');
}

function inlineOne(token) {
  switch (token.type) {
    case 'strong':
      return `\\fB${inline(token.tokens)}\\fR`;
    case 'em':
      return `\\fI${inline(token.tokens)}\\fR`;
    case 'codespan':
      return `\\fB${escaped(unescaped(token.text))}\\fR`;
    case 'br':
      return '\n.br\n';
    default:
      return token.tokens ? inline(token.tokens) : escaped(unescaped(token.text ?? ''));
  }
}

const paragraph = (tokens) => `${inline(tokens).replaceAll('\n', ' ')}\n`;

/** Columns whose cells explain the first one. */
const selfEvident = ['meaning', 'content', 'purpose', 'effect'];

function row(cells, header) {
  const [first, ...others] = cells;
  const texts = others.map((cell, at) => {
    const text = inline(cell.tokens);
    const title = inline(header[at + 1].tokens);
    return text === '' || selfEvident.includes(title) ? text : `${title}: ${text}`;
  });
  const below = texts.filter((text) => text !== '').map((text) => `${text}\n`);
  return `.TP\n${inline(first.tokens) || '\\&'}\n${below.join('.br\n') || '\\&\n'}`;
}

function item({tokens}) {
  const [first, ...rest] = tokens;
  const text = first?.type === 'text' ? paragraph(first.tokens ?? [first]) : block(first);
  const below = rest.filter(({type}) => type !== 'space').map(block);
  return `.IP \\(bu 2\n${text}${below.length > 0 ? `.RS 2\n${below.join('')}.RE\n` : ''}`;
}

/** The first column has no label in the rows, so its head stands above them. */
function table({header, rows}) {
  const title = inline(header[0].tokens);
  const head = title === '' || title === 'key' ? '' : `.PP\n\\fI${title}:\\fR\n`;
  return head + rows.map((cells) => row(cells, header)).join('');
}

/** What one types keeps its case. */
const capitals = (text) =>
  text.replace(
    /`([^`]*)`|(\S+\.(?:conf|ini))|\S+/g,
    (word, code, file) => code ?? file ?? word.toUpperCase(),
  );

function block(token) {
  switch (token?.type) {
    case 'heading':
      return token.depth === 2
        ? `.SH ${escaped(capitals(token.text))}\n`
        : `.SS ${inline(token.tokens)}\n`;
    case 'paragraph':
    case 'text':
      return `.PP\n${paragraph(token.tokens)}`;
    case 'code':
      return `.PP\n.RS 4\n.nf\n${escaped(token.text)}\n.fi\n.RE\n`;
    case 'table':
      return table(token);
    case 'list':
      return token.items.map(item).join('');
    default:
      return '';
  }
}

/** Everything below the title of a page. */
export async function roffOf(markdown) {
  const {lexer} = await import('marked');
  const tokens = lexer(markdown).filter(({type, depth}) => type !== 'heading' || depth > 1);
  return tokens.map(block).join('');
}
