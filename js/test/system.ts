// Processes and sockets, as the tests observe them.

import assert from 'node:assert/strict'
import { type ChildProcessByStdio, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import type { TestContext } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'

/** Runs a program to its end, and returns its output. It throws unless the status is 0. */
export async function run(program: string, args: string[], options = {}): Promise<string> {
  try {
    return (await promisify(execFile)(program, args, { ...options, encoding: 'utf8' })).stdout
  } catch (error) {
    if (error instanceof Error && 'stdout' in error) error.message += error.stdout
    throw error
  }
}

export interface Started {
  child: ChildProcessByStdio<Writable, Readable, null>
  pid: number
  /** Returns the next line of the output. */
  line(): Promise<string>
  /** Resolves with the status and the signal. */
  exit: Promise<unknown[]>
}

/** Starts a program in a process group of its own, as a shell does. */
export function start(t: TestContext, program: string, args: string[], options = {}): Started {
  const child = spawn(program, args, {
    ...options,
    detached: true,
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const { pid } = child
  assert.ok(pid)
  t.after(() => {
    if (alive(pid)) process.kill(-pid, 'SIGKILL')
  })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const line = async () => {
    const next = await lines.next()
    assert.ok(!next.done, `the output of ${program} ended early`)
    return next.value
  }
  return { child, pid, line, exit: once(child, 'exit') }
}

function readProcess(pid: number | string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8')
  } catch {
    return ''
  }
}

/** Reports whether a process runs. A zombie, which only waits for its parent, does not. */
export function alive(pid: number): boolean {
  return /^State:\s+[^\sZX]/m.test(readProcess(pid, 'status'))
}

/** Returns the other processes that have the text in their environment. */
export function processesWith(text: string): number[] {
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid !== process.pid && readProcess(pid, 'environ').includes(text))
}

/** Waits until a condition holds. The limit only keeps a failure from hanging the tests. */
export async function until(condition: () => boolean, name: string): Promise<void> {
  for (let attempt = 0; !condition(); attempt++) {
    assert.ok(attempt < 6000, `timeout: ${name}`)
    await sleep(10)
  }
}

export function gone(pid: number | undefined): Promise<void> {
  assert.ok(pid)
  return until(() => !alive(pid), `process ${pid} is still running`)
}

/** Starts a server that accepts connections and never answers, so a call to it stays open. */
export async function silentNode(
  t: TestContext,
): Promise<{ url: string; called: Promise<unknown> }> {
  const sockets: Socket[] = []
  const server = createServer((socket) => sockets.push(socket.on('error', () => {})))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  const { port } = server.address() as AddressInfo
  return { url: `http://127.0.0.1:${port}`, called: once(server, 'connection') }
}
