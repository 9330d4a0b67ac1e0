// Restores a removed stack on the demo swarm, through the whole application.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { RebuildScope } from '#shared/actions/clusterRebuild.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'

const destination = 'disk'
const kind = 'cluster.rebuild'
const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-rebuild-'))
let demo: LabApp
let scope: Extract<RebuildScope, { kind: 'stack' }>

async function succeed(action: ActionInput) {
  const operation = await demo.runToEnd(action)
  expect(operation.state, formatOperation(operation)).toBe('converged')
  return operation
}
async function propose() {
  const { nodes, secrets } = await demo.app.handlers.rebuild.propose(
    { connectionId: demo.connectionId, scope },
    demo.context,
  )
  return { nodes, enter: (value: string) => Object.fromEntries(secrets.map(({ name }) => [name, value])) }
}

beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 5, services: 12 }),
    () => [],
  )
  const { app, connectionId, context } = demo
  const place = { kind: 'folder', path: folder } as const
  await app.handlers.backups.saveDestination(
    { name: destination, place, passphrase: 'correct horse battery', isNew: true },
    context,
  )
  await succeed({ kind: 'backup.create', sources: [], stack: 'auth', destination })
  const [definition] = await app.handlers.backups.definitions({ connectionId }, context)
  scope = { kind: 'stack', stack: 'auth', destination, copy: definition?.path ?? '' }
}, 240_000)
afterAll(async () => {
  await demo.close()
  rmSync(folder, { recursive: true })
})

test('does not report success for a stack that still exists', async () => {
  await expect(demo.run({ kind, scope })).rejects.toMatchObject({ code: 'engine.conflict' })
}, 120_000)

test('rejects unknown stacks and nodes, and blank or masked secrets', async () => {
  await succeed({ kind: 'stack.remove', stack: 'auth', volumes: [] })
  await expect(demo.preview({ kind, scope: { ...scope, stack: 'other' } })).rejects.toMatchObject({
    field: 'scope.stack',
  })
  const { nodes, enter } = await propose()
  const key = nodes[0]?.key ?? ''
  for (const choices of [{ unknown: key }, { [key]: 'unknown' }])
    await expect(demo.preview({ kind, scope, nodes: choices })).rejects.toMatchObject({ field: 'nodes' })
  for (const value of [' ', '…'])
    await expect(demo.run({ kind, scope, secrets: enter(value) })).rejects.toMatchObject({
      code: 'input.invalid',
    })
}, 120_000)

test('does not load a backup over an existing volume, but restores it on another node', async () => {
  const { nodes, enter } = await propose()
  const action = { kind, scope, secrets: enter('a-new-password') } as const
  await expect(demo.run(action)).rejects.toMatchObject({ code: 'data.atRisk' })

  const from = nodes.find(({ data }) => data.length > 0)?.key ?? ''
  const to = nodes.find(({ key, proposed }) => key !== from && key === proposed)?.key ?? ''
  expect((await succeed({ ...action, nodes: { [from]: to } })).detail).toContain('and 1 volume')
  expect(demo.hasRecorded('a-new-password')).toBe(false)
  expect((await succeed(action)).detail).toContain('0 services and 0 volumes')
}, 240_000)
