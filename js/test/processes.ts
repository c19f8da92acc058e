// The life of the child process. A silent server stands for a node that is still working.

import assert from 'node:assert/strict'
import { getEventListeners, once } from 'node:events'
import { existsSync, readdirSync } from 'node:fs'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import { cerberus, failure, scratch, write } from './project.js'
import { alive, gone, processesWith, run, silentNode, start, until } from './system.js'

const { AbortError, Client, LocalNode, ProcessError, UsageError } = cerberus

/** Writes a script that opens `client` for the node in its argument, and prints the child's id. */
function script(name: string, body: string): string {
  return write(
    `${name}.mjs`,
    `import { Client } from '@cerberus-host/client'
    const client = await Client.open({ node: process.argv[2] })
    console.log(client.pid)
    ${body}`,
  )
}

test('invalid options and programs are refused by open', async () => {
  const node = 'http://127.0.0.1:1'
  const amount = await failure(Client.open({ node, budget: 'lots' }), UsageError, 'options')
  assert.match(amount.message, /budget/)
  const name = await failure(Client.open({ node, ...{ max_price: '1' } }), UsageError, 'options')
  assert.equal(name.message, 'unknown option max_price; write maxPrice')
  const key = await failure(Client.open({ node, identity: 'absent.key' }), UsageError, 'options')
  assert.match(key.message, /identity.*[/\\]absent\.key/)
  await failure(Client.open({ program: './absent' }), ProcessError, 'no_program')
  await failure(LocalNode.start({ program: './absent' }), ProcessError, 'no_program')
})

test('outsource is refused for unchecked answers', async () => {
  const options = { node: 'http://127.0.0.1:1', wait: '0s', attest: 'none' } as const
  await using client = await Client.open({ ...options, outsource: true })
  const error = await failure(client.ask('any', 'text'), UsageError, 'usage')
  assert.match(error.message, /the option outsource cannot be combined/)
  await using other = await Client.open({ ...options, outsource: false })
  await failure(other.ask('any', 'text'), cerberus.UnreachableError, 'unreachable')
})

test('an idle client does not keep the event loop alive', async (t) => {
  const { url } = await silentNode(t)
  await gone(Number(await run('node', [script('idle', 'await client.budget()'), url])))
})

test('a killed parent leaves no child', async (t) => {
  const node = await silentNode(t)
  const parent = start(t, 'node', [script('killed', 'await client.find()'), node.url])
  const pid = Number(await parent.line())
  await node.called
  assert.ok(alive(pid))
  parent.child.kill('SIGKILL')
  await gone(pid)
})

test('Ctrl-C ends the parent and then its child', async (t) => {
  const node = await silentNode(t)
  const parent = start(t, 'node', [script('interrupted', 'await client.find()'), node.url])
  const pid = Number(await parent.line())
  await node.called
  process.kill(-parent.pid, 'SIGINT')
  assert.deepEqual(await parent.exit, [null, 'SIGINT'])
  await gone(pid)
})

test('a parent that handles Ctrl-C keeps its client', async (t) => {
  const node = await silentNode(t)
  const body = `const controller = new AbortController()
    process.on('SIGINT', () => controller.abort())
    await client.find('', { signal: controller.signal }).catch((error) => console.log(error.name))
    await client.budget()
    console.log(client.pid)`
  const parent = start(t, 'node', [script('handled', body), node.url])
  const pid = await parent.line()
  await node.called
  process.kill(-parent.pid, 'SIGINT')
  assert.deepEqual([await parent.line(), await parent.line()], ['AbortError', pid])
  assert.deepEqual(await parent.exit, [0, null])
})

test('a terminated worker leaves no child', async (t) => {
  const node = await silentNode(t)
  const worker = new Worker(script('worker', 'await client.find()'), {
    argv: [node.url],
    stdout: true,
  })
  const [[pid]] = await Promise.all([once(worker.stdout, 'data'), node.called])
  await worker.terminate()
  await gone(Number(String(pid)))
})

test('one signal aborts calls that run and calls that wait', async (t) => {
  const node = await silentNode(t)
  await using client = await Client.open({ node: node.url })
  const controller = new AbortController()
  const { signal } = controller
  const calls = Array.from({ length: 100 }, () =>
    failure(client.ask('sentiment', 'fine', { signal }), AbortError, 'canceled'),
  )
  await node.called
  assert.equal(getEventListeners(signal, 'abort').length, 1)
  controller.abort('enough')
  for (const error of await Promise.all(calls)) assert.equal(error.cause, 'enough')
  assert.equal(getEventListeners(signal, 'abort').length, 0)
  await failure(client.find('', { signal }), AbortError, 'canceled')
  assert.equal((await client.budget()).spent, '0')
})

test('more calls at once than the program takes', async (t) => {
  const { url } = await silentNode(t)
  await using client = await Client.open({ node: url, budget: '1' })
  const budgets = await Promise.all(Array.from({ length: 2000 }, () => client.budget()))
  assert.ok(budgets.every(({ left }) => left === '1'))
})

test('close cancels open calls and waits for the child', async (t) => {
  const node = await silentNode(t)
  const client = await Client.open({ node: node.url })
  const pid = Number(client.pid)
  const call = failure(client.find(), AbortError, 'canceled')
  await node.called
  await Promise.all([client.close(), client.close()])
  assert.ok(!alive(pid))
  await call
  await failure(client.find(), UsageError, 'closed')
})

test('a killed child fails its calls, and the next call starts another', async (t) => {
  const node = await silentNode(t)
  await using client = await Client.open({ node: node.url })
  const pid = Number(client.pid)
  const call = failure(client.find(), ProcessError, 'exited')
  await node.called
  process.kill(pid, 'SIGKILL')
  assert.deepEqual((await call).values, { signal: 'SIGKILL' })
  await client.budget()
  assert.notEqual(client.pid, pid)
})

test('a request that JSON would change or cannot hold is refused', async (t) => {
  const { url } = await silentNode(t)
  await using client = await Client.open({ node: url })
  const error = await failure(client.ask('medical', { age: Number.NaN }), UsageError, 'request')
  assert.equal(error.values.field, 'age')
  await failure(client.ask('medical', undefined as never), UsageError, 'request')
  await failure(client.rows('medical', [new Date()]), UsageError, 'request')
  await failure(client.ask('sentiment', 'x'.repeat(256 << 20)), UsageError, 'request')
  await failure(client.find('', { ...{ limmit: 1 }, limit: 1 }), UsageError, 'protocol')
})

test('a local node ends with a killed parent, even while it starts', async (t) => {
  const mark = `${scratch}/orphan`
  const body = `require('@cerberus-host/client').LocalNode.start({ proofs: false })
    console.log('starting')`
  const parent = start(t, 'node', ['-e', body], { env: { ...process.env, MARK: mark } })
  await parent.line()
  await until(() => processesWith(mark).length >= 2, 'the node has not started')
  parent.child.kill('SIGKILL')
  await until(() => processesWith(mark).length === 0, 'the node is still running')
})

test('an aborted start of a local node leaves no home, and ignores node settings', async () => {
  const homes = () => readdirSync(scratch).filter((name) => name.startsWith('cerberus-home-'))
  const before = homes()
  const controller = new AbortController()
  const program = write('settings', '#!/bin/sh\ntouch "started$CERBERUS_JOIN"\nexec cat\n')
  process.env.CERBERUS_JOIN = '-in-a-cluster'
  const starting = LocalNode.start({ program, signal: controller.signal })
  delete process.env.CERBERUS_JOIN
  assert.equal(homes().length, before.length + 1)
  controller.abort()
  await failure(starting, AbortError, 'canceled')
  assert.deepEqual(homes(), before)
  assert.ok(existsSync('started'))
})
