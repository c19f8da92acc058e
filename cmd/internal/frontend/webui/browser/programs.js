// Starts the programs under test, and stops them. Everything is on loopback and in one new folder.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { cp, mkdir } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'

/**
 * A program that runs. `output` is all that it wrote.
 * @typedef {{url: string, home: string, output: () => string, started: number, pid: number, stop: () => Promise<void>}} Program
 */

/**
 * How long a program may take to start. A node first compiles its Brains, for minutes on a busy
 * machine. The limit only ends a hang: a program that fails is noticed at once.
 */
const startMs = 600_000

/** How long anything else may take on a busy machine. */
const waitMs = 120_000

const listens = /listens on (http\S+)\n/

/**
 * until waits for something that tells nobody when it happens.
 * @param {string} what
 * @param {() => unknown} condition
 */
export async function until(what, condition) {
  const late = performance.now() + waitMs
  while (!(await condition())) {
    if (performance.now() > late) throw new Error(`waited in vain: ${what}`)
    await new Promise((done) => setTimeout(done, 50))
  }
}

/** freePort returns a port of this machine that nobody uses. */
export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
  server.close()
  return port
}

/**
 * start runs the program and waits until it has written what `ready` finds; the first group of
 * that is its address.
 * @param {string} binary
 * @param {string[]} args
 * @param {string} home
 * @param {RegExp} ready
 * @returns {Promise<Program>}
 */
async function start(binary, args, home, ready) {
  const begun = performance.now()
  const child = spawn(binary, [...args, '--home', home], { stdio: ['ignore', 'pipe', 'pipe'] })
  const ended = new Promise((done) => child.once('close', done))
  let output = ''
  const url = await new Promise((found, failed) => {
    const fail = (/** @type {string} */ why) => {
      child.kill()
      failed(new Error(`cerberus ${args[0]} ${why}; it wrote:\n${output}`))
    }
    const late = setTimeout(fail, startMs, 'did not start in time')
    child.once('error', (e) => fail(`cannot run: ${e.message}`))
    child.once('close', (code) => fail(`ended with ${code}`))
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text) => {
        output += text
        const match = output.match(ready)
        if (!match) return
        clearTimeout(late)
        found(match[1])
      })
    }
  })
  const stop = async () => {
    child.kill()
    await ended
  }
  const started = performance.now() - begun
  return { url, home, output: () => output, started, pid: child.pid ?? 0, stop }
}

/**
 * startNode starts a node with the Brains that ship, and goes on with what it left in the folder.
 * @param {string} binary
 * @param {string} folder
 * @param {string[]} [more] further flags
 * @param {string} [listen] where it listens
 */
export async function startNode(binary, folder, more = [], listen = undefined) {
  const at = listen ?? `127.0.0.1:${await freePort()}`
  const args = ['dev', '--listen', at, '--data-dir', join(folder, 'node'), ...more]
  return start(binary, args, join(folder, 'node-home'), /--node (\S+) (?:ask|chat)/)
}

/**
 * startFounder starts a node that forms a cluster with others.
 * @param {string} binary
 * @param {string} folder for its data
 * @param {string[]} flags
 */
export function startFounder(binary, folder, flags) {
  return start(binary, ['node', '--data-dir', folder, ...flags], `${folder}-home`, listens)
}

/**
 * startVendor starts a node that sells the seals of a user, who has a folder of that name.
 * @param {string} binary
 * @param {string} folder
 * @param {string} name
 */
export function startVendor(binary, folder, name) {
  const args = [
    'node',
    '--vendor',
    '--listen=127.0.0.1:0',
    '--data-dir',
    join(folder, `${name}-node`),
  ]
  return start(binary, args, join(folder, name), listens)
}

/**
 * startPage starts the page of a new user.
 * @param {string} binary
 * @param {string} folder
 * @param {string} node
 * @param {string} [name] the user's, who has a folder of that name
 */
export async function startPage(binary, folder, node, name = 'user') {
  return startWeb(binary, folder, name, ['--node', node, '--allow-development-setup'])
}

/**
 * startOwnPage starts the page of the user who runs the node. It downloads no encoder.
 * @param {string} binary
 * @param {string} folder
 * @param {string} node
 */
export function startOwnPage(binary, folder, node) {
  return startWeb(binary, folder, 'node-home', ['--node', node, '--encoder', 'builtin'])
}

/** @param {string} binary @param {string} folder @param {string} name @param {string[]} flags */
export async function startWeb(binary, folder, name, flags) {
  const home = join(folder, name)
  // To compile all Brains once more would take a tenth of the tests' processor time.
  const compiled = join(folder, 'node', 'compiled')
  if (existsSync(compiled)) {
    await mkdir(join(home, 'cache'), { recursive: true, mode: 0o700 })
    await cp(compiled, join(home, 'cache', 'compiled'), { recursive: true })
  }
  const args = ['web', '--no-browser', ...flags]
  return start(binary, args, home, /or (http:\/\/127\.0\.0\.1:\d+)\//)
}

/**
 * links returns the newest links that let a browser in, once: the one with a name of its own first.
 * @param {Program} page
 */
export function links(page) {
  return [...page.output().matchAll(/http:\/\/\S+#code=\w+/g)].slice(-2).map(String)
}
