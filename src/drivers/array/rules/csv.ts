/**
 * Parses one line of a comma-separated table, as in RFC 4180. A field in double quotes may contain
 * commas, and a quote inside the field is doubled. RFC 4180 also permits line breaks inside a
 * field, but arrays do not print them. So an open quote at the end of a line means that the line
 * was cut.
 */

/** Returns the fields of one line, or null if a quote is not closed. */
export function parseCsvLine(line: string): readonly string[] | null {
  if (!line.includes('"')) return line.split(',');
  const fields: string[] = [];
  let at = 0;
  for (;;) {
    const field = line[at] === '"' ? quoted(line, at) : plain(line, at);
    if (field === null) return null;
    fields.push(field.text);
    if (field.end >= line.length) return fields;
    at = field.end + 1;
  }
}

interface Field {
  readonly text: string;
  /** The position of the comma after the field, or the end of the line. */
  readonly end: number;
}

function plain(line: string, from: number): Field | null {
  const comma = line.indexOf(',', from);
  const end = comma === -1 ? line.length : comma;
  const text = line.slice(from, end);
  return text.includes('"') ? null : {text, end};
}

function quoted(line: string, from: number): Field | null {
  let text = '';
  let at = from + 1;
  for (;;) {
    const close = line.indexOf('"', at);
    if (close === -1) return null;
    text += line.slice(at, close);
    const next = line[close + 1];
    if (next === '"') {
      text += '"';
      at = close + 2;
      continue;
    }
    return next === undefined || next === ',' ? {text, end: close + 1} : null;
  }
}
