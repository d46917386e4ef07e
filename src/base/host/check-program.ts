/**
 * Checks a program before it is run as root. Other users must not be able to change it (see
 * foreign-writer.ts). The check also finds errors that the system reports badly or not at all: a
 * file without `#!`, Windows line ends in the first line, and a missing interpreter.
 */

import {constants, type Stats} from 'node:fs';
import {access, open} from 'node:fs/promises';
import {writerSentence} from '../common/foreign-writer.ts';
import {fixedPath} from './fixed-path.ts';
import {walk} from './foreign-writer.ts';
import {oneAtATime} from './inspection-lanes.ts';
import {habitsOf} from '../os/habits.ts';
import {platform} from '../os/platform.ts';

/**
 * The result of checking a program. On success, `path` is the absolute path to run. On failure,
 * `fault` is the error message, and `missing` is set if the program does not exist on this node.
 */
export type ProgramCheck =
  | {readonly ok: true; readonly path: string}
  | {readonly ok: false; readonly fault: string; readonly missing?: true};

/** The kernel reads at most this many bytes of the first line (binfmt_script). */
const headBytes = 256;
const pathCharsMax = 4_096;

/**
 * Checks that a program is executable, and that no other user can modify it. Never rejects. The
 * caller must apply a timeout, because the check can block on a hung file system. The check runs
 * through `oneAtATime`, which limits how many threads can be blocked, but has no timeout.
 */
export async function checkProgram(name: string): Promise<ProgramCheck> {
  if (name === '' || name.includes('\0') || name.length > pathCharsMax) {
    return refuse('the name of the program is empty, too long, or contains a NUL byte');
  }
  if (name.startsWith('/')) return oneAtATime(name, () => inspect(name));
  if (name.includes('/'))
    return refuse(
      `${name}: a relative path is not allowed. Use an absolute path, or a program name ` +
        'without "/"',
    );
  return oneAtATime(name, () => search(name));
}

/** Looks up a program name in our fixed PATH, and never in the PATH of the caller. */
async function search(name: string): Promise<ProgramCheck> {
  for (const folder of fixedPath.split(':')) {
    const path = `${folder}/${name}`;
    if (await isExecutable(path)) return inspect(path);
  }
  const snap = `/snap/bin/${name}`;
  const link = (await isExecutable(snap)) ? `. To use the snap: ln -s ${snap} /usr/local/bin/` : '';
  return {...refuse(`${name}: no such program in ${fixedPath}${link}`), missing: true};
}

async function isExecutable(path: string): Promise<boolean> {
  try {
    await access(path, constants.X_OK);
    return true;
  } catch {
    return false; // The file is missing, or this process may not run it.
  }
}

async function inspect(path: string): Promise<ProgramCheck> {
  try {
    const {writer, stats} = await walk(path);
    if (writer !== null) return refuse(writerSentence(writer));
    const fault = await executionFault(path, stats);
    return fault === null ? {ok: true, path} : refuse(fault);
  } catch (error) {
    const refused = refuse(systemFault(path, error as NodeJS.ErrnoException));
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    return isMissing ? {...refused, missing: true} : refused;
  }
}

/**
 * Returns why the system could not run this file, or null if it could. Does not check who may
 * change the file. Never rejects.
 */
export async function executionFault(path: string, stats: Stats): Promise<string | null> {
  const fault = fileFault(path, stats) ?? (await permissionFault(path));
  if (fault !== null) return fault;
  const head = await readHead(path);
  return head === null ? null : headFault(path, head);
}

function fileFault(path: string, stats: Stats): string | null {
  if (stats.isDirectory()) return `${path}: this is a directory, not a program`;
  if (!stats.isFile()) return `${path}: this is not a regular file, so it cannot be run`;
  if ((stats.mode & 0o111) === 0)
    return `${path}: it is not executable. To correct this, run: chmod +x ${path}`;
  return null;
}

/**
 * Returns an error message if we may not execute the file. This uses access(2) instead of the mode
 * bits, so that a file system that is mounted noexec is detected too.
 */
async function permissionFault(path: string): Promise<string | null> {
  if (await isExecutable(path)) return null;
  const why = 'its file system is mounted noexec, or only other users have execute permission';
  return `${path}: it cannot be executed: ${why}`;
}

/**
 * Returns what is wrong with the first line of a program, or null. `head` is the beginning of the
 * file as Latin-1: at least 256 bytes, or the whole file if it is shorter.
 */
export async function headFault(path: string, head: string): Promise<string | null> {
  if (head.length === 0) return `${path}: the file is empty`;
  if (!head.startsWith('#!')) {
    const isBinary = head.includes('\0');
    return isBinary ? null : `${path}: the script needs a first line such as "#!/bin/sh"`;
  }
  const line = head.slice(2).split('\n', 1)[0]!;
  if (line.endsWith('\r')) {
    const remedy = habitsOf(platform).unixLines(path);
    return `${path}: the file has Windows line endings. To correct this: ${remedy}`;
  }
  const interpreter = line.trim().split(/[ \t]/, 1)[0]!;
  if (interpreter === '') return `${path}: its first line does not name an interpreter after "#!"`;
  if (await isExecutable(interpreter)) return null;
  const isThere = await access(interpreter).then(
    () => true,
    () => false,
  );
  const fault = isThere ? 'is not executable' : 'is missing';
  return `${path}: its interpreter ${interpreter} ${fault}`;
}

/**
 * Reads the first bytes of a program. Returns null if we may run the file but not read it. Errors
 * in its first line are then only found when it is started.
 */
async function readHead(path: string): Promise<string | null> {
  let file;
  try {
    file = await open(path, 'r');
  } catch {
    return null; // A program with mode 0711 may be run, but not read.
  }
  try {
    const {buffer, bytesRead} = await file.read(Buffer.alloc(headBytes), 0, headBytes, 0);
    return buffer.toString('latin1', 0, bytesRead);
  } finally {
    await file.close();
  }
}

function systemFault(path: string, error: NodeJS.ErrnoException): string {
  if (error.code === 'ENOENT') return `${path}: no such file`;
  if (error.code === 'ENOTDIR') return `${path}: a part of the path is not a directory`;
  if (error.code === 'ELOOP') return `${path}: the path has more than 40 symbolic links`;
  if (error.code === 'EACCES') return `${path}: permission denied for a directory in the path`;
  return `${path}: ${error.code ?? error.message}`;
}

function refuse(fault: string): ProgramCheck & {readonly ok: false} {
  return {ok: false, fault};
}
