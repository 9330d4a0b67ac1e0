import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { share } from '#shared/model/data/networkShare.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { migrate } from '#core/store/migrations.ts'
import { createRootAccessStore } from './rootAccessStore.ts'

const nfs = (path: string, readOnly = false) => share.parse({ kind: 'nfs', server: 'nas', path, readOnly })
const ok = { outcome: 'ok' } as const

it.each(['/srv/', '/'])('allows root in %s only if its last write test did on every node', (root) => {
  const database = new DatabaseSync(':memory:')
  migrate(database)
  const store = createRootAccessStore(database)
  const allows = (folder: string, id = 'c1') => store.allowsRoot(id, shareOptions(nfs(root + folder)))
  store.record('c1', nfs(root, true), [ok])
  store.record('c1', nfs(root), [{ outcome: 'silent' }])
  expect(allows('')).toBe(false)
  store.record('c1', nfs(root), [ok, { outcome: 'not-tried' }])
  store.record('c1', nfs(`${root}private`), [{ outcome: 'not-writable' }])
  expect([allows(''), allows('wiki')]).toEqual([true, true])
  expect([allows('private'), allows('a/b'), allows('wiki', 'c2')]).toEqual([false, false, false])
  store.record('c1', nfs(root), [ok, { ...ok, rootSquash: true }])
  expect(allows('wiki')).toBe(false)
})
