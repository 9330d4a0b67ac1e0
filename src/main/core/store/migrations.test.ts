import { DatabaseSync } from 'node:sqlite'
import { expect, test } from 'vitest'
import { migrate } from './migrations.ts'

test('rules of format 26 lose `withRegistryAuth: false`, and nothing else', () => {
  const database = new DatabaseSync(':memory:', { enableForeignKeyConstraints: false })
  migrate(database)
  const image = { kind: 'service.image', service: 'web', image: 'web:1' }
  const others = [
    { ...image, withRegistryAuth: true },
    { kind: 'service.create', draft: { withRegistryAuth: false } },
  ]
  const damaged = '{"withRegistryAuth":false'
  const insert = database.prepare("INSERT INTO automation_rules VALUES (?, 'cluster', NULL, ?)")
  insert.run('a', JSON.stringify({ on: false, actions: [{ ...image, withRegistryAuth: false }, ...others] }))
  insert.run('b', damaged)
  database.exec('PRAGMA user_version = 26')

  migrate(database)

  expect(database.prepare('SELECT document FROM automation_rules ORDER BY id').all()).toEqual([
    { document: JSON.stringify({ on: false, actions: [image, ...others] }) },
    { document: damaged },
  ])
})
