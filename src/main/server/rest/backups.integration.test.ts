// Tests the backup destination routes against the whole application.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import type { App } from '../../app.ts'
import { testApp } from '#testing/appFixture.ts'
import { startFakeBucket } from '#testing/backups/bucketFixture.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import type { WebHost } from '../webServer.ts'

const folder = mkdtempSync(join(tmpdir(), 'rest-backups-'))
const path = '/api/backups/destinations'
let app: App
let host: WebHost
beforeAll(async () => {
  app = await testApp()
  host = await startTestHost(app.handlers)
})
afterAll(async () => {
  await host.close()
  await app.close()
  rmSync(folder, { recursive: true })
})

it('validates, adds and removes a destination, and never returns its passphrase', async () => {
  const draft = {
    name: 'nas',
    place: { kind: 'folder', path: join(folder, 'missing') },
    passphrase: 'correct horse',
  }
  expect(await sendRequest(host, 'POST', path, draft)).toMatchObject({
    status: 400,
    json: { code: 'input.invalid', field: 'place.path' },
  })
  draft.place.path = folder
  const added = await sendRequest(host, 'POST', path, draft)
  expect(added).toMatchObject({ status: 201, json: { data: { name: 'nas', encrypted: true } } })
  const listed = await sendRequest(host, 'GET', path)
  expect(listed.json).toMatchObject({ data: [{ name: 'nas', copies: 0, problem: null }] })
  expect(JSON.stringify([added, listed])).not.toContain('horse')
  expect((await sendRequest(host, 'DELETE', `${path}/nas`)).status).toBe(200)
  expect((await sendRequest(host, 'GET', path)).json).toMatchObject({ data: [] })
})

it('updates a destination, and needs the secret key again for another access key', async () => {
  const bucket = await startFakeBucket()
  onTestFinished(bucket.close)
  const update = (name: string, body: object) => sendRequest(host, 'PUT', `${path}/${name}`, body)
  await sendRequest(host, 'POST', path, { name: 's3', place: bucket.place, secretKey: 'first secret' })
  const place = { ...bucket.place, accessKey: 'OTHER' }
  expect(await update('s3', { place })).toMatchObject({ status: 400, json: { field: 'secretKey' } })
  const updated = await update('s3', { place, secretKey: 'second secret' })
  expect(updated).toMatchObject({ status: 200, json: { data: { name: 's3', place } } })
  expect(JSON.stringify(updated.json)).not.toContain('second secret')
  expect((await update('s3', { place })).status).toBe(200)
  expect((await update('unknown', { place, secretKey: 'second secret' })).status).toBe(404)
})

it('changes the incremental option only on request, and only for encrypted S3 storage', async () => {
  const bucket = await startFakeBucket()
  onTestFinished(bucket.close)
  const { place } = bucket
  const update = async (body: object) =>
    (await sendRequest(host, 'PUT', `${path}/offsite`, { place, ...body })).json
  const added = await sendRequest(host, 'POST', path, { name: 'offsite', place, secretKey: 'secret' })
  expect(added.status).toBe(201)
  expect(added.json).not.toHaveProperty('data.incremental')
  expect(await update({ incremental: true })).toMatchObject({ code: 'input.invalid', field: 'passphrase' })
  expect(await update({ incremental: true, passphrase: 'correct horse' })).toMatchObject({
    data: { incremental: true },
  })
  expect(await update({})).toMatchObject({ data: { incremental: true } })
  expect(await update({ place: { kind: 'folder', path: folder } })).toMatchObject({ field: 'incremental' })
  expect(await update({ incremental: false })).toMatchObject({ data: { incremental: false } })
})
