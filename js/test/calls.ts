// Calls to the real node. The Brain "petal" is registered by the guide, which runs first.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { before, describe, test } from 'node:test'
import { Worker } from 'node:worker_threads'
import type { Client } from '../src/index.js'
import {
  cerberus,
  chatModel,
  command,
  failure,
  home,
  localNode,
  opaqueValues,
  root,
  slowOnly,
  write,
} from './project.js'
import { gone, until } from './system.js'

const { BudgetError, CerberusError, RefusedError, RowError, UsageError } = cerberus

/** Returns the warnings of the package that a call emits. */
async function warningsOf(call: () => Promise<unknown>): Promise<string[]> {
  const texts: string[] = []
  const listen = ({ name, message }: Error) => name === 'CerberusWarning' && texts.push(message)
  process.on('warning', listen)
  await call()
  await new Promise(setImmediate)
  process.off('warning', listen)
  return texts
}

/** Returns the part of a value that has the keys of the pattern. */
function select(value: unknown, pattern: unknown): unknown {
  if (typeof value !== 'object' || typeof pattern !== 'object' || !value || !pattern) return value
  if (Array.isArray(value)) return value.map((item, i) => select(item, Reflect.get(pattern, i)))
  return Object.fromEntries(
    Object.entries(pattern).map(([key, part]) => [key, select(Reflect.get(value, key), part)]),
  )
}

/** Makes the call of a shared test line through the package's methods. */
function replay(client: Client, line: string): Promise<unknown> {
  const {
    do: method,
    name,
    words,
    text,
    request,
    table,
    messages,
    ...options
  } = JSON.parse(line).call
  switch (method) {
    case 'budget':
      return client.budget()
    case 'find':
      return client.find(words, options)
    case 'describe':
      return client.describe(name, options)
    case 'ask':
      return client.ask(name, text ?? request, options)
    case 'rows':
      return client.rows(name, table, options)
    case 'search':
      return client.search(name, text, options)
    case 'chat':
      return client.chat(name, messages, options)
    default:
      return assert.fail(`the package has no method for ${method}`)
  }
}

describe('one client', { concurrency: true }, () => {
  let client: Client
  before(async () => {
    client = await (await localNode).client({ attest: 'none' })
  })

  const lines = readFileSync(join(root, 'cmd/internal/frontend/pipe/testdata/lines.jsonl'), 'utf8')
  for (const line of lines.trim().split('\n')) {
    const { about, raw, call, result, error } = JSON.parse(line)
    if (raw || call.do === 'hello') continue
    test(`shared line: ${about}`, async () => {
      if (!error) return assert.deepEqual(select(await replay(client, line), result), result)
      await assert.rejects(replay(client, line), (thrown) => {
        assert.ok(thrown instanceof CerberusError)
        assert.deepEqual(select(thrown, error), error)
        return true
      })
    })
  }

  test('concurrent calls get their own answers', async () => {
    const labels = Array.from({ length: 20 }, (_, i) => (i % 3 ? 'positive' : 'negative'))
    const ask = async (label: string) => {
      // Cutting a string can leave half of a surrogate pair.
      const text = label === 'positive' ? 'a wonderful joy \ud83d' : 'dull, boring and awful'
      return (await client.ask('sentiment', text)).answer.label
    }
    assert.deepEqual(await Promise.all(labels.map(ask)), labels)
  })

  test('a refused row throws with its index, or becomes null', async () => {
    const model = client.model<string>('medical')
    const rows = [67, 400, null].map((age) => ({ exam: 'heart', age, chol: 286 }))
    const { values } = await failure(model.predict(rows), RowError, 'row_refused')
    assert.deepEqual([values.index, values.cause], ['1', 'number_range'])
    const labels = await model.predict(rows, { errors: 'coerce' })
    assert.deepEqual(labels.map(Boolean), [true, false, true])
    await failure(model.predict([[67, 286]]), UsageError, 'request')
    await failure(model.predict(rows[0] as never), UsageError, 'request')
    await failure(model.predict('one text'), UsageError, 'request')
    assert.deepEqual(await model.predict([]), [])
  })

  test('a value of any type refuses its row only in a column that is used', async () => {
    const row = { exam: 'heart', age: 67n, chol: 286 }
    const loop: Record<string, unknown> = {}
    loop.loop = loop
    const { rows } = await client.rows('medical', [
      { ...row, ...opaqueValues, id: 2n ** 64n, loop, features: { sex: 1 } },
      { ...row, features: [67] },
      ...[...opaqueValues, {}, { low: 67 }].map((age) => ({ ...row, age })),
    ])
    const [first, ...others] = rows
    assert.ok(first?.answer)
    assert.deepEqual(
      [first.columns?.id, first.columns?.[0]],
      [`${2n ** 64n}`, new Date(0).toJSON()],
    )
    for (const { index, error } of others)
      assert.match(`${index} ${error?.text}`, /neither a string/)
    await assert.rejects(client.ask('sentiment', { text: { $opaque: 'a joy' } }), UsageError)
  })

  test('errors about columns name options, not flags', async () => {
    await assert.rejects(
      client.rows('medical', [{ exam: 'heart', age: 67, choll: 286 }]),
      /columns: { "chol": "choll" }.*ignore: \["choll"\]/,
    )
    await assert.rejects(client.rows('medical', [{ age: 67 }]), /columns: { "exam": "COLUMN" }/)
    const { rows } = await client.rows('medical', [{ exam: 'heart', chol: '1,286' }])
    assert.match(String(rows[0]?.error?.text), /the option decimal/)
  })

  test('predictProba has the classes of each row', async () => {
    const [review] = await client.model('sentiment').predictProba(['a joy from start to end'])
    assert.ok(review && Number(review.positive) > 0.8 && Number(review.negative) < 0.2)
    const [heart = {}] = await client.model('medical').predictProba([{ exam: 'heart', age: 67 }])
    const [first = 0, second = 0, ...others] = Object.values(heart)
    assert.ok(Math.abs(first + second - 1) < 1e-6 && others.length === 0)
    await failure(client.model(chatModel).predictProba([{}]), UsageError, 'task')
  })

  test('the pieces of a chat are its text, and a seed repeats it', async () => {
    const options = { maxTokens: 8, seed: 2n ** 63n }
    const stream = client.chat(chatModel, 'hello', options)
    let text = ''
    for await (const piece of stream) text += piece
    assert.notEqual(text, '')
    assert.equal((await stream).text, text)
    const again = await client.chat(chatModel, 'hello', options)
    assert.deepEqual([again.text, again.proof.state], [text, 'checked'])
  })

  test('worker threads ask with clients of their own', async () => {
    const script = write(
      'asker.mjs',
      `import { parentPort } from 'node:worker_threads'
      import { Client } from '@cerberus-host/client'
      const client = await Client.open({ attest: 'none' })
      const { answer } = await client.ask('sentiment', 'a joy from start to end')
      parentPort.postMessage([client.pid, answer.label])`,
    )
    const ask = async () => {
      const worker = new Worker(script)
      const [[[pid, label]]] = await Promise.all([once(worker, 'message'), once(worker, 'exit')])
      await gone(pid)
      return label
    }
    assert.deepEqual(await Promise.all([ask(), ask()]), ['positive', 'positive'])
  })
})

test('absent columns and notices become warnings', async () => {
  const model = join(root, 'cmd/internal/author/importer/testdata/trained/shop')
  const flags = [`--data=${join(model, 'rows.csv')}`, '--name=shop', '--edges=walk']
  await command('brain', 'import', join(model, 'model.onnx'), ...flags)
  await using client = await (await localNode).client({ attest: 'none' })
  await client.register('shop.wasm')
  const predict = (row: object) => warningsOf(() => client.model('shop').predict([row]))
  assert.deepEqual(await predict({ shop: 'SHOP 24', days: 17 }), [])
  const unusual = { shop: 'shop 24', days: 400 }
  assert.match(String(await predict(unusual)), /^1 of 1 rows have notices.*days is 400/)
  assert.match(String(await warningsOf(() => client.ask('shop', unusual))), /^days is 400/)
  const absent = await warningsOf(() => client.rows('medical', [{ exam: 'heart', age: 67 }]))
  assert.match(String(absent), /^the table has no column for .*"sex"/)
})

test('a changed Brain is refused until it is accepted', slowOnly, async () => {
  await using client = await (await localNode).client()
  const { module } = await client.describe('petal')
  const row = { species: 'setosa', sepal_length: 5, petal_width: 0.3 }
  const stricter = ['--data=rows.csv', '--name=petal', '--outside=refuse', '--out=next']
  await command('brain', 'import', 'model.onnx', ...stricter)
  // The author has another home, with the admin's key but without the pins.
  cpSync(join(home, 'identity.key'), 'author/identity.key')
  await using author = await (await localNode).client({ home: 'author' })
  await assert.rejects(author.register('next/petal.wasm'), /recent tasks.*option withdrawPrevious/)
  await author.register('next/petal.wasm', { withdrawPrevious: true })

  const error = await failure(client.rows('petal', [row]), RefusedError, 'brain_changed')
  assert.equal(error.values.old, module)
  await using accepting = await (await localNode).client({ acceptNew: true })
  assert.equal((await accepting.describe('petal')).module, error.values.new)
})

test('a budget holds against concurrent calls and a killed child', async () => {
  const node = await localNode
  const { address } = JSON.parse(await command('role', 'whoami', '--json'))
  const { brain } = JSON.parse(await command('brain', 'inspect', 'sentiment', '--json'))
  await command('network', 'use', 'shared')
  await command('network', 'issue', address, '10')
  await command('brain', 'price', String(brain), '0.05')
  await using client = await node.client({ budget: '0.17', attest: 'none' })
  const ask = (asker = client) => asker.ask('sentiment', 'a joy from start to end')

  assert.equal((await ask()).price, '0.05')
  process.kill(Number(client.pid), 'SIGKILL')
  await until(() => client.pid === undefined, 'the client has not noticed the kill')
  const results = await Promise.allSettled(Array.from({ length: 8 }, () => ask()))
  const refusals = results.flatMap((result) => (result.status === 'rejected' ? result.reason : []))
  assert.equal(refusals.length, 6)
  assert.ok(
    refusals.every((error) => error instanceof BudgetError && error instanceof RefusedError),
  )
  assert.deepEqual(await client.budget(), { limit: '0.17', spent: '0.15', left: '0.02' })

  await using free = await node.client()
  assert.match((await failure(ask(free), BudgetError, 'budget')).message, /the option budget/)
  const { rows } = JSON.parse(await command('account', 'statement', '--json'))
  assert.equal(rows.filter((row: { amount: string }) => row.amount === '-0.05').length, 3)
  await command('brain', 'price', String(brain), '0')
})
