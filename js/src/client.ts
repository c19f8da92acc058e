/// <reference lib="esnext.disposable" preserve="true" />

import { type ChatStream, startChat } from './chat.js'
import { hasList, toFields, toFlags, toKey, toLine, toPath, toRows } from './encode.js'
import { NotAskedError, nameOptions, processError, usageError } from './errors.js'
import { arrayFields, Model, type Prediction } from './model.js'
import type {
  AskOptions,
  CallOptions,
  ChatOptions,
  ClientOptions,
  DescribeOptions,
  FindOptions,
  RegisterOptions,
  RowsOptions,
  ScreenOptions,
} from './options.js'
import { Pipe } from './pipe.js'
import { programPath } from './program.js'
import type {
  Budget,
  Description,
  Found,
  Match,
  Message,
  Registration,
  Result,
  Screening,
  Sheet,
} from './results.js'

/** The version of the pipe's protocol that this package speaks. */
const protocol = 1

/**
 * A client of a cerberus cluster. It runs the cerberus program as a child process, which holds the
 * keys, encrypts, verifies and decrypts. Calls may run concurrently. An idle client does not keep
 * the event loop alive.
 */
export class Client implements AsyncDisposable {
  readonly #pipe: Pipe
  readonly #limit: string | undefined

  private constructor(options: ClientOptions) {
    const { program, budget, node, home, identity, longBlocks = true, ...flags } = options
    if (typeof longBlocks !== 'boolean') {
      throw usageError('options', 'longBlocks must be true or false')
    }
    if (flags.signer !== undefined && !flags.signer?.length) {
      throw usageError('options', 'signer must be an address or a list of addresses')
    }
    // A restarted child gets the same settings, even if the directory or environment changed.
    const settings = {
      node: node && [node].flat().join(','),
      home: home && toPath(home),
      identity: identity && toPath(identity),
      noLongBlocks: longBlocks ? undefined : true,
    }
    const args = ['pipe', ...toFlags({ ...settings, ...flags })]
    this.#limit = budget
    this.#pipe = new Pipe(
      { program: program ?? programPath(), args, env: { ...process.env } },
      budget,
    )
  }

  /** Starts the program and checks the options. No node is contacted before the first call. */
  static async open({ signal, ...options }: ClientOptions & CallOptions = {}): Promise<Client> {
    const client = new Client(options)
    try {
      const hello = await client.#pipe.call<{ protocol: number }>('hello', {}, signal)
      if (hello.protocol !== protocol) {
        const text =
          `the cerberus program speaks protocol ${hello.protocol}, and this package ${protocol}; ` +
          'install both from the same build'
        throw processError('program_version', text)
      }
    } catch (error) {
      await client.close()
      throw error
    }
    return client
  }

  /** The id of the child process, or undefined while none is running. */
  get pid(): number | undefined {
    return this.#pipe.pid
  }

  /** Returns the Brains, libraries and lists that are nearest to the words, which no node sees. */
  find(words = '', options: FindOptions = {}): Promise<Match[]> {
    return this.#call('find', { words }, options)
  }

  /** Returns a Brain's texts, price, columns and the JSON Schema of its request. */
  describe(name: string, options: DescribeOptions = {}): Promise<Description> {
    return this.#call('describe', { name }, options)
  }

  /** Asks a Brain an encrypted question: an object, or a string if the Brain takes one text. */
  async ask(
    name: string,
    request: string | object,
    options: AskOptions & { why?: boolean | undefined } = {},
  ): Promise<Result> {
    if (
      typeof request !== 'string' &&
      (!request || typeof request !== 'object' || Array.isArray(request))
    ) {
      throw usageError(
        'request',
        'ask takes one request, a string or an object; for many, use rows',
      )
    }
    const question = typeof request === 'string' ? { text: request } : { request }
    const result = await this.#call<Result>('ask', { name, ...question }, options)
    warn(result.notices)
    return result
  }

  /**
   * Asks about every row of a table: objects whose keys are columns, or the text of a CSV file. A
   * refused row has an `error`, and does not fail the call.
   */
  async rows(
    name: string,
    table: string | Iterable<object>,
    { onProgress, signal, ...options }: RowsOptions = {},
  ): Promise<Sheet> {
    if (typeof table !== 'string') {
      const rows = toRows(table)
      if (rows.length === 0) return { rows: [], tasks: 0, refused: 0 }

      // Arrays can be large, so they are written out only for a Brain that reads some.
      const lists =
        rows.some((row) => hasList(row)) &&
        arrayFields(await this.describe(name, { signal })).length > 0
      table = rows.map((row, index) => toLine(row, index, lists)).join('\n')
    }
    const fields = { ...toFields(options), name, table, progress: onProgress && true }
    const sheet = await this.#pipe.call<Sheet>('rows', fields, signal, { onProgress })
    for (const { error } of sheet.rows) if (error) error.text = nameOptions(error.text)
    warn(sheet.warnings)
    return sheet
  }

  /**
   * Looks up keys in a sealed list (experimental). No node sees them or the answers. A key is a
   * string, or an array or object if the list has several key columns. If a key was not asked, the
   * call throws a `NotAskedError` unless `errors` is `coerce`.
   */
  async screen(
    name: string,
    keys: Iterable<string | number | bigint | object>,
    { errors = 'raise', record, ...options }: ScreenOptions = {},
  ): Promise<Screening> {
    if (errors !== 'raise' && errors !== 'coerce') {
      throw usageError('options', `errors is ${errors}; choose raise or coerce`)
    }
    if (typeof keys === 'string') {
      throw usageError('request', 'screen takes many keys; for one, pass [key]')
    }
    const fields = { name, keys: toRows(keys).map(toKey), record: record && toPath(record) }
    try {
      return await this.#call<Screening>('screen', fields, options)
    } catch (error) {
      if (errors === 'coerce' && error instanceof NotAskedError) return error.screening
      throw error
    }
  }

  /** Returns a Brain as a model with `predict`. P is the type of one prediction. */
  model<P extends Prediction = Prediction>(name: string): Model<P> {
    return new Model(this, name)
  }

  /** Searches a library. Nodes see neither the question nor which passages were found. */
  search(library: string, question: string, options: CallOptions = {}): Promise<Found> {
    return this.#call('search', { name: library, text: question }, options)
  }

  /** Asks a language model for the next message of a conversation, or for a reply to one text. */
  chat(name: string, messages: string | readonly Message[], options: ChatOptions = {}): ChatStream {
    const { signal, seed, ...rest } = options
    const fields = {
      ...toFields(rest),
      name,
      messages: typeof messages === 'string' ? [{ role: 'user', content: messages }] : messages,
      seed: seed?.toString(),
    }
    return startChat(this.#pipe, fields, signal)
  }

  /** Uploads the module at a path and activates it. This needs the author role. */
  async register(file: string, { model, ...options }: RegisterOptions = {}): Promise<Registration> {
    return this.#call('register', { file: toPath(file), model: model && toPath(model) }, options)
  }

  /** Returns the budget and how much of it is spent, including by children that were killed. */
  async budget(options: CallOptions = {}): Promise<Budget> {
    const budget = await this.#call<Budget>('budget', {}, options)
    const limit = String(this.#limit ?? budget.limit)
    return limit === budget.limit
      ? budget
      : { ...budget, limit, spent: subtract(limit, budget.left) }
  }

  /** Cancels the open calls, and waits until the child process has ended. */
  close(): Promise<void> {
    return this.#pipe.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #call<T>(name: string, fields: object, { signal, ...options }: CallOptions): Promise<T> {
    return this.#pipe.call(name, { ...toFields(options), ...fields }, signal)
  }
}

/** Emits each text as a warning of the process. */
function warn(texts: readonly string[] = []): void {
  for (const text of texts) process.emitWarning(text, 'CerberusWarning')
}

/** Returns the exact difference of two decimal amounts, of which the first is not the smaller. */
function subtract(a: string, b: string): string {
  const digits = Math.max(a.length, b.length)
  const scale = (amount: string) => {
    const [whole = '', fraction = ''] = amount.split('.')
    return BigInt(whole + fraction.padEnd(digits, '0'))
  }
  const text = String(scale(a) - scale(b)).padStart(digits + 1, '0')
  return `${text.slice(0, -digits)}.${text.slice(-digits)}`.replace(/\.?0*$/, '')
}
