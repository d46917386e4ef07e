/**
 * The static files of the status page. They are loaded once at startup, so no request can read any
 * other file.
 */

import {readdir, readFile} from 'node:fs/promises';
import {extname, join, relative} from 'node:path';
import {fileURLToPath} from 'node:url';
import {promisify} from 'node:util';
import {gzip} from 'node:zlib';

export interface PageFile {
  readonly type: string;
  readonly bytes: Buffer;
  readonly zipped: Buffer;
  readonly tag: string;
}

export type PageFiles = ReadonlyMap<string, PageFile>;

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.json': 'application/json',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.ico': 'image/x-icon',
  '.woff2': 'font/woff2',
  '.webmanifest': 'application/manifest+json',
};

/** Files by path, such as `/page.js`. `/` is `/index.html`. Empty if the page was not built. */
export async function readPage(folder = pageFolder()): Promise<PageFiles> {
  const files = new Map<string, PageFile>();
  const entries = await readdir(folder, {recursive: true, withFileTypes: true}).catch(() => []);
  const {createHash} = process.getBuiltinModule('node:crypto');
  for (const entry of entries) {
    const type = types[extname(entry.name)];
    if (!entry.isFile() || type === undefined) continue;
    const path = join(entry.parentPath, entry.name);
    const bytes = await readFile(path);
    const zipped = await promisify(gzip)(bytes);
    const tag = `"${createHash('sha256').update(bytes).digest('hex').slice(0, 16)}"`;
    files.set(`/${relative(folder, path)}`, {type, bytes, zipped, tag});
  }
  const index = files.get('/index.html');
  if (index !== undefined) files.set('/', index);
  return files;
}

/**
 * Returns the directory of the built page, `dist/page`. The relative path below works whether this
 * module runs from `src` or from `dist`.
 */
function pageFolder(): string {
  return fileURLToPath(new URL('../../../../dist/page/', import.meta.url));
}
