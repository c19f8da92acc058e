// Behaviour that the real program shows only by chance or in a later version, played by a script.

import assert from 'node:assert/strict'
import { homedir } from 'node:os'
import { test } from 'node:test'
import { cerberus, failure, write } from './project.js'

const { AbortError, Client, ProcessError, UnreachableError, UsageError } = cerberus

const program = write(
  'scripted.cjs',
  `#!/usr/bin/env node
const left = process.argv.find((arg) => arg.startsWith('--budget='))?.slice(9)
const send = (message) => require('node:fs').writeSync(1, JSON.stringify(message) + '\\n')
const canceled = []
require('node:readline').createInterface(process.stdin).on('line', (line) => {
  const { id, ...call } = JSON.parse(line)
  switch (call.name ?? call.do) {
    case 'hello':
      return send({ id, result: { protocol: process.argv.includes('--key=later') ? 2 : 1 } })
    case 'budget':
      return send({ id, result: { limit: left, spent: '0', left } })
    case 'cancel':
      return canceled.push(call.call)
    case 'echo':
      send({ id, event: 'unknown' })
      return send({ id, result: { call, canceled, long: '😴'.repeat(12000) }, unknown: true })
    case 'matcher':
      if (call.do === 'rows') return send({ id, result: { rows: [{ answer: { label: call.table } }] } })
      return send({
        id,
        result: { task: 'classify', columns: ['x'], schema: { properties: { x: { type: 'array' } } } },
      })
    case 'blocks':
      send({ id, event: 'blocks', total: 9, text: 'run 40%' })
      send({ id, event: 'progress', done: 9, total: 9 })
      return send({ id, result: { rows: [], ignored: process.argv.slice(3) } })
    case 'dies':
      send({ id, event: 'budget', budget: { left: '0.7' } })
      return process.kill(process.pid, 'SIGKILL')
    case 'talks':
      return send({ id, event: 'text', text: 'first' })
    case 'fails':
      send({ id, event: 'text', text: 'first' })
      return send({
        id,
        error: { kind: 'unreachable', code: 'unreachable', values: {}, text: 'no node' },
        partial: { rows: [{ index: 0 }] },
      })
    case 'garbles':
      return console.log('not JSON')
  }
})
`,
)

test('unknown fields and events are tolerated, and typed arrays are sent as arrays', async () => {
  await using client = await Client.open({ program })
  assert.deepEqual(await client.ask('echo', { pixels: Float32Array.of(0, 0.5) }), {
    call: { do: 'ask', name: 'echo', request: { pixels: [0, 0.5] } },
    canceled: [],
    long: '😴'.repeat(12000),
  })
})

test('rows have arrays for a Brain that takes one, and a bad element is named', async () => {
  await using client = await Client.open({ program })
  const table = [Float32Array.of(0, 0.5), { x: [1n, Number.NaN, [2], undefined], on: true }]
  assert.deepEqual(await client.model('matcher').predict(table), [
    '{"x":[0,0.5]}\n{"x":["1","NaN",[],null],"on":true}',
  ])

  const error = await failure(client.ask('echo', { x: [0, Number.NaN] }), UsageError, 'request')
  assert.match(error.message, /^x\[1\] /)
})

test('a payment counts although the child dies before its reply', async () => {
  await using client = await Client.open({ program, budget: '1' })
  await failure(client.ask('dies', ''), ProcessError, 'exited')
  assert.deepEqual(await client.budget(), { limit: '1', spent: '0.3', left: '0.7' })
})

test('leaving a chat cancels it, even if the program does not reply', async () => {
  await using client = await Client.open({ program })
  const stream = client.chat('talks', 'hello')
  for await (const text of stream) {
    assert.equal(text, 'first')
    break
  }
  await failure(stream, AbortError, 'canceled')
  assert.deepEqual(Reflect.get(await client.ask('echo', ''), 'canceled'), [2])
})

test('a call that fails midway keeps its text and its rows', async () => {
  await using client = await Client.open({ program })
  const pieces: string[] = []
  const read = async () => {
    for await (const text of client.chat('fails', 'hello')) pieces.push(text)
  }
  await failure(read(), UnreachableError, 'unreachable')
  assert.deepEqual(pieces, ['first'])
  const error = await failure(client.rows('fails', [{}]), UnreachableError, 'unreachable')
  assert.deepEqual(error.partial, { rows: [{ index: 0 }] })
})

test('another protocol is refused', async () => {
  await failure(Client.open({ program, key: 'later' }), ProcessError, 'program_version')
  await using client = await Client.open({ program })
  await failure(client.ask('garbles', ''), ProcessError, 'protocol')
})

test('a leading ~ in a path is the home directory', async () => {
  await using client = await Client.open({ program })
  const echoed = await client.register('~/a.wasm', { ...{ name: 'echo' }, brain: 1 })
  assert.equal(Reflect.get(echoed, 'call').file, `${homedir()}/a.wasm`)
})

test('the option garbled reaches the program', async () => {
  await using client = await Client.open({ program, garbled: 'always' })
  const sheet = await client.rows('blocks', [{}])
  assert.deepEqual(sheet.ignored, ['--garbled=always'])
})

test('the option limitKeyUse reaches the program', async () => {
  await using client = await Client.open({ program, limitKeyUse: true })
  const sheet = await client.rows('blocks', [{}])
  assert.deepEqual(sheet.ignored, ['--limit-key-use=true'])
})

test('the option signer reaches the program, and cannot be empty', async () => {
  await using client = await Client.open({ program, signer: ['0xa', '0xb'] })
  const sheet = await client.rows('blocks', [{}])
  assert.deepEqual(sheet.ignored, ['--signer=0xa', '--signer=0xb'])
  await assert.rejects(Client.open({ program, signer: [] }), /signer must be an address/)
})

test('long blocks report their status, and can be turned off', async () => {
  await using client = await Client.open({ program, longBlocks: false })
  const calls: string[] = []
  const sheet = await client.rows('blocks', [{}], { onProgress: (...a) => calls.push(a.join()) })
  assert.deepEqual(calls, ['0,9,run 40%', '9,9'])
  assert.deepEqual(sheet.ignored, ['--no-long-blocks=true'])
  await failure(Client.open({ program, longBlocks: 'false' as never }), UsageError, 'options')
})
