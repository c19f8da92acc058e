// A study of three sites, from its opening to its report. With PICTURES=FOLDER it saves screenshots.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { it } from 'node:test'
import { promisify } from 'node:util'
import { axe, usable } from './look.js'
import { desktop, elsewhere, phone } from './world.js'

/** @typedef {import('./world.js').World} World */

const sites = ['user', 'north', 'south']

/** run returns the output of a command. @param {World} w @param {string} user @param {string[]} args */
async function run(w, user, ...args) {
  const flags = ['--home', join(w.folder, user), '--node', w.node.url]
  const { stdout } = await promisify(execFile)(w.binary, [...args, ...flags], { cwd: w.folder })
  return stdout.trim()
}

/** openStudy opens the study "heart" as the node's admin. @param {World} w */
async function openStudy(w) {
  const addresses = await Promise.all(sites.map((site) => run(w, site, 'role', 'whoami')))
  const study = {
    study: 2,
    name: 'heart',
    purpose: 'Smoking and heart disease <img src=x>',
    sites: addresses,
    ends: new Date(Date.now() + 86_400_000).toISOString().slice(0, 10),
    columns: [
      { name: 'age', label: 'Age (years)', range: [18, 100] },
      { name: 'smoker', label: 'Smoker', values: ['no', 'yes'] },
      { name: 'ill', label: 'Heart disease', values: ['no', 'yes'] },
    ],
    analyses: [{ count: 'smoker' }, { mean: 'age' }, { logistic: 'ill', on: 'smoker' }],
  }
  const rows = '40,no,no\n50,no,yes\n45,yes,no\n60,yes,yes\n70,yes,yes\n'.repeat(10)
  const names = addresses.map((address, i) => `${address},${sites[i]}\n`).join('')
  await writeFile(join(w.folder, 'heart.json'), JSON.stringify(study))
  await writeFile(join(w.folder, 'heart.csv'), `age,smoker,ill\n${rows}`)
  await writeFile(join(w.folder, 'sites.csv'), `address,name\n${names}`)
  await run(w, 'node-home', 'study', 'open', 'heart.json')
}

/** look checks the view. @param {import('playwright-core').Page} page @param {string} name */
async function look(page, name) {
  const folder = process.env.PICTURES
  if (folder) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true })
  await page.evaluate(axe)
  await usable(page, name)
  assert.equal(await page.locator('main img').count(), 0, 'text became markup')
}

/** @param {() => World} world */
export function studying(world) {
  it('shows a study of sites, and then its report', { skip: Boolean(elsewhere) }, async () => {
    const w = world()
    await openStudy(w)
    await w.visit({}, async (page) => {
      await w.open(page, 'studies')
      assert.match(await page.innerText('main'), /sites to accept:\s+0x\w+ \(you\)/)
      await look(page, 'sites')
    })
    const args = ['study', 'join', 'heart', 'heart.csv', '--names', 'sites.csv', '--yes']
    await Promise.all(sites.map((site) => run(w, site, ...args)))
    for (const [locale, size] of Object.entries({ en: desktop, ja: phone })) {
      await w.visit({ ...size, locale }, async (page) => {
        await w.open(page, '')
        await look(page, `home-${locale}`)
        await page.click('#home-studies li a')
        assert.match(await page.innerText('.report'), /Smoker: yes\s+2\.00/)
        await look(page, `report-${locale}`)
        const download = page.waitForEvent('download')
        await page.click('[data-save]')
        assert.match(await readFile(await (await download).path(), 'utf8'), /150 rows from 3 sites/)
      })
    }
  })
}
