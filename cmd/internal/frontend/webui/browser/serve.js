// Serves pages of other origins.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { extname } from 'node:path'

/** @type {Record<string, string>} */
const types = { '.js': 'text/javascript', '.wasm': 'application/wasm' }

/**
 * serve answers with files until the test ends, and with an empty page for other paths. `asked` has
 * the paths that it was asked for.
 * @param {import('node:test').TestContext} t
 * @param {Record<string, string | Buffer>} [files]
 * @param {number} [port]
 */
export async function serve(t, files = {}, port = 0) {
  /** @type {string[]} */
  const asked = []
  const server = createServer((request, answer) => {
    const path = request.url ?? ''
    if (path !== '/favicon.ico') asked.push(path)
    answer.setHeader('Content-Type', types[extname(path)] ?? 'text/html').end(files[path] ?? '')
  }).listen(port, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => {
    server.close()
    server.closeAllConnections()
  })
  const address = /** @type {import('node:net').AddressInfo} */ (server.address())
  return { url: `http://127.0.0.1:${address.port}`, asked }
}
