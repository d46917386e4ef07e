/** The text of a terminal as an SVG picture, in the colours of the status. */

/** Colours on the dark ground of the picture, by the parameters of an escape sequence. */
const colours: Readonly<Record<string, string>> = {
  '1': '#ffffff',
  '2': '#8b949e',
  '31;1': '#ff7b72',
  '32': '#7ee787',
  '33': '#e3b341',
};
const plain = '#d0d7de';
const fontPx = 13;
const columnPx = fontPx * 0.602;
const linePx = 18;
const marginPx = 16;

const escaped = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

interface Piece {
  readonly text: string;
  readonly colour: string;
}

/** Pieces of one line; a sequence without a colour of its own ends the colour before it. */
function piecesOf(line: string): readonly Piece[] {
  const [first = '', ...coloured] = line.split('\u001B[');
  const rest = coloured.map((piece) => {
    const end = piece.indexOf('m');
    return {text: piece.slice(end + 1), colour: colours[piece.slice(0, end)] ?? plain};
  });
  return [{text: first, colour: plain}, ...rest].filter(({text}) => text !== '');
}

const spanOf = ({text, colour}: Piece): string =>
  `<tspan fill="${colour}">${escaped(text)}</tspan>`;

/** `label` is read aloud in place of the picture. */
export function terminalPicture(text: string, label: string): string {
  const lines = text.trimEnd().split('\n').map(piecesOf);
  const lengths = lines.map((line) => line.map((piece) => piece.text).join('').length);
  const columns = Math.max(...lengths);
  const width = Math.ceil(columns * columnPx) + 2 * marginPx;
  const height = lines.length * linePx + 2 * marginPx;
  const rows = lines.map((line, at) => {
    const y = marginPx + (at + 1) * linePx - 5;
    const spans = line.map(spanOf).join('');
    return `<text x="${marginPx}" y="${y}" xml:space="preserve">${spans}</text>\n`;
  });
  return (
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" ` +
    `width="${width}" height="${height}" role="img" aria-label="${escaped(label)}">\n` +
    `<rect width="100%" height="100%" rx="8" fill="#0d1117"/>\n` +
    `<g font-family="ui-monospace, Menlo, Consolas, 'DejaVu Sans Mono', monospace" ` +
    `font-size="${fontPx}">\n${rows.join('')}</g>\n</svg>\n`
  );
}
