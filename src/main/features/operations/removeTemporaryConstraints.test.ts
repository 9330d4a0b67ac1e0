import { expect, it, vi } from 'vitest'
import { openMemoryDatabase } from '#core/store/database.ts'
import { createPinStore } from '../storage/index.ts'
import { removeTemporaryConstraints } from './removeTemporaryConstraints.ts'

it('does not fail an operation if a removed pin cannot be deleted from the journal', () => {
  const database = openMemoryDatabase()
  const { journal } = removeTemporaryConstraints({
    store: createPinStore(database),
    clusters: { snapshot: () => null, engine: vi.fn<() => never>(), connection: vi.fn<() => never>() },
    isChanging: () => false,
    isHeld: () => false,
    log: () => {},
  })
  database.close()
  expect(() => journal('c1').remove('web')).not.toThrow()
})
