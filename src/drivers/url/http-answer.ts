/**
 * Reads an answer of HTTP/1 as leniently as curl and the browsers do. The parser of Node is made
 * for proxies, and refuses much that healthy servers send. Each character stands for a byte.
 */

/** For all that is not the body. curl takes 300 KiB of headers, and Chrome 256. */
export const headBytesMax = 512 * 1_024;
/** So much of a body is read. A page of any size then costs the daemon the same. */
export const bodyBytesMax = 64 * 1_024;

const statusForm = /^\s*HTTP\/\d(?:\.\d)?[ \t]+(\d{3})(?!\d)/i;
const notHttp = 'the answer is not HTTP';

export class HttpAnswer {
  /** Null until the headers of the final answer have ended. */
  status: number | null = null;
  body = '';
  fault: string | null = null;
  #next: 'status' | 'header' | 'size' | 'data' | 'nothing' = 'status';
  #code = 0;
  #line = '';
  #headBytes = 0;
  #isChunked = false;
  /** What is left of the body or of its chunk. */
  #leftBytes = Infinity;

  /** True if there is no more to read. */
  get isOver(): boolean {
    return this.#next === 'nothing' || this.fault !== null;
  }

  take(text: string): void {
    for (let at = 0; at < text.length && !this.isOver;) {
      at = this.#next === 'data' ? this.#takeData(text, at) : this.#takeLine(text, at);
    }
  }

  /** The server has closed the connection. */
  end(): void {
    if (this.#next === 'status' || this.#next === 'size') this.take('\n');
    if (this.#next === 'header') this.take('\n\n');
    if (this.isOver) return;
    if (this.status === null) this.fault = 'it closes the connection without an answer';
    else if (this.#isChunked || this.#leftBytes < Infinity) this.fault = 'its answer is cut off';
    this.#next = 'nothing';
  }

  #takeData(text: string, at: number): number {
    const data = text.slice(at, at + Math.min(this.#leftBytes, bodyBytesMax - this.body.length));
    this.body += data;
    this.#leftBytes -= data.length;
    if (this.body.length === bodyBytesMax) this.#next = 'nothing';
    else if (this.#leftBytes === 0) this.#next = this.#isChunked ? 'size' : 'nothing';
    return at + data.length;
  }

  #takeLine(text: string, at: number): number {
    const end = text.indexOf('\n', at) + 1 || text.length;
    this.#line += text.slice(at, end);
    this.#headBytes += end - at;
    if (this.#headBytes > headBytesMax) {
      if (this.status !== null) this.#next = 'nothing';
      else this.fault = `its headers are larger than ${headBytesMax / 1_024} KiB`;
    } else if (text[end - 1] === '\n') {
      const line = this.#line;
      this.#line = '';
      if (this.#next === 'header') this.#header(line);
      else if (line.trim() === '') return end;
      else if (this.#next === 'status') this.#statusLine(line);
      else this.#size(line);
    } else if (this.#next === 'status' && this.#line.length < 1_000) {
      // Another protocol may never end its line.
      if (!'HTTP/'.startsWith(this.#line.trim().slice(0, 5).toUpperCase())) this.fault = notHttp;
    }
    return end;
  }

  #statusLine(line: string): void {
    this.#code = Number(statusForm.exec(line)?.[1] ?? 0);
    if (this.#code < 100) this.fault = notHttp;
    [this.#next, this.#isChunked, this.#leftBytes] = ['header', false, Infinity];
  }

  /** Only two headers matter. All other lines may have any form. */
  #header(line: string): void {
    const [, length] = /^content-length:[ \t]*(\d+)\s*(?:,|$)/i.exec(line) ?? [];
    if (length !== undefined) this.#leftBytes = Number(length);
    if (/^transfer-encoding:.*chunked/i.test(line)) this.#isChunked = true;
    if (!/^\r*\n/.test(line)) return;
    // An answer of 1xx announces the real one. After 101 another protocol follows.
    if (this.#code < 200 && this.#code !== 101) {
      this.#next = 'status';
      return;
    }
    this.status = this.#code;
    if ([101, 204, 304].includes(this.#code)) this.#next = 'nothing';
    else if (this.#isChunked) this.#next = 'size';
    else this.#next = this.#leftBytes === 0 ? 'nothing' : 'data';
  }

  #size(line: string): void {
    this.#leftBytes = Number.parseInt(line, 16);
    if (!(this.#leftBytes >= 0)) this.fault = 'its answer has a broken chunk';
    this.#next = this.#leftBytes > 0 ? 'data' : 'nothing';
  }
}
