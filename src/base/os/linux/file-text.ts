import {readFile} from 'node:fs/promises';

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
    return ''; // There is no /proc.
  }
}
