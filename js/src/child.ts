import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { type CerberusError, camelCase, nameOptions, processError, usageError } from './errors.js'

/** How much of the end of standard error is kept for the message of a failure. */
const logCharactersMax = 2000
/** How long the program may take to end after its input did. A node takes at most 20 s. */
const stopTimeoutMS = 30_000
const exitUsage = 2

/** How to start the program. */
export interface Command {
  program: string
  args: string[]
  env: Record<string, string | undefined>
}

/**
 * A running cerberus program that writes lines of JSON, and ends when its input does. The operating
 * system closes that input when this process or thread ends, so no child outlives its parent.
 */
export class Child {
  /** Resolves once the program has ended and all its output was delivered, with the reason. */
  readonly ended: Promise<CerberusError>
  readonly #process: ChildProcessWithoutNullStreams
  #failure: CerberusError | undefined
  #stopping = false
  #log = ''
  #spoke = false

  constructor({ program, args, env }: Command, onMessage: (message: object) => void) {
    // In its own process group the child does not get the terminal's Ctrl-C, so a parent that
    // handles SIGINT can finish or abort its calls.
    const detached = process.platform !== 'win32'
    const cannotStart = (cause: unknown) => {
      const text =
        `cannot start ${program}: ${cause instanceof Error ? cause.message : cause}; ` +
        'check that the file exists and is executable'
      return processError('no_program', text, { program })
    }
    try {
      this.#process = spawn(program, args, { env, detached, windowsHide: true })
    } catch (cause) {
      throw cannotStart(cause)
    }
    this.#process.on('error', (cause) => {
      this.#failure ??= cannotStart(cause)
    })
    this.ended = new Promise((resolve) => {
      this.#process.on('close', (status, signal) => resolve(this.#explain(status, signal)))
    })
    // Without free file descriptors there are no streams.
    if (!this.#process.stdin) throw cannotStart('too many open files')
    // A write fails only if the child has ended, which `ended` reports.
    this.#process.stdin.on('error', () => {})
    this.#process.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#log = (this.#log + text).slice(-logCharactersMax)
    })
    let rest = ''
    this.#process.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = text.split('\n')
      lines[0] = rest + lines[0]
      rest = lines.pop() ?? ''
      for (const line of lines) {
        const message = this.#parse(line)
        if (message) onMessage(message)
      }
    })
  }

  get pid(): number | undefined {
    return this.#process.pid
  }

  write(line: string): void {
    if (!this.#stopping) this.#process.stdin.write(line)
  }

  /** Sets whether the child keeps the event loop alive. */
  hold(busy: boolean): void {
    const { stdin, stdout, stderr } = this.#process
    for (const handle of [this.#process, stdin as Socket, stdout as Socket, stderr as Socket]) {
      if (busy || this.#stopping) handle.ref()
      else handle.unref()
    }
  }

  /** Kills the program, and makes the error the reason of its end. */
  abandon(failure: CerberusError): void {
    this.#failure ??= failure
    this.#process.kill('SIGKILL')
  }

  /** Ends the program's input, and waits for its exit. */
  async stop(): Promise<void> {
    this.#stopping = true
    this.hold(true)
    this.#process.stdin.end()
    const timer = setTimeout(() => this.#process.kill('SIGKILL'), stopTimeoutMS)
    await this.ended
    clearTimeout(timer)
  }

  #parse(line: string): object | undefined {
    try {
      const message: unknown = JSON.parse(line)
      if (typeof message === 'object' && message !== null) {
        this.#spoke = true
        return message
      }
    } catch {
      // The line can hold an answer, so the error below does not quote it.
    }
    const text = `${this.#process.spawnfile} wrote invalid output; check that it is cerberus`
    this.abandon(processError('protocol', text))
    return undefined
  }

  #explain(status: number | null, signal: string | null): CerberusError {
    if (this.#failure) return this.#failure
    const log = this.#log.trim()
    // A crash of a Go program has the same status as an invalid flag, but not its prefix.
    if (status === exitUsage && !this.#spoke && log.startsWith('cerberus: ')) {
      const unknown = /^cerberus: unknown flag: --(\S+)/.exec(log)?.[1]
      if (!unknown) return usageError('options', nameOptions(log.slice('cerberus: '.length)))
      const advice = unknown.includes('_') ? `write ${camelCase(unknown)}` : 'check its spelling'
      const option = unknown.split('_').map(camelCase).join('_')
      return usageError('options', `unknown option ${option}; ${advice}`, { option })
    }
    const how = signal ? `was killed by ${signal}` : `exited with status ${status}`
    const advice = this.#spoke
      ? '; the next call starts it again. Open calls were not repeated: they may have been paid'
      : ' before it was ready'
    const values = signal ? { signal } : { status: String(status) }
    return processError('exited', `cerberus ${how}${advice}${log && `\n${log}`}`, values)
  }
}
