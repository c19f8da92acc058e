// Sealed lists, in which a key that was not asked must never pass for one that is not listed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cerberus, command, failure, localNode, write } from './project.js'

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
