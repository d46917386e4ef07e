/** The result of sending an alert. `text` never contains a secret. */
export interface Answer {
  /** True if at least one recipient has the alert. It must not be sent again. */
  readonly ok: boolean;
  readonly text: string;
  /** The receiver wants no request at all for so long, whatever the fault. At most an hour. */
  readonly retryAfterMs?: number;
  /** The receiver has refused this very message for good. Other messages may still pass. */
  readonly isPermanent?: true;
  /** The addresses that did not get a mail that others got. `text` says why. */
  readonly refused?: readonly string[];
  /** Those of `refused` for which the server has asked to try later. */
  readonly deferred?: readonly string[];
}
