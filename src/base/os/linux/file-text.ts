import {readdir, readFile} from 'node:fs/promises';

/** The text of a small file, usually in /proc or /sys. Null if the file can not be read. */
export async function textOf(path: string): Promise<string | null> {
  try {
    return (await readFile(path, 'utf8')).trim();
  } catch {
    return null; // The file does not exist on this machine, or was removed meanwhile.
  }
}

export function readOr(read: () => string): string {
  try {
    return read();
  } catch {
    return ''; // There is no such file, or no /proc.
  }
}

/** The names in a folder. None if it does not exist, as when its process has ended meanwhile. */
export const namesIn = (path: string): Promise<readonly string[]> => readdir(path).catch(() => []);

/** Decodes blanks, tabs, line ends and backslashes, which are written as `\040` and so on. */
export function unescaped(text: string): string {
  return text.replaceAll(/\\([0-7]{3})/g, (_, octal: string) =>
    String.fromCharCode(Number.parseInt(octal, 8)),
  );
}
