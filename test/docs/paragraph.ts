/** Wraps generated prose in the same way as the rest of the manual. */

const columnsMax = 100;

export function paragraph(text: string): string {
  const lines = text.match(new RegExp(`\\S.{0,${columnsMax - 1}}(?= |$)`, 'g')) ?? [];
  return `${lines.join('\n')}\n\n`;
}
