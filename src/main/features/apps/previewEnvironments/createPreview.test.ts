import { expect, test } from 'vitest'
import { stub } from '#testing/stub.ts'
import { withDatabases } from './createPreview.ts'
import type { Environment } from './inheritedSettings.ts'

test('a rebuilt preview keeps its database’s password, also after a rotation', () => {
  const withSecrets = (...secrets: string[]) => ({ ...stub<Environment>({}), env: {}, networks: [], secrets })
  const resources = { variables: [], networks: [], secrets: ['db-password', 'cache-password'] }
  const current = withSecrets('db-password_v2', 'cache-password', 'added-by-hand')
  expect(withDatabases(withSecrets(), current, resources).secrets).toEqual([
    'db-password_v2',
    'cache-password',
  ])
})
