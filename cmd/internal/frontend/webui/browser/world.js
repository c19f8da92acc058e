// What all tests share: a node, a page, and a browser that was let in once.
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findChromium, startChromium } from './chromium.js'
import { modelFlags } from './models.js'
import { freePort, links, startNode, startPage, until } from './programs.js'

/**
 * @typedef {import('playwright-core').Page} Page
 * @typedef {import('playwright-core').BrowserContextOptions} Options
 * @typedef {import('./programs.js').Program} Program
 */

/** Sizes of the window that every page is looked at in. */
export const desktop = { viewport: { width: 1200, height: 900 } }
export const phone = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true }

/** A node that runs already, to save the start of one: then some tests are left out. */
export const elsewhere = process.env.CERBERUS_NODE

/** World is one node, one page and one browser. Tests have contexts of their own in it. */
export class World {
  /** @type {Program} */ node
  /** The other nodes, if it is one of a cluster. @type {Program[]} */ peers = []
  /** @type {Program} */ page
  /** @type {import('playwright-core').Browser} */ browser
  /** The port of the web pages that the node allows. */ allowed = 0
  /** What a browser that was let in keeps. @type {Options['storageState']} */ entered
  /** All addresses that any tab asked for. @type {Set<string>} */ addresses = new Set()
  /** The last link that a test took. */ taken = ''

  /** @param {string} binary @param {string} folder */
  constructor(binary, folder) {
    this.binary = binary
    this.folder = folder
  }

  /**
   * start starts all of it, or nothing.
   * @param {(world: World) => Promise<void>} programs starts the nodes and the page
   */
  static async start(programs = development) {
    const path = findChromium()
    assert(path, 'no Chromium in PATH, and CHROMIUM names none')
    const binary = process.env.CERBERUS_BINARY ?? 'cerberus'
    const world = new World(binary, await mkdtemp(join(tmpdir(), 'cerberus-web-')))
    try {
      world.browser = await startChromium(path)
      await programs(world)
      await world.enter()
      return world
    } catch (e) {
      await world.stop()
      throw e
    }
  }

  /** enter lets a browser in, for all tests. */
  async enter() {
    await this.visit({ fresh: true }, async (page) => {
      await page.goto((await this.invitation())[1])
      await settled(page)
      this.entered = await page.context().storageState()
    })
  }

  async stop() {
    await this.browser?.close()
    await this.page?.stop()
    await Promise.all([this.node, ...this.peers].map((node) => node?.stop()))
    await rm(this.folder, { recursive: true, force: true })
  }

  /**
   * visit opens a tab in a context of its own for `use`. Afterwards nothing may have gone to another
   * origin, and the console may have no error but those that `expect` describes.
   * @param {Options & {fresh?: boolean, expect?: RegExp, leaves?: boolean, at?: Program}} options
   *   `fresh`: this browser was not let in; `leaves`: requests to other origins are a part of the
   *   test; `at`: another page than the shared one
   * @param {(page: Page) => Promise<void>} use
   */
  async visit({ fresh, expect, leaves, at = this.page, ...options }, use) {
    const context = await this.browser.newContext({
      ...desktop,
      locale: 'en-US',
      storageState: fresh ? undefined : this.entered,
      ...options,
    })
    const page = await context.newPage()
    /** @type {string[]} */
    const errors = []
    /** @type {string[]} */
    const foreign = []
    page.on('pageerror', (e) => errors.push(String(e)))
    page.on('console', (m) => {
      if (['error', 'warning'].includes(m.type())) errors.push(`${m.text()} ${m.location().url}`)
    })
    page.on('request', (r) => {
      this.addresses.add(r.url())
      if (!own(at, r.url())) foreign.push(r.url())
    })
    page.on('framenavigated', (f) => this.addresses.add(f.url()))
    try {
      await use(page)
      assert.deepEqual(
        errors.filter((e) => !expect?.test(e)),
        [],
        'errors in the console',
      )
      if (!leaves) assert.deepEqual(foreign, [], 'requests to other origins')
    } finally {
      await context.close()
    }
  }

  /** invitation returns links that nobody used: that with a name of its own, and the plain one. */
  async invitation() {
    await until('a new link', () => links(this.page).at(-1) !== this.taken)
    const [named, plain] = links(this.page)
    this.taken = plain
    return [named, plain]
  }

  /** open shows a view, such as "ask". @param {Page} page @param {string} view */
  async open(page, view) {
    const address = `${this.page.url}/#/${view}`
    await (page.url() === address ? page.reload() : page.goto(address))
    await settled(page)
  }
}

/** development starts a development node, and a page that accepts its setup. @param {World} world */
async function development(world) {
  world.allowed = await freePort()
  const flags = ['--allowed-origins', `http://127.0.0.1:${world.allowed}`]
  flags.push(...(await modelFlags(world.folder)))
  if (!elsewhere) world.node = await startNode(world.binary, world.folder, flags)
  world.page = await startPage(world.binary, world.folder, elsewhere ?? world.node.url)
}

/** settled waits until the page has shown a view. @param {Page} page */
export async function settled(page) {
  await page.waitForSelector('main:not([aria-busy]) :is(h1, h2)', { timeout: 30_000 })
}

/**
 * own reports whether an address is one of a page.
 * @param {Program} at
 * @param {string} address
 */
function own(at, address) {
  const { protocol, hostname, port } = new URL(address)
  if (protocol === 'blob:' || protocol === 'data:') return true
  const here = /^(127\.0\.0\.1|cerberus-\w+\.localhost)$/
  return port === new URL(at.url).port && here.test(hostname)
}
