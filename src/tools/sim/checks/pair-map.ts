import type {NodeName} from '../../../base/common/ids.ts';

/** Maps each ordered pair of nodes to a value. Values are created on first use. */
export class PairMap<Value> {
  readonly #make: () => Value;
  readonly #rows = new Map<NodeName, Map<NodeName, Value>>();

  constructor(make: () => Value) {
    this.#make = make;
  }

  of(to: NodeName, from: NodeName): Value {
    let row = this.#rows.get(to);
    if (row === undefined) this.#rows.set(to, (row = new Map<NodeName, Value>()));
    let value = row.get(from);
    if (value === undefined) row.set(from, (value = this.#make()));
    return value;
  }

  /** The existing values of all pairs whose first node is `to`. */
  allOf(to: NodeName): Iterable<Value> {
    return this.#rows.get(to)?.values() ?? [];
  }
}
