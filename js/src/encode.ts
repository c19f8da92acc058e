import { homedir } from 'node:os'
import { resolve } from 'node:path'
import { CerberusError, usageError } from './errors.js'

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

/**
 * Returns a value as JSON. Unlike `JSON.stringify`, it writes typed arrays as arrays, and rejects
 * NaN and the infinities, which would become null and so a value that was not given.
 */
export function toJSON(value: unknown): string {
  try {
    return JSON.stringify(value, (field, item: unknown) => {
      if (typeof item === 'number' && !Number.isFinite(item)) {
        const text = `${field} is ${item}; pass a finite number, or null for a missing value`
        throw usageError('request', text, { field })
      }
      if (item instanceof Map) return Object.fromEntries(item)
      return ArrayBuffer.isView(item) ? Array.from(item as Uint8Array) : item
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
  if (typeof table?.[Symbol.iterator] !== 'function') {
    throw usageError('request', 'a table is an array of rows; for one row, pass [row] or use ask')
  }
  return Array.from(table)
}
