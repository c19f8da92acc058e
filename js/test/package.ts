import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { installed, packages, root, scratch, write } from './project.js'
import { run } from './system.js'

test('the installed program runs through npx', () => {
  assert.match(installed, /^cerberus /m)
  assert.deepEqual(readdirSync('node_modules/@cerberus-host'), ['client', `linux-${process.arch}`])
})

test('the lock file names no registry', () => {
  assert.doesNotMatch(readFileSync(join(root, 'js/package-lock.json'), 'utf8'), /"resolved"/)
})

test('import and require give the same classes', async () => {
  const script = write(
    'both.mjs',
    `import { createRequire } from 'node:module'
    import * as imported from '@cerberus-host/client'
    const required = createRequire(import.meta.url)('@cerberus-host/client')
    console.log(Object.keys(required).filter((name) => imported[name] === required[name]).length)`,
  )
  assert.equal(await run('node', [script]), '13\n')
})

test('without its program the client asks no registry, and names the missing file', async (t) => {
  const requests: unknown[] = []
  const registry = createServer((request, response) => {
    requests.push(request.url)
    response.writeHead(404).end()
  })
  await once(registry.listen(0, '127.0.0.1'), 'listening')
  t.after(() => registry.close())
  const cwd = join(scratch, 'alone')
  mkdirSync(cwd)
  writeFileSync(join(cwd, 'package.json'), '{}')
  const tarball = readdirSync(packages).find((name) => name.startsWith('cerberus-host-client-'))
  const url = `http://127.0.0.1:${(registry.address() as AddressInfo).port}`
  const online = ['--offline=false', '--no-audit', '--noproxy=127.0.0.1', `--registry=${url}`]
  await run('npm', ['install', ...online, join(packages, String(tarball))], { cwd })
  assert.deepEqual(requests, [])

  // This project has neither @types/node nor a tsconfig.json.
  const sources = ['a.mts', 'b.cts']
  for (const name of sources) write(`../alone/${name}`, "export * from '@cerberus-host/client'")
  const tsc = join(root, 'js/node_modules/.bin/tsc')
  await t.test('an empty TypeScript project compiles', async () => {
    await run(tsc, ['--strict', '--module', 'nodenext', '--noEmit', ...sources], { cwd })
  })

  const open = `require('@cerberus-host/client').Client.open()
    .catch((error) => console.log(error.name, error.code, error.message))`
  const advice = `install the file cerberus-host-linux-${process.arch}-VERSION.tgz`
  assert.match(
    await run('node', ['-e', open], { cwd }),
    RegExp(`^ProcessError no_program .*${advice}`),
  )
  await assert.rejects(run('node_modules/.bin/cerberus', [], { cwd }), RegExp(advice))

  const other = join(cwd, `node_modules/@cerberus-host/linux-${process.arch}`)
  mkdirSync(other)
  writeFileSync(join(other, 'package.json'), '{"version":"9.9.9"}')
  assert.match(await run('node', ['-e', open], { cwd }), /^ProcessError program_version .*9\.9\.9/)
})

test('the command passes on the exit status', async () => {
  await assert.rejects(run('node_modules/.bin/cerberus', ['--no-such-flag']), { code: 2 })
})
