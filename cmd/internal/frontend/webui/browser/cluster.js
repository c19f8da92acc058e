// Written Brains that are sold on three nodes, under an operator's setup: `loan` with proofs, and a
// sealed matcher. `make test-web-written` runs them. Each test continues where the last one ended.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { cp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { promisify } from 'node:util'
import { answered, answerMs } from './ask.js'
import { axe, usable } from './look.js'
import { freePort, startFounder, startWeb, until } from './programs.js'
import { World } from './world.js'

/**
 * @typedef {import('playwright-core').Page} Page
 * @typedef {import('./programs.js').Program} Program
 */

const root = join(import.meta.dirname, '../../../../..')
const matcher = join(root, 'sdk-wasm/go/calc/examples/matcher')

/** @type {World} */
let w

/** The digest of the cluster's setup. */
let setup = ''

before(async () => {
  w = await World.start(found)

  const buyer = (await run('buyer', 'role', 'whoami')).trim()
  await run('admin', 'network', 'use', 'shared')
  await run('admin', 'role', 'grant', buyer, 'client')
  await run('admin', 'network', 'issue', buyer, '20')

  await run('admin', 'brain', 'register', join(root, 'examples/loan'), '--activate')
  await run('admin', 'brain', 'price', 'loan', '0.25')

  await buildSealedMatcher()
  const members = [w.node, ...w.peers].map((node) => `--member=${address(node)}`)
  const terms = ['--price=0.5', `--allow=${buyer}=10`]
  await run('admin', 'seal', 'publish', 'matcher.wasm', ...members, ...terms)
})
after(() => w?.stop())

it('sends nothing until the price is agreed and the setup is trusted', async () => {
  await w.visit({ expect: /422/ }, async (page) => {
    await fillLoan(page)
    await page.click('#ask')
    await page.getByText('Agree to the price first. Nothing was sent.').waitFor()

    await pay(page, '0.25')
    assert.match(await page.innerText('.trouble'), /setup that you do not trust.*Nothing was sent/)

    await page.getByRole('link', { name: 'Trusted setups' }).click()
    await page.getByText(`do not trust yet: ${setup}`).waitFor()
    await page.fill('#digest', setup)
    await page.getByRole('button', { name: 'Trust it' }).click()
    await page.getByRole('row', { name: setup }).waitFor()

    await balanceBecomes(page, '20')
  })
})

it('charges the agreed price for a proven answer, and says who could forge it', async () => {
  await w.visit({}, async (page) => {
    await fillLoan(page)
    await pay(page, '0.25')
    assert.equal(await answered(page), 'affordable')
    await assertNumber(page, 1300 / 4200, 0.02)
    assert.equal(
      await page.innerText('.proof h3'),
      'Computed as promised, if you trust the operator',
    )
    assert.match(await page.innerText('.question'), /The question cost 0\.25 units/)
    assert.doesNotMatch(await page.innerText('main'), /development/)

    await page.getByText('Details and times').click()
    assert((await page.innerText('.question')).includes(setup), 'the setup is not named')
    await page.click('.question a[href^="#/tasks"]')
    await page.click('#verify')
    await page.waitForSelector('main section.sheet:not([data-follow])', { timeout: answerMs })
    assert.match(await page.innerText('main section.sheet'), /operator/)

    await w.open(page, 'keys')
    assert.match(await page.getByRole('row', { name: setup }).innerText(), /operator alone/)
    await balanceBecomes(page, '19.75')
  })
})

it('charges for a sealed answer, and calls its signatures no proof', async () => {
  const x = Array.from({ length: 32 }, (_, i) => (i - 16) / 20)
  const { name, distance } = await nearest(x)

  await w.visit({}, async (page) => {
    await w.open(page, 'ask?brain=matcher')
    assert.equal(await page.innerText('.quota'), 'Questions left in your quota: 10.')
    await page.fill('#f0', x.join(', '))
    await pay(page, '0.5')

    assert.equal(await page.textContent('.question .answer'), name)
    await assertNumber(page, distance, 0.02)
    assert.equal(await page.innerText('.proof h3'), 'The word of two members, not a proof')
    assert.match(await page.innerText('.question'), /The question cost 0\.5 units/)
    assert.doesNotMatch((await page.textContent('.question')) ?? '', /Prove|Setup of the proof/)
    await page.evaluate(axe)
    await usable(page, 'a sealed answer')

    await w.open(page, 'brains?brain=matcher')
    const terms = await page.innerText('main dl')
    assert.match(terms, /left in your quota: 9\./)
    for (const node of [w.node, ...w.peers]) assert(terms.includes(address(node)), terms)

    await w.open(page, 'tasks')
    assert.deepEqual(await page.locator('tbody th').allInnerTexts(), ['loan'])
    assert.match(await page.innerText('.lead'), /sealed Brains.*your receipts/)
    await balanceBecomes(page, '19.25')
  })
})

it('shows the Brains and their prices on the status page', async () => {
  await w.visit({ at: w.node }, async (page) => {
    await page.goto(`${w.node.url}/brains?hold`)
    assert.deepEqual(await column(page, 'Name'), ['loan', 'matcher'])
    assert.deepEqual(await column(page, 'Price'), ['0.25', '0.5'])
    assert.deepEqual(await column(page, 'Tasks'), ['1', '0'])
    assert.deepEqual(await column(page, 'State'), ['active', 'sealed'])
    assert.match(await page.innerText('main'), /sealed Brains are not tasks/)
  })
})

it('shows three members on the status page, and calls no stopped one alive', async () => {
  const [second, third] = w.peers
  await w.visit({ at: w.node }, async (page) => {
    /** @param {string} alive what the page says about the number of nodes */
    const statesAt = async (alive) => {
      await until(`nodes alive: ${alive}`, async () => {
        await page.goto(`${w.node.url}/?hold`)
        return (await page.innerText('dt:text("Nodes alive") + dd')) === alive
      })

      const rows = [w.node, second, third].map((node) => `tr:has-text("${address(node)}")`)
      return Promise.all(rows.map((row) => page.innerText(`${row} [data-label=State]`)))
    }

    assert.deepEqual((await statesAt('3 of 3')).toSorted(), ['alive', 'alive', 'leader'])

    await third.stop()
    const states = await statesAt('2 of 3')
    assert.deepEqual(states.slice(0, 2).toSorted(), ['alive', 'leader'])
    assert.match(states[2], /^silent/)

    await second.stop()
    assert.match(String(await statesAt('unknown')), /^alive,unknown,silent/)
  })
})

/** found starts three nodes, and the page of a buyer who trusts no setup. @param {World} world */
async function found(world) {
  const args = ['cluster', 'init', join(world.folder, 'cluster'), '--json']
  args.push('--home', join(world.folder, 'admin'))
  const made = JSON.parse((await promisify(execFile)(world.binary, args)).stdout)
  setup = made.setup

  const ports = await Promise.all([freePort(), freePort(), freePort()])
  const endpoints = ports.map((port) => `127.0.0.1:${port}`)
  const flags = ['--expect=3', `--join=${endpoints}`, `--token-file=${made.token_file}`]
  flags.push(`--setup-dir=${made.setup_dir}`, `--admins=${made.admin}`, `--seals-of=${made.admin}`)

  // No founder is ready without the others. If one fails, the world still has to stop the rest.
  const starts = endpoints.map(async (endpoint, i) => {
    const folder = join(world.folder, `node${i}`)
    world.peers.push(await startFounder(world.binary, folder, [...flags, `--listen=${endpoint}`]))
  })
  await Promise.allSettled(starts)
  await Promise.all(starts)

  world.node = world.peers.splice(0, 1)[0]
  world.page = await startWeb(world.binary, world.folder, 'buyer', ['--node', world.node.url])
}

/** run returns the output of a user's command. @param {string} user @param {string[]} args */
async function run(user, ...args) {
  const flags = ['--home', join(w.folder, user), '--node', w.node.url]
  return (await promisify(execFile)(w.binary, [...args, ...flags], { cwd: w.folder })).stdout
}

/** @param {Program} node */
function address(node) {
  return node.output().match(/node (0x\w+) listens/)?.[1] ?? assert.fail(node.output())
}

/** buildSealedMatcher makes the two changes of docs/offer/write-a-brain.md, and builds the result. */
async function buildSealedMatcher() {
  await run('admin', 'brain', 'new', 'matcher', '--calc')
  await cp(matcher, join(w.folder, 'matcher'), { recursive: true })

  const source = (await readFile(join(matcher, 'main.go'), 'utf8'))
    .replace('Table("prototypes.csv")', 'SecretTable("prototypes.csv", -1, 1)')
    .replace('Decrypt(0.002)', 'Decrypt(0.03)')
  await writeFile(join(w.folder, 'matcher/main.go'), source)
  await run('admin', 'brain', 'build', 'matcher')
}

/** nearest computes the matcher's formula without encryption. @param {number[]} x */
async function nearest(x) {
  const lines = (await readFile(join(matcher, 'prototypes.csv'), 'utf8')).trim().split('\n')
  const prototypes = lines.slice(1).map((line) => {
    const [name, ...cells] = line.split(',')
    return { name, distance: Math.hypot(...cells.map((cell, i) => Number(cell) - x[i])) }
  })
  return prototypes.toSorted((a, b) => a.distance - b.distance)[0]
}

/** @param {Page} page */
async function fillLoan(page) {
  await w.open(page, 'ask?brain=loan')
  await page.fill('#f0', '4200')
  await page.fill('#f1', '1300')
}

/** pay agrees to a price, asks, and waits for the outcome. @param {Page} page @param {string} price */
async function pay(page, price) {
  await page.getByLabel(`A question costs ${price} units. I agree to pay that.`).check()

  const earlier = await page.$('.question')
  await page.click('#ask')
  await earlier?.waitForElementState('hidden')
  await page.waitForSelector('.question:not([data-follow])', { timeout: answerMs })
}

/**
 * assertNumber checks that the answer's number is within its stated error of the exact one.
 * @param {Page} page
 * @param {number} exact
 * @param {number} errorMax keeps a useless error from passing
 */
async function assertNumber(page, exact, errorMax) {
  const shown = await page.innerText('.numbers b')
  const [value, error] = shown.split(' ± ').map(Number)
  assert(Math.abs(value - exact) <= error && error <= errorMax, `${shown} is shown for ${exact}`)
}

/** balanceBecomes waits, because nodes book an answer later. @param {Page} page @param {string} units */
function balanceBecomes(page, units) {
  return until(`a balance of ${units}`, async () => {
    await w.open(page, 'network')
    return (await page.innerText('main .answer')) === `${units} units`
  })
}

/** column returns the cells of a column of the status page. @param {Page} page @param {string} name */
function column(page, name) {
  return page.locator(`td[data-label="${name}"]`).allInnerTexts()
}
