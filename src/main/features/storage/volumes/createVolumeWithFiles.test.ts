import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { createFileEntry } from '#core/docker/tar.ts'
import { createVolumeWithFiles } from './createVolumeWithFiles.ts'

const labels = { 'swarmdeck.folder-digest': 'abc' }

interface Options {
  readonly isCopy?: boolean
  readonly hasHelper?: boolean
  /** The change that Docker refuses. */
  readonly fails?: string
}

const CHANGES: Readonly<Record<string, string>> = {
  'POST /volumes/create': 'create volume',
  'POST /containers/create': 'create helper',
  'PUT /containers/swarmdeck-fill-db/archive': 'upload',
  'DELETE /containers/swarmdeck-fill-db': 'remove helper',
  'DELETE /volumes/db': 'remove volume',
}

/** Returns the changes that the node received, followed by `throw` if the call failed. */
async function fill(existing: object | null, { isCopy = false, hasHelper = false, fails }: Options = {}) {
  const changes: string[] = []
  const fake = await fakeEngine(({ method, path }) => {
    if (path.includes('/containers/json')) return { body: [] }
    if (method === 'GET')
      return (path.includes('/containers/') ? hasHelper : existing)
        ? { body: { Name: 'db', Driver: 'local', Labels: existing } }
        : { status: 404, body: { message: 'not found' } }
    const change = CHANGES[`${method} ${path}`] ?? path
    changes.push(change)
    if (change.endsWith(' helper')) hasHelper = change === 'create helper'
    return change === fails ? { status: 500, body: { message: 'disk error' } } : { body: { Id: 'helper' } }
  })
  onTestFinished(() => fake.close())
  const options = {
    volume: { name: 'db', driver: 'local', options: {}, labels },
    image: 'web:1',
    target: '/db',
    user: '',
    access: 'user' as const,
    files: [createFileEntry('seed.db', Buffer.from('seed'))],
    isCopy,
    noCopy: false,
    mountPoints: [],
  }
  await createVolumeWithFiles(fake.engine, options, async () => null, new AbortController().signal).catch(
    () => changes.push('throw'),
  )
  return { changes, helper: fake.requests.find(({ path }) => path === '/containers/create')?.body }
}

test('never overwrites a volume that someone else has filled since the plan', async () => {
  expect((await fill({})).changes).toEqual([])
})

test('a new volume never exists without its helper until it is complete', async () => {
  expect(await fill(null)).toMatchObject({
    changes: ['create helper', 'upload', 'remove helper'],
    helper: { HostConfig: { Mounts: [{ Source: 'db', VolumeOptions: { Labels: labels } }] } },
  })
})

test('a retry keeps the helper of the earlier attempt, and a read-only copy gets a new one', async () => {
  expect((await fill(labels, { hasHelper: true })).changes).toEqual(['upload', 'remove helper'])
  const { changes } = await fill({}, { hasHelper: true, isCopy: true })
  expect(changes).toEqual(['remove helper', 'create helper', 'upload', 'remove helper'])
})

test('if the upload fails, a new volume is removed, and another volume keeps its helper', async () => {
  const { changes } = await fill(null, { fails: 'upload' })
  expect(changes).toEqual(['create helper', 'upload', 'remove helper', 'remove volume', 'throw'])
  expect((await fill(labels, { fails: 'upload' })).changes).toEqual(['create helper', 'upload', 'throw'])
})

test('fails if the helper cannot be removed, because the volume would look incomplete', async () => {
  expect((await fill(null, { fails: 'remove helper' })).changes.at(-1)).toBe('throw')
})
