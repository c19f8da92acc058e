// A whole poll from the page, against a real node: `make test-web-poll` runs it. Twenty people make
// real proofs and the study must reach its end, so it takes too long for `make test-web`.
// With PICTURES=FOLDER it saves screenshots. The study stays open for at least POLL_SECONDS.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { findChromium, startChromium } from './chromium.js'
import { axe, usable } from './look.js'
import { startNode, startPage } from './programs.js'
import { phone, World } from './world.js'

/** @typedef {import('playwright-core').Page} Page */

const openMs = 1000 * Number(process.env.POLL_SECONDS ?? 80)
/** With the page's user, they are the smallest number of people that a study can have. */
const others = Array.from({ length: 19 }, (_, i) => `person-${i}`)
const aggregators = ['aggregator-1', 'aggregator-2']
const markup = 'Prepare the <b>2027</b> wage talks <img src=x>'

/** @type {World} */
let w

before(async () => {
  const path = findChromium()
  assert(path, 'no Chromium in PATH, and CHROMIUM names none')
  const folder = await mkdtemp(join(tmpdir(), 'cerberus-poll-'))
  w = new World(process.env.CERBERUS_BINARY ?? 'cerberus', folder)
  w.browser = await startChromium(path)
  w.node = await startNode(w.binary, folder, ['--setup-dir='])
  w.page = await startPage(w.binary, folder, w.node.url)
  await w.enter()
})
after(() => w?.stop())

/** run returns the output of a user's command. @param {string} user @param {string[]} args */
async function run(user, ...args) {
  const flags = ['--home', join(w.folder, user), '--node', w.node.url]
  const { stdout } = await promisify(execFile)(w.binary, [...args, ...flags], { cwd: w.folder })
  return stdout.trim()
}

const addressOf = (/** @type {string} */ user) => run(user, 'role', 'whoami')

/** look checks the view and saves its picture. @param {Page} page @param {string} name */
async function look(page, name) {
  await page.evaluate(axe)
  await usable(page, name)
  assert.equal(await page.locator('main :is(img, b)').count(), 0, 'text became markup')
  const folder = process.env.PICTURES
  if (folder) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true })
}

/** lookOnPhone shows a view in Japanese. @param {string} view @param {string} name */
const lookOnPhone = (view, name) =>
  w.visit({ ...phone, colorScheme: 'dark', locale: 'ja-JP' }, async (page) => {
    await w.open(page, view)
    await look(page, `${name}-phone`)
  })

/** makeList lists the page's user, aged 41, among the others. @param {string} key */
async function makeList(key) {
  const rows = ['key,age', `${key},41`]
  const issuer = await addressOf('node-home')
  for (const person of others) rows.push(`${await run(person, 'study', 'key', issuer)},30`)
  await writeFile(join(w.folder, 'union.csv'), rows.join('\n'))
  return JSON.parse(await run('node-home', 'study', 'members', 'union.csv', '--json'))
}

/**
 * open opens a study that is ready for ballots. The node's admin is its owner and its issuer.
 * @param {string} name
 * @param {{issuer: string, members: string}} list
 * @param {number} ends
 */
async function open(name, { issuer, members }, ends) {
  const study = {
    study: 1,
    name,
    purpose: name === 'wages' ? markup : 'Learn whether pay differs between the shifts',
    issuer,
    members,
    where: { age: [18, 65] },
    aggregators: await Promise.all(aggregators.map(addressOf)),
    minimum: 20,
    most: 30,
    ends: new Date(ends - (ends % 1000)).toISOString().replace('.000', ''),
    pay: '5',
    columns: [
      { name: 'fair', question: 'Is your pay fair?', values: ['yes', 'no'] },
      { name: 'shift', question: 'Which shift do you work?', values: ['day', 'night'] },
    ],
    analyses: [{ count: ['fair', 'shift'] }],
  }
  await writeFile(join(w.folder, `${name}.json`), JSON.stringify(study))
  const [ref] = (await run('node-home', 'study', 'open', `${name}.json`)).match(/\S+@\w+/) ?? []
  assert(ref, 'open printed no study')
  await run('node-home', 'study', 'endorse', ref, '--yes', '--again')
  await aggregate(ref)
  return ref
}

/** aggregate makes each aggregator's next visit. @param {string} ref */
async function aggregate(ref) {
  for (const user of aggregators) await run(user, 'study', 'aggregate', ref)
}

/** answer says "no" and leaves the other question open. @param {Page} page @param {string} name */
async function answer(page, name) {
  await w.open(page, 'studies')
  await page.getByRole('link', { name }).click()
  await page.getByRole('radio', { name: 'no', exact: true }).check()
  await page.click('#join')
  await page.waitForSelector('#agree:focus[aria-invalid]')
  await page.check('#agree')
  await page.click('#join')
  assert.match(await outcome(page), /^Your answers were sent/)
}

/** outcome waits for the end of an action. @param {Page} page */
const outcome = (page) => page.locator('main :is(.says, .trouble)').first().innerText()

it('takes a person through a poll', { timeout: openMs + 1_200_000 }, async (t) => {
  await run('node-home', 'network', 'use', 'community')
  const owner = await addressOf('node-home')
  await run('node-home', 'network', 'issue', owner, '1000')
  await w.visit({ expect: /422/ }, async (page) => {
    page.setDefaultTimeout(120_000)
    await w.open(page, 'studies')
    await page.fill('#issuer', owner)
    await page.click('#get-key')
    const list = await makeList(await page.innerText('.member'))

    // Listing Brains or describing the example would use the member's own key.
    await w.open(page, 'home')
    await page.waitForSelector('a[href="#/home?signed"]')
    assert.equal(await page.locator('.kind, #home-example').count(), 0)
    await look(page, 'member-home')

    // The user withdraws from one study.
    const first = await open('canteen', list, Date.now() + 86_400_000)
    await w.open(page, 'studies')
    await look(page, 'offers')
    await w.open(page, `studies?study=${first}`)
    assert.match(await page.innerText('main'), /Is your pay fair\? × Which shift.*5 units/s)
    await look(page, 'study')
    await lookOnPhone(`studies?study=${first}`, 'study')
    const began = Date.now()
    await answer(page, 'canteen')
    const joinMs = Date.now() - began
    await page.getByRole('button', { name: 'Withdraw' }).click()
    await page.getByRole('button', { name: 'Yes' }).click()
    await page.locator('.says').getByText('You withdrew').waitFor()

    // The other runs to its end. Only the user says "no". On a slow or busy machine, it stays open
    // long enough for thirty ballots.
    const ends = Date.now() + Math.max(openMs, 30 * joinMs)
    const ref = await open('wages', list, ends)
    await w.open(page, `studies?study=${ref}`)
    assert.equal(await page.innerText('.lead'), markup)
    await answer(page, 'wages')
    const answers = ['--answer', 'fair=yes', '--answer', 'shift=day']
    for (const person of others) await run(person, 'study', 'join', ref, '--yes', ...answers)
    await sleep(Math.max(0, ends - Date.now()) + 1000)
    await aggregate(ref)
    await aggregate(ref)
    await run('node-home', 'study', 'result', ref, '--csv', 'wages.csv')
    const counts = await readFile(join(w.folder, 'wages.csv'), 'utf8')
    assert.match(counts, /\byes\b.*\bday\b.*,19\b/)
    assert.match(counts, /\bno\b.*no answer.*,1\b/)

    await w.open(page, 'studies')
    const grant = page.locator('.grant', { has: page.getByRole('heading', { name: 'wages' }) })
    assert.match(await grant.innerText(), /were counted.*Earned: 5 units/s)
    assert.match(await page.innerText('#earned'), /collect 0 now\. 5 units are held/)

    // Pay is held for a day. The Go tests of this package and of package party collect it.
    assert.equal(await page.locator('#collect').count(), 0)
    await grant.locator('summary').click()
    await look(page, 'grants')
    await lookOnPhone('studies', 'grants')
    t.diagnostic(`${await grant.locator('.state').innerText()} ${await page.innerText('#earned')}`)
  })
})
