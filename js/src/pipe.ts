import { Child, type Command } from './child.js'
import { toJSON } from './encode.js'
import { abortError, type CerberusError, NotAskedError, toError, usageError } from './errors.js'
import type { Budget, ErrorDetails, Screening, Sheet } from './results.js'

/** The program's limit on the size of a call. */
const callBytesMax = 256 << 20
/** How many calls are in the program at once. It runs 16, and refuses more than 1,024. */
const sentCallsMax = 64
/** How long an aborted call waits for its reply, which can hold results that were paid for. */
const abortGraceMS = 1000

/** A reply or an event. */
interface Message {
  id: number
  event?: string
  text?: string
  done?: number
  total?: number
  result?: unknown
  error?: ErrorDetails
  partial?: Sheet | Screening
  budget?: Budget
}

/** The receiver of a call's events. */
export interface Stream {
  onText?(text: string): void
  onProgress?: ((done: number, total: number, status?: string) => void) | undefined
  /** Set by the pipe to a function that cancels the call if it is still open. */
  cancel?: () => void
}

interface Call {
  readonly id: number
  readonly line: string
  readonly signal: AbortSignal | undefined
  readonly stream: Stream | undefined
  readonly resolve: (result: unknown) => void
  readonly reject: (error: CerberusError) => void
  /** Set once the call is being canceled. */
  timer?: NodeJS.Timeout
}

/** The client's side of `cerberus pipe`, whose protocol docs/internals/pipe.md describes. */
export class Pipe {
  readonly #command: Command
  /** The budget of the next child: the last that a child reported as left. */
  #left: string | undefined
  #child: Child | undefined
  #closing: Promise<void> | undefined
  #lastID = 0
  readonly #sent = new Map<number, Call>()
  readonly #waiting = new Set<Call>()
  /** The open calls of each signal. One listener serves them all, as Node warns of many. */
  readonly #signals = new Map<AbortSignal, Set<Call>>()

  constructor(command: Command, budget: string | undefined) {
    this.#command = command
    this.#left = budget
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  /** Sends a call, and returns its result. It starts the program if that is not running. */
  call<T>(name: string, fields: object, signal?: AbortSignal, stream?: Stream): Promise<T> {
    return new Promise<unknown>((resolve, reject) => {
      if (this.#closing) throw usageError('closed', 'the client is closed; open a new one')
      if (signal?.aborted) throw abortError(signal)
      const id = ++this.#lastID
      const line = `${toJSON({ ...fields, id, do: name })}\n`
      if (Buffer.byteLength(line) > callBytesMax) {
        throw usageError('request', 'the call is larger than 256 MiB; split it into several')
      }
      const call = { id, line, signal, stream, resolve, reject }
      if (stream) stream.cancel = () => this.#cancel(call)
      this.#child ??= this.#start()
      if (signal) {
        this.#signals.set(signal, (this.#signals.get(signal) ?? new Set<Call>()).add(call))
        signal.addEventListener('abort', this.#onAbort)
      }
      this.#waiting.add(call)
      this.#flush()
    }) as Promise<T>
  }

  /** Cancels the open calls, and waits for the program's exit. */
  close(): Promise<void> {
    this.#closing ??= this.#child?.stop() ?? Promise.resolve()
    return this.#closing
  }

  #start(): Child {
    const budget = this.#left === undefined ? [] : [`--budget=${this.#left}`]
    const command = { ...this.#command, args: [...this.#command.args, ...budget] }
    const child = new Child(command, (message) => this.#receive(message as Message))
    // The child is replaced only after its last line was read, which may lower the budget.
    void child.ended.then((reason) => {
      this.#child = undefined
      for (const call of [...this.#sent.values(), ...this.#waiting]) {
        this.#forget(call)
        call.reject(this.#canceled(call) ? abortError(call.signal) : reason)
      }
    })
    return child
  }

  /** Sends waiting calls while there is room. */
  #flush(): void {
    for (const call of this.#waiting) {
      if (this.#sent.size >= sentCallsMax) break
      this.#waiting.delete(call)
      this.#sent.set(call.id, call)
      this.#child?.write(call.line)
    }
    this.#child?.hold(this.#sent.size > 0)
  }

  #receive(message: Message): void {
    this.#left = message.budget?.left ?? this.#left
    if (message.id === 0 && message.error) {
      // The reply names no call, and that call would wait forever.
      this.#child?.abandon(toError(message.error))
    }
    const call = this.#sent.get(message.id)
    if (!call) return
    if (message.event !== undefined) {
      if (message.event === 'text') call.stream?.onText?.(message.text ?? '')
      if (['wait', 'warning', 'notice'].includes(message.event)) {
        process.emitWarning(message.text ?? '', 'CerberusWarning')
      }
      if (message.event === 'progress') {
        call.stream?.onProgress?.(message.done ?? 0, message.total ?? 0)
      } else if (message.event === 'blocks') {
        call.stream?.onProgress?.(message.done ?? 0, message.total ?? 0, message.text)
      }
      return
    }
    this.#forget(call)
    this.#flush()
    if (!message.error) {
      call.resolve(message.result)
      return
    }
    const canceled = message.error.kind === 'failure' && this.#canceled(call)
    const error = canceled ? abortError(call.signal) : toError(message.error)
    if (message.partial && 'rows' in message.partial) error.partial = message.partial
    else if (message.partial && error instanceof NotAskedError) error.screening = message.partial
    call.reject(error)
  }

  #canceled(call: Call): boolean {
    return this.#closing !== undefined || call.timer !== undefined
  }

  readonly #onAbort = (event: Event): void => {
    for (const call of this.#signals.get(event.target as AbortSignal) ?? []) this.#cancel(call)
  }

  #cancel(call: Call): void {
    const giveUp = () => {
      this.#forget(call)
      this.#flush()
      call.reject(abortError(call.signal))
    }
    if (this.#waiting.has(call)) {
      this.#forget(call)
      call.reject(abortError(call.signal))
    } else if (this.#sent.has(call.id) && call.timer === undefined) {
      this.#child?.write(`${toJSON({ id: ++this.#lastID, do: 'cancel', call: call.id })}\n`)
      call.timer = setTimeout(giveUp, abortGraceMS)
    }
  }

  #forget(call: Call): void {
    clearTimeout(call.timer)
    this.#sent.delete(call.id)
    this.#waiting.delete(call)
    if (!call.signal) return
    const calls = this.#signals.get(call.signal)
    calls?.delete(call)
    if (!calls?.size) {
      this.#signals.delete(call.signal)
      call.signal.removeEventListener('abort', this.#onAbort)
    }
  }
}
