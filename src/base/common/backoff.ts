/** A pause that began at `firstMs` and has doubled so many times, up to `mostMs`. */
export function backoff(firstMs: number, doublings: number, mostMs: number): number {
  return Math.min(mostMs, firstMs * 2 ** doublings);
}
