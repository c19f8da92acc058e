import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Child } from './child.js'
import { Client } from './client.js'
import { toFlags, toPath } from './encode.js'
import { abortError, usageError } from './errors.js'
import type { CallOptions, ClientOptions, LocalNodeOptions } from './options.js'
import { programPath } from './program.js'

/**
 * A development node on a free port of this machine, for tests. It has the shipped Brains, ends with
 * this process, and does not keep the event loop alive.
 */
export class LocalNode implements AsyncDisposable {
  /** The directory of the admin's keys. Clients with this home accept the node's proofs. */
  readonly home: string
  readonly #program: string
  readonly #temporary: boolean
  readonly #clients = new Set<Promise<Client>>()
  #child: Child | undefined
  #url = ''
  #closing: Promise<void> | undefined

  private constructor(program: string, home: string | undefined) {
    this.#program = program
    this.#temporary = home === undefined
    this.home = home === undefined ? mkdtempSync(join(tmpdir(), 'cerberus-home-')) : toPath(home)
    process.on('exit', this.#removeHome)
  }

  /** Starts a node, and waits until its Brains are ready. */
  static async start(options: LocalNodeOptions = {}): Promise<LocalNode> {
    const { signal, program, home, proofs = true, models, dataDir, brains, ...flags } = options
    if (signal?.aborted) throw abortError(signal)
    const node = new LocalNode(program ?? programPath(), home)
    const args = toFlags({
      attached: true,
      listen: '127.0.0.1:0',
      logLevel: 'error',
      home: node.home,
      setupDir: proofs ? undefined : '',
      dataDir: dataDir && toPath(dataDir),
      brains: brains && toPath(brains),
      model: models,
      ...flags,
    })
    try {
      await node.#launch(['dev', ...args], signal)
    } catch (error) {
      await node.close()
      throw error
    }
    return node
  }

  /** The node's address. */
  get url(): string {
    return this.#url
  }

  /** The id of the node's process. */
  get pid(): number | undefined {
    return this.#child?.pid
  }

  /** Opens a client that is the node's admin. It is closed with the node. */
  async client(options: ClientOptions & CallOptions = {}): Promise<Client> {
    if (this.#closing) throw usageError('closed', 'the local node is closed; start a new one')
    const own = { node: this.url, home: this.home, identity: '', program: this.#program }
    const client = Client.open({ ...own, ...options })
    this.#clients.add(client)
    return client
  }

  /** Closes the node's clients, stops it, and removes its temporary directories. */
  close(): Promise<void> {
    this.#closing ??= (async () => {
      await Promise.allSettled(Array.from(this.#clients, async (client) => (await client).close()))
      await this.#child?.stop()
      this.#removeHome()
    })()
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #launch(args: string[], signal: AbortSignal | undefined): Promise<void> {
    let onAbort = () => {}
    try {
      this.#url = await new Promise<string>((resolve, reject) => {
        const command = { program: this.#program, args, env: withoutSettings(process.env) }
        this.#child = new Child(command, (ready) => resolve((ready as { node: string }).node))
        void this.#child.ended.then(reject)
        onAbort = () => reject(abortError(signal))
        signal?.addEventListener('abort', onAbort)
      })
      this.#child?.hold(false)
    } finally {
      signal?.removeEventListener('abort', onAbort)
    }
  }

  readonly #removeHome = (): void => {
    process.off('exit', this.#removeHome)
    if (this.#temporary) rmSync(this.home, { recursive: true, force: true, maxRetries: 3 })
  }
}

/** Leaves out the variables that configure a node, which may name a real cluster or its data. */
function withoutSettings(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('CERBERUS_')))
}
