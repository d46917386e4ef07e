/**
 * Makes a value immutable, recursively: objects, arrays and the values in a Map. A Map itself can
 * not be frozen at run time, so only its `ReadonlyMap` type protects it.
 */
export function deepFreeze<Value>(value: Value): Value {
  if (value instanceof Map) for (const item of value.values()) deepFreeze(item);
  else if (typeof value === 'object' && value !== null && !Object.isFrozen(value)) {
    for (const item of Object.values(value)) deepFreeze(item);
    Object.freeze(value);
  }
  return value;
}
