// Sealed lists, in which a key that was not asked must never pass for one that is not listed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cerberus, command, failure, localNode, opaqueValues, write } from './project.js'

const { NotAskedError, UsageError } = cerberus

test('a sealed list answers keys, and throws for one that was not asked', async () => {
  const client = await (await localNode).client()
  write('people.csv', 'name,born,reason\nAnn Lee,1970,fraud\n')
  const columns = ['--key=name=name', '--key=born=digits', '--value=reason']
  await command('list', 'build', 'people.csv', ...columns)
  await command('seal', 'publish', 'people.list')
  assert.deepEqual((await client.describe('people')).columns, ['name', 'born'])
  const one = await client.ask('people', { name: 'LEE, Ann', born: 1970 })
  assert.deepEqual([one.answer.label, one.proof.state], ['listed', 'signed'])

  const keys = [{ who: 'Ann Lee', born: 1970 }, ['Ann Lee', null], ['Ann Lee', '1971']]
  const options = { columns: { name: 'who' } }
  const error = await failure(
    client.screen('people', keys, options),
    NotAskedError,
    'key_not_asked',
  )
  assert.ok(error instanceof NotAskedError)
  const coerced = await client.screen('people', keys, { ...options, errors: 'coerce' })
  for (const { answers, not_asked } of [error.screening, coerced]) {
    const shown = answers.map((a) => (a.status === 'listed' ? a.entries[0]?.values : a.status))
    assert.deepEqual([shown, not_asked], [[{ reason: 'fraud' }, 'not asked', 'not listed'], 1])
  }
  await failure(client.screen('people', 'Ann Lee'), UsageError, 'request')
  await failure(client.rows('people', [{ name: 'Ann Lee', born: 1970 }]), UsageError, 'is_list')
})

test('a value of any type in a key is found or refused', async () => {
  const client = await (await localNode).client()
  const name = 'Ann Lee'
  const keys = [
    ...[1970n, Object(1970), Object('1970'), { toJSON: () => '1970' }].map((born) => [name, born]),
    new Map(Object.entries({ name, born: 1970 })),
    { name, born: 1970, ...opaqueValues },
  ]
  for (const born of [...opaqueValues, true, {}]) {
    await failure(client.screen('people', [{ name, born }]), UsageError, 'usage')
    await failure(client.screen('people', [[name, born]]), UsageError, 'usage')
    await assert.rejects(client.ask('people', { name, born }), UsageError)
  }
  await assert.rejects(client.screen('people', [[name, new Date()]]), /time zone.*"born"/)
  await failure(client.screen('people', Buffer.from(name)), UsageError, 'request')
  for (const { status } of (await client.screen('people', keys)).answers) {
    assert.equal(status, 'listed')
  }
})
