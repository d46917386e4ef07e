/** The cases that the gate has no time for. `npm run test:extended` runs them with `LONG=1`. */

export const ifLong = <Row>(rows: readonly Row[]): readonly Row[] =>
  process.env['LONG'] === '1' ? rows : [];
