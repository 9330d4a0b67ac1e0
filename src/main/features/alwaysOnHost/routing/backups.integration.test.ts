import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Client } from '#shared/contract/index.ts'
import { waitForEnd } from '#testing/alwaysOnHost/hostFixture.ts'
import { openLinkedApps, until } from '#testing/alwaysOnHost/linkedApps.ts'
import { startFakeBucket } from '#testing/backups/bucketFixture.ts'
import { Clusters } from '#core/state/clusters.ts'

const BUCKET_URL = 'http://s3.invalid'
const namesOn = async (client: Client, connectionId?: string) =>
  (await client.backups.destinations({ connectionId })).map(({ name }) => name)

async function open() {
  const bucket = await startFakeBucket()
  onTestFinished(bucket.close)
  const denied = new Set<string>()
  // A loopback address would count as local, so the fake network forwards another name to the bucket.
  const network = (side: string): { fetch: typeof fetch } => ({
    fetch: async (url, init) =>
      denied.has(side)
        ? new Response('', { status: 403 })
        : fetch(new Request(url).url.replace(BUCKET_URL, bucket.place.url), init),
  })
  const apps = await openLinkedApps({ laptop: network('laptop'), host: network('host') })
  const { window, connectionId } = apps
  const read = () => until(window.backups.read({ connectionId }), ({ ended }) => ended)
  const volume = (await read()).data.find(({ kind, share }) => kind === 'volume' && !share)
  if (volume === undefined) throw new Error('The demo has no volume.')
  const readRow = async () => (await read()).data.find(({ dataId }) => dataId === volume.dataId)
  const run = async (action: ActionInput) => {
    const operation = await waitForEnd(window, (await window.actions.run({ connectionId, action })).id)
    expect(operation.state, operation.detail).toBe('converged')
    return operation.host
  }
  return {
    ...apps,
    denied,
    read,
    readRow,
    run,
    backUp: (destination: string) => run({ kind: 'backup.create', sources: [volume.source], destination }),
    listCopies: async () =>
      (await readRow())?.copies.map(({ destination, path }) => ({
        destination,
        copy: path,
        name: volume.name,
      })) ?? [],
    saveBucket: (isNew = true, folder = '') =>
      window.backups.saveDestination({
        name: 'vault',
        place: { ...bucket.place, url: BUCKET_URL, folder },
        isNew,
        ...(isNew && { secretKey: 'secret', hostOf: connectionId }),
      }),
    addFolder: (name: string, hostOf?: string, passphrase?: string) => {
      const path = mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
      onTestFinished(() => rmSync(path, { recursive: true }))
      return window.backups.saveDestination({
        name,
        place: { kind: 'folder', path },
        isNew: true,
        hostOf,
        passphrase,
      })
    },
  }
}

it('keeps two folders with the same name apart', async () => {
  const { window, laptop, host, connectionId, addFolder, backUp, listCopies, readRow, run } = await open()
  await addFolder('disk')
  expect((await addFolder('disk', connectionId)).name).toBe('disk (server)')
  expect(await backUp('disk (server)')).toBe('server')
  expect((await readRow())?.state).toBe('backedUp')
  expect(await backUp('disk')).toBeUndefined()
  const copies = await listCopies()
  await expect(run({ kind: 'backup.remove', copies })).rejects.toThrow('server does not have')
  await run({ kind: 'backup.remove', copies: copies.filter(({ destination }) => destination !== 'disk') })
  expect(await listCopies()).toMatchObject([{ destination: 'disk' }])
  await window.backups.removeDestination({ name: 'disk (server)' })
  expect([await namesOn(laptop.client), await namesOn(host.client)]).toEqual([['disk'], []])
})

it('lists a shared bucket once, and restores from it after the host is lost', async () => {
  const { window, connectionId, addFolder, saveBucket, backUp, listCopies, readRow, run, cut } = await open()
  await addFolder('vault', connectionId)
  await saveBucket()
  expect(await backUp('vault')).toBe('server')
  const copies = await listCopies()
  expect(copies).toMatchObject([{ destination: 'vault' }])
  await cut()
  expect(await namesOn(window, connectionId)).toEqual(['vault', 'vault (server)'])
  const row = await readRow()
  expect(row?.state).toBe('unknown')
  const into = { kind: 'newVolume', volume: 'restored', node: row?.node ?? '' } as const
  for (const copy of copies) expect(await run({ kind: 'backup.restore', ...copy, into })).toBeUndefined()
  await expect(backUp('vault (server)')).rejects.toThrow('unreachable')
  await expect(saveBucket(false)).rejects.toThrow('unreachable')
})

it('saves a new bucket on both sides or on neither, and edits it on both', async () => {
  const { laptop, host, denied, saveBucket } = await open()
  denied.add('host')
  await expect(saveBucket()).rejects.toThrow('but server cannot')
  expect(await namesOn(laptop.client)).toEqual([])
  denied.clear()
  await saveBucket()
  await saveBucket(false, 'other')
  for (const { client } of [laptop, host])
    expect(await client.backups.destinations({})).toMatchObject([{ place: { folder: 'other' } }])
})

it('browses on the host, unless the connection is read-only here', async () => {
  const { window, connectionId, addFolder, backUp, listCopies } = await open()
  const { name: destination } = await addFolder('disk', connectionId)
  await backUp(destination)
  const input = { connectionId, destination, copy: (await listCopies())[0]?.copy ?? '', path: '/' }
  const requests = [
    () => window.backups.files(input),
    () => until(window.backups.download(input), () => true),
  ]
  // Only the host can know that this is a full backup.
  for (const request of requests) await expect(request()).rejects.toMatchObject({ code: 'input.invalid' })
  await window.connections.update({ ...(await window.connections.get({ id: connectionId })), readOnly: true })
  for (const request of requests)
    await expect(request()).rejects.toMatchObject({ code: 'connection.readOnly' })
})

it('moves a backup rule once its destination is no longer on this computer', async () => {
  const { window, host, remoteId, connectionId, addFolder, saveBucket, run } = await open()
  await addFolder('disk')
  const action = { kind: 'backup.create' as const, sources: [], destination: 'disk' }
  const when = { kind: 'schedule', cron: '0 3 * * *', words: 'daily', timeZone: 'UTC' } as const
  const { id } = await window.automation.add({
    connectionId,
    name: 'Nightly',
    on: true,
    when,
    actions: [action],
  })
  expect(await window.alwaysOn.plan()).toMatchObject([
    { staying: [{ backup: { ruleId: id, destination: 'disk' } }] },
  ])
  await saveBucket()
  await window.automation.change({ id, to: { actions: [{ ...action, destination: 'vault' }] } })
  await run({ kind: 'alwaysOn.move' })
  const { rules } = await until(host.client.automation.watch({ connectionId: remoteId }), () => true)
  expect(rules).toMatchObject([{ id, on: true }])
  expect(await window.automation.get({ id })).toMatchObject({
    host: 'server',
    actions: [{ destination: 'vault' }],
  })
})

it('counts the host’s backups in this computer’s health', async () => {
  const { connectionId, addFolder, read, run } = await open()
  const setBackups = vi.spyOn(Clusters.prototype, 'setBackups')
  onTestFinished(() => setBackups.mockRestore())
  const { name: destination } = await addFolder('disk', connectionId)
  const sources = (await read()).data.flatMap(({ source, services }) =>
    services.includes('shop_cache') ? source : [],
  )
  await run({ kind: 'backup.create', sources, destination })
  const readTimes = () => [
    ...(setBackups.mock.calls.findLast(([id]) => id === connectionId)?.[1]?.values() ?? []),
  ]
  await expect.poll(readTimes, { timeout: 10_000 }).toContainEqual(expect.any(String))
})

it('lists and proposes a cluster definition that only the host has', async () => {
  const { window, connectionId, addFolder, run } = await open()
  const { name: destination } = await addFolder('disk', connectionId, 'correct horse')
  await run({ kind: 'backup.create', sources: [], stack: 'shop', destination })
  const definitions = await window.backups.definitions({ connectionId })
  expect(definitions).toMatchObject([{ destination }])
  expect(await window.backups.definitions({ connectionId, destination })).toEqual(definitions)
  const scope = { kind: 'stack', stack: 'shop', destination, copy: definitions[0]?.path ?? '' } as const
  expect((await window.rebuild.propose({ connectionId, scope })).nodes).not.toEqual([])
})

it('accepts a drop in size on the host', async () => {
  const { window, connectionId, addFolder, backUp, readRow } = await open()
  const { name, place } = await addFolder('disk', connectionId)
  await backUp(name)
  await backUp(name)
  const { dataId = '', copies = [] } = (await readRow()) ?? {}
  const older = join('path' in place ? place.path : '', copies[1]?.path ?? '')
  writeFileSync(older, readFileSync(older, 'utf8').replace(/"bytes": ?\d+/, '"bytes": 900000000000'))
  expect((await readRow())?.state).toBe('undersized')
  await window.backups.acceptSize({ connectionId, dataId })
  expect((await readRow())?.state).toBe('backedUp')
})
