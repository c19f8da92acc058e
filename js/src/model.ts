import type { Client } from './client.js'
import { isList, toRows } from './encode.js'
import { usageError } from './errors.js'
import type { PredictOptions } from './options.js'
import type { AnsweredRow, Description } from './results.js'

/** A classifier's label, a regressor's number, or all its numbers and elements of vectors. */
export type Prediction = string | number | number[]

/**
 * Objects whose keys are columns, strings or arrays of numbers for a Brain with one such column, or
 * the text of a CSV file.
 */
export type Table = string | Iterable<object | string>

type Raising = PredictOptions & { errors?: 'raise' | undefined }

/** A Brain that predicts for the rows of a table. `Client.model` returns one. */
export class Model<P extends Prediction = Prediction> {
  readonly name: string
  readonly #client: Client

  constructor(client: Client, name: string) {
    this.#client = client
    this.name = name
  }

  /** Returns one prediction for each row. */
  predict(table: Table, options?: Raising): Promise<P[]>
  predict(table: Table, options: PredictOptions): Promise<(P | null)[]>
  predict(table: Table, options: PredictOptions = {}): Promise<(Prediction | null)[]> {
    return this.#map(table, options, ['classify', 'regress', 'text'], prediction)
  }

  /** Returns the probability of each class for each row. */
  predictProba(table: Table, options?: Raising): Promise<Record<string, number>[]>
  predictProba(table: Table, options: PredictOptions): Promise<(Record<string, number> | null)[]>
  predictProba(table: Table, options: PredictOptions = {}): Promise<(object | null)[]> {
    return this.#map(table, options, ['classify'], probabilities)
  }

  async #map<T>(
    table: Table,
    { errors = 'raise', ...options }: PredictOptions,
    tasks: string[],
    convert: (row: AnsweredRow, brain: Description) => T,
  ): Promise<(T | null)[]> {
    if (errors !== 'raise' && errors !== 'coerce') {
      throw usageError('options', `errors is ${errors}; choose raise or coerce`)
    }
    if (typeof table === 'string' && !/[\r\n]/.test(table)) {
      throw usageError('request', 'a string is read as a CSV file; for one text, pass [text]')
    }
    const brain = await this.#client.describe(this.name, { signal: options.signal })
    if (!tasks.includes(brain.task)) {
      const text = `the task of ${brain.name} is ${brain.task}, not ${tasks.join(' or ')}; use ask`
      throw usageError('task', text, { brain: brain.name, task: brain.task })
    }
    const rows = typeof table === 'string' ? table : toRows(table).map((row) => named(row, brain))
    const sheet = await this.#client.rows(this.name, rows, {
      ...options,
      strict: errors === 'raise',
    })
    return sheet.rows.map((row) => (row.error ? null : convert(row, brain)))
  }
}

/** Returns the names of a Brain's fields that take arrays. */
export function arrayFields({ schema }: Description): string[] {
  const fields = (schema.properties ?? {}) as Record<string, { type?: string }>
  return Object.keys(fields).filter((name) => fields[name]?.type === 'array')
}

/** Returns a row as an object whose keys are columns. */
function named(row: object | string, brain: Description): object {
  const { name, columns } = brain
  if (typeof row === 'object' && !Array.isArray(row) && !ArrayBuffer.isView(row)) return row
  const fits = typeof row === 'string' || (isList(row) && arrayFields(brain).length === 1)
  if (fits && columns.length === 1) return { [String(columns[0])]: row }
  // The Brain's order of columns can differ from that in which the model was trained.
  const text = `a row for ${name} must be an object with the keys in describe('${name}').columns`
  throw usageError('request', text, { brain: name })
}

function prediction({ answer }: AnsweredRow, brain: Description): Prediction {
  if (brain.task !== 'regress') return answer.label ?? answer.text ?? ''
  const names = brain.numbers.length > 0 ? brain.numbers : Object.keys(answer)
  const numbers = names.flatMap((name) => answer[name]).filter((v) => typeof v === 'number')
  return numbers.length === 1 ? Number(numbers[0]) : numbers
}

function probabilities(row: AnsweredRow, brain: Description): Record<string, number> {
  const { answer } = row
  const variant = brain.variants.find(({ when }) =>
    Object.entries(when).every(([field, value]) => row.public_arguments[field] === value),
  )
  const classes = variant?.classes.length ? variant.classes : brain.classes
  return Object.fromEntries(
    classes.map((name) => {
      const own = answer[name]
      if (typeof own === 'number') return [name, own]
      if (classes.length === 2 && answer.confidence !== undefined) {
        return [name, name === answer.label ? answer.confidence : 1 - answer.confidence]
      }
      const text = `${brain.name} does not answer a probability for each class; use predict or rows`
      throw usageError('task', text, { brain: brain.name, task: brain.task })
    }),
  )
}
