import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { createVolumeWithFiles } from './createVolumeWithFiles.ts'

const labels = { 'swarmdeck.folder-digest': 'abc' }

/** Returns the changes that the node received. */
async function fill(existing: object | null, { isCopy = false, status = 200 } = {}) {
  const fake = await fakeEngine(({ method, path }) => {
    if (method === 'PUT') return { status, body: { message: 'no space left on device' } }
    if (path.includes('/containers/json')) return { body: [] }
    if (method !== 'GET') return { body: { Id: 'helper', Name: 'db' } }
    return existing
      ? { body: { Name: 'db', Driver: 'local', Labels: existing } }
      : { status: 404, body: { message: 'no such volume' } }
  })
  onTestFinished(() => fake.close())
  const options = {
    volume: { name: 'db', driver: 'local', options: {}, labels },
    image: 'web:1',
    target: '/db',
    owner: { uid: 0, gid: 0 },
    files: [{ path: 'seed.db', text: 'seed', encoding: 'utf8' as const }],
    isCopy,
    noCopy: false,
    mountPoints: [],
  }
  const failed = await createVolumeWithFiles(
    fake.engine,
    options,
    async () => null,
    new AbortController().signal,
  ).then(
    () => false,
    () => true,
  )
  const received = (verb: string, end: string) =>
    fake.requests.some(({ method, path }) => method === verb && path.includes(end))
  return { failed, uploaded: received('PUT', '/archive'), removed: received('DELETE', '/volumes/db') }
}

test('never overwrites a volume that someone else has filled since the plan', async () => {
  expect(await fill({})).toEqual({ failed: false, uploaded: false, removed: false })
})

test('fills a new volume, that of an earlier attempt, and a read-only copy', async () => {
  const filled = { failed: false, uploaded: true, removed: false }
  expect([await fill(null), await fill(labels), await fill({}, { isCopy: true })]).toEqual([
    filled,
    filled,
    filled,
  ])
})

test('removes only a new volume if the upload fails', async () => {
  expect(await fill(null, { status: 500 })).toMatchObject({ failed: true, removed: true })
  expect(await fill(labels, { status: 500 })).toMatchObject({ failed: true, removed: false })
})
