import { homedir } from 'node:os'
import { resolve } from 'node:path'
import { inspect, types } from 'node:util'
import { CerberusError, usageError } from './errors.js'

/** The levels of objects that a row can have. */
const ROW_DEPTH = 3

/** Converts a name such as maxTokens to max_tokens or max-tokens. */
function separate(name: string, separator: string): string {
  return name.replace(/[A-Z]/g, (letter) => separator + letter.toLowerCase())
}

/** Returns options as the fields of a call. The program rejects those that it does not know. */
export function toFields(options: object): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [separate(name, '_'), value]),
  )
}

/** Returns options as flags. An array repeats its flag. */
export function toFlags(options: object): string[] {
  return Object.entries(options).flatMap(([name, values]) =>
    [values ?? []].flat().map((value) => `--${separate(name, '-')}=${value}`),
  )
}

/** Reports whether a value's properties are its content, unlike those of a Set or a Promise. */
function isRecord(value: unknown): value is Record<string, unknown> {
  return Object.prototype.toString.call(value) === '[object Object]'
}

/** Reports whether JSON has a string, a number, a boolean or null for a value. */
function isScalar(value: unknown): boolean {
  const type = typeof (value ?? '')
  return type === 'string' || type === 'boolean' || Number.isFinite(value)
}

/** Converts a value to the JSON type with the same meaning, if there is one. */
function unwrap(value: unknown): unknown {
  if (types.isBoxedPrimitive(value)) value = (value as object).valueOf()
  if (typeof value === 'bigint') return String(value)
  if (types.isMap(value)) return Object.fromEntries(value as Map<string, unknown>)
  if (types.isDate(value) || ArrayBuffer.isView(value)) return value
  const custom = value as { toJSON?: unknown } | null | undefined
  if (typeof custom?.toJSON !== 'function') return value
  const json: unknown = custom.toJSON()
  // The dates of libraries such as Day.js also write an instant, which has no calendar day.
  return typeof json === 'string' && /^\d{4}-\d\d-\d\dT/.test(json) ? new Date(json) : json
}

/** Reports whether a value is an array or a typed array. */
export function isList(value: unknown): value is ArrayLike<unknown> {
  return Array.isArray(value) || types.isTypedArray(value)
}

/** Reports whether a row has an array in one of the levels that `toLine` converts. */
export function hasList(given: unknown, depth = ROW_DEPTH): boolean {
  const value = unwrap(given)
  if (depth === 0 || !isRecord(value)) return isList(value)
  return Object.values(value).some((member) => hasList(member, depth - 1))
}

/** Converts an element of an array. The program refuses it by its index unless it is a number. */
function toElement(given: unknown): unknown {
  const value = unwrap(given)
  if (isList(value)) return []
  return isScalar(value) ? value : inspect(value, { depth: 0 })
}

/**
 * Converts a value with up to `depth` levels of objects, and its arrays if `lists` is set. Any other
 * value becomes opaque, and the program, which knows the columns that it uses, refuses it only in
 * those.
 */
function toCell(given: unknown, depth = 0, lists = false): unknown {
  const value = unwrap(given)
  if (isScalar(value)) return value
  if (lists && isList(value)) return Array.from(value, toElement)
  if (depth === 0 || !isRecord(value)) return { $opaque: inspect(value, { depth: 0 }) }
  return Object.fromEntries(Object.entries(value).map(([k, v]) => [k, toCell(v, depth - 1, lists)]))
}

/** Returns a row of a table as a line of JSON. `lists` is for a Brain that takes arrays. */
export function toLine(given: unknown, index: number, lists: boolean): string {
  const row = unwrap(given)
  if (!isRecord(row)) {
    throw usageError('request', `row ${index} must be an object whose keys are columns`)
  }
  return JSON.stringify(toCell(row, ROW_DEPTH, lists))
}

/** Returns a key of a list as an object or an array of cells. */
export function toKey(given: unknown): unknown {
  const key = unwrap(given)
  if (isRecord(key)) return toCell(key, 1)
  return (Array.isArray(key) ? key : [key]).map((value) => toCell(value))
}

/**
 * Returns a value as JSON. Unlike `JSON.stringify`, it writes typed arrays as arrays, and rejects
 * the values that would lose their meaning, such as NaN, a Date or a Set.
 */
export function toJSON(value: unknown): string {
  const arrayNames = new Map<unknown, string>()
  try {
    return JSON.stringify(value, function (this: Record<string, unknown>, key: string) {
      const item = unwrap(this[key])
      if (isScalar(item) || isRecord(item)) return item

      const field = arrayNames.has(this) ? `${arrayNames.get(this)}[${key}]` : key
      if (isList(item)) {
        const elements = Array.isArray(item) ? item : Array.from(item)
        arrayNames.set(elements, field)
        return elements
      }

      const text = types.isDate(item)
        ? "is a Date, whose calendar day depends on the time zone; pass a string such as '2001-12-31'"
        : 'is neither a string nor a finite number; convert it, or pass null if it is missing'
      throw usageError('request', `${field} ${text}`, { field })
    })
  } catch (cause) {
    if (cause instanceof CerberusError) throw cause
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw usageError('request', `the request cannot be written as JSON: ${reason}`, { reason })
  }
}

/** Returns an absolute path. A leading ~ is the user's home directory, as in a shell. */
export function toPath(path: string): string {
  return resolve(path.replace(/^~(?=$|[/\\])/, () => homedir()))
}

/** Returns the rows of a table. `Array.from` would take a single row for an empty table. */
export function toRows<Row>(table: Iterable<Row>): Row[] {
  const single = types.isStringObject(table) || Buffer.isBuffer(table)
  if (single || typeof table?.[Symbol.iterator] !== 'function') {
    throw usageError('request', 'a table is an array of rows; for one row, pass [row] or use ask')
  }
  return Array.from(table)
}
