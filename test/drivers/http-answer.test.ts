import {expect, test} from 'vitest';
import {bodyBytesMax, headBytesMax, HttpAnswer} from '../../src/drivers/url/http-answer.ts';

function read(text: string, pieceBytes: number): HttpAnswer {
  const answer = new HttpAnswer();
  for (let at = 0; at < text.length; at += pieceBytes) answer.take(text.slice(at, at + pieceBytes));
  answer.end();
  return answer;
}

const ok = 'HTTP/1.1 200 OK\r\n';
const chunked = `${ok}Transfer-Encoding: Chunked\r\n`;

test.each([
  ['LF only', 'HTTP/1.1 200 OK\nA: b\n\nfine'],
  ['HTTP/1.0 without a reason', 'HTTP/1.0 200\r\n\r\nfine'],
  ['blanks and small letters', '\r\n http/1.1  200  Gut \xE4\r\n\r\nfine'],
  ['the version of a proxy', 'HTTP/2 200\r\n\r\nfine'],
  ['interim answers', `HTTP/1.1 100\n\nHTTP/1.1 103 x\nContent-Length: 0\n\n${ok}\r\nfine`],
  ['large headers', `${ok}A: ${'a'.repeat(300_000)}\r\n\r\nfine`],
  ['many headers', `${ok}${'A: b\r\n'.repeat(5_000)}\r\nfine`],
  ['folded headers', `${ok}A: b\r\n \r\n\tContent-Length: 1\r\n\r\nfine`],
  ['odd headers', `${ok}no colon\r\nA b : \x01\x7F\r\n: c\r\nContent-Length: x\r\n\r\nfine`],
  ['a repeated length', `${ok}Content-Length: 4\r\ncontent-length:4, 4\r\n\r\nfine`],
  ['more than its length', `${ok}Content-Length: 4\r\n\r\nfine\r\n`],
  ['chunks', `${chunked}\r\n1;a=b\r\nf\r\n03 \nine\n0\r\nTrailer: x\r\n\r\n`],
  ['chunks and a length', `${chunked}Content-Length: 1\r\n\r\n4\r\nfine\r\n0`],
])('an answer with %s is read, in pieces of any size', (_name, text) => {
  for (const size of [1, 7, text.length]) {
    expect(read(text, size)).toMatchObject({status: 200, body: 'fine', fault: null});
  }
});

test.each([
  ['', 'without an answer'],
  ['HTTP/1.1 100 Continue\r\n\r\n', 'without an answer'],
  ['SSH-2.0-OpenSSH\r\n', 'not HTTP'],
  ['<p>HTTP/1.1 200 OK\n\n', 'not HTTP'],
  ['HTTP/1.1 2000\n\n', 'not HTTP'],
  [`${ok}Content-Length: 5\r\n\r\nfine`, 'cut off'],
  [`${chunked}\r\n4\r\nfine\r\n`, 'cut off'],
  [`${chunked}\r\nno\r\n`, 'broken chunk'],
])('%j is refused: %s', (text, why) => {
  for (const size of [1, 100]) expect(read(text, size).fault).toContain(why);
});

test.each([204, 304])('status %i has no body, whatever its length says', (status) => {
  const answer = new HttpAnswer();
  answer.take(`HTTP/1.1 ${status}\r\nContent-Length: 9\r\n\r\n`);
  expect([answer.status, answer.isOver, answer.fault]).toEqual([status, true, null]);
});

test('no part of an answer is read without a limit', () => {
  for (const part of ['HTTP/1.1 100\n\n', '\n', `${ok}A: b`]) {
    expect(read(part.repeat(headBytesMax + 1), 60_000).fault).toContain('larger than 512 KiB');
  }
  expect(read(`${ok}\r\n${'a'.repeat(100_000)}`, 9_999).body).toHaveLength(bodyBytesMax);
});
