/** What the API of one provider is made of. All of them show the same small cloud. */

export interface Request {
  readonly method: string;
  readonly url: URL;
  readonly body: string;
  /** All headers and the body, to look for the credentials. */
  readonly whole: string;
}

/** A text is sent as it is, anything else as JSON. */
export type Answer = readonly [status: number, body: unknown];

/** Machines have the numbers of their nodes, from 1. */
export interface World {
  readonly address: string;
  /** Where a client reaches this API. */
  readonly origin: string;
  readonly machines: readonly number[];
  /** The machine that the address is routed to. */
  holder(): number | null;
  point(to: number | null): void;
  isOn(machine: number): boolean;
  setPower(machine: number, isOn: boolean): void;
}

export type Refusal = 'outage' | 'throttle' | 'refuse';

export interface Dialect {
  /** Null for a request that this mock does not know. */
  answer(request: Request, world: World): Answer | null;
  readonly refusals: Readonly<Record<Refusal, Answer>>;
  /** True for a request that needs no credentials. */
  isOpen?(request: Request): boolean;
}
