/**
 * A client of one host, through PostgreSQL's own library: `write|watch HOST PAUSE_MS FILE [PORT]`.
 * It keeps its connection, also to a standby, and appends a sighting for each confirmed commit, or
 * for each answer of a primary.
 */

import {appendFileSync, writeSync} from 'node:fs';
import {setTimeout as delay} from 'node:timers/promises';
import koffi from 'koffi';
import {nowMs, type Sighting} from './sightings.ts';

const [job, host = '', pause, file = '', port = '5432'] = process.argv.slice(2);
const library = koffi.load('libpq.so.5');
const connect = library.func('void *PQconnectdb(const char *)');
const statusOf = library.func('int PQstatus(void *)');
const execute = library.func('void *PQexec(void *, const char *)');
const tagOf = library.func('const char *PQcmdStatus(void *)');
const clear = library.func('void PQclear(void *)');
const finish = library.func('void PQfinish(void *)');
const setNotices = library.func('void *PQsetNoticeProcessor(void *, void *, void *)');
const notice = koffi.pointer(koffi.proto('void Notice(void *, const char *)'));
const ignore = koffi.register(() => undefined, notice);
const connected = 0;

/** It gives up a host that is gone, but never a commit that waits. */
const settings = `host=${host} port=${port} dbname=app user=app password=secret
  sslmode=disable gssencmode=disable
  connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1 keepalives_interval=1`;

/** It ends with the last part of the address, so that the clients have different ones. */
let number = Number(host.split('.').at(-1));

function ask(connection: unknown, query: string): unknown {
  const result: unknown = execute(connection, query);
  const tag: unknown = tagOf(result);
  clear(result);
  return tag;
}

function look(connection: unknown, session: number): void {
  const askedMs = nowMs();
  if (ask(connection, 'select where not pg_is_in_recovery()') !== 'SELECT 1') return;
  number += 1_000;
  const insert = `insert into numbers values (${number})`;
  if (job === 'write' && ask(connection, insert) !== 'INSERT 0 1') return;
  const sighting: Sighting = {host, session, number, askedMs, answeredMs: nowMs()};
  appendFileSync(file, `${JSON.stringify(sighting)}\n`);
}

writeSync(1, 'up\n');
for (let session = 1; ; session += 1) {
  const connection: unknown = connect(settings);
  setNotices(connection, ignore, null);
  do {
    look(connection, session);
    await delay(Number(pause));
  } while (statusOf(connection) === connected);
  finish(connection);
}
