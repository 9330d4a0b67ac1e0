// Tests closing the app while work is running on the demo swarm. See backups/quit.lab.ts for tests with
// signals and real containers.
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { expect, onTestFinished, test } from 'vitest'
import { startDemoEngine } from '../demo/engine.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp } from '#testing/appFixture.ts'

test('closing during a backup restarts the stopped service, ends streams and leaves nothing to recover', async () => {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-shutdown-'))
  const engine = await startDemoEngine({ nodes: 5, services: 12 })
  const start = async () => {
    // Stub `close`, so that the demo swarm keeps running after the app closes.
    const app = await testApp({
      homeDir: home,
      startDemo: async () => ({ ...engine, close: async () => {} }),
    })
    onTestFinished(async () => void (await app.close()))
    return { app, client: localClient(contract, app.handlers, app.context.caller) }
  }
  onTestFinished(async () => {
    await engine.close()
    rmSync(home, { recursive: true, force: true })
  })
  const { app, client } = await start()
  const { id: connectionId, name: clusterName } = await client.connections.openDemo(undefined)
  const path = join(home, 'backups')
  mkdirSync(path)
  await client.backups.saveDestination({ name: 'disk', place: { kind: 'folder', path }, isNew: true })
  const service = 'monitoring_prometheus'
  const modeOf = async ({ services }: typeof client) =>
    (await services.list({ connectionId })).find(({ name }) => name === service)?.mode
  const news = Readable.from(client.alerts.news(undefined)).toArray()
  const reported: number[] = []
  app.onStatusChange(() => reported.push(app.status().runningWork.length))

  const sources = [{ kind: 'volume', volume: service, node: 'demo-node1' } as const]
  const action = { kind: 'backup.create', sources, destination: 'disk', meanwhile: 'stop' } as const
  await client.actions.run({ connectionId, action })
  await expect.poll(() => modeOf(client), { interval: 10, timeout: 15_000 }).toMatchObject({ replicas: 0 })
  expect(app.status().runningWork).toEqual([{ title: `Backing up ${service}`, clusterName }])

  const closing = app.close()
  await expect(client.actions.run({ connectionId, action })).rejects.toThrow('Swarmdeck is shutting down.')
  expect(await closing).toEqual({ unfinished: [] })
  expect(await news).toEqual([])
  expect([reported.at(0), reported.at(-1)]).toEqual([1, 0])
  expect(app.logged.filter((line) => /"level":"(?:warn|error)"/.test(line))).toEqual([])
  expect(
    readdirSync(path, { recursive: true }).filter((name) => /\.(?:json|zst)/.test(String(name))),
  ).toEqual([])

  const { client: next } = await start()
  expect(await modeOf(next)).toMatchObject({ replicas: 1 })
  expect(await next.actions.audit({ limit: 1 })).toMatchObject([
    {
      what: 'backup.create',
      outcome: 'stopped',
      detail: 'Canceled because Swarmdeck quit. Backed up 0 of 1 item',
    },
  ])
  for await (const { operations } of next.actions.watch(undefined)) return expect(operations).toEqual([])
})
