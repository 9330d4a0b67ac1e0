// A restore can switch services to another volume. These tests use the demo swarm to check that the next
// stack deploy does not switch them back.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { stackSource, type StackSource } from '#shared/model/swarm/stack.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'

test('updates the stack file when services move to a restored volume', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-demo-backups-'))
  const demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 5, services: 12 }),
    () => [],
  )
  onTestFinished(async () => {
    await demo.close()
    rmSync(folder, { recursive: true })
  })
  const { connectionId, context } = demo
  const destination = 'disk'
  const place = { kind: 'folder', path: folder } as const
  await demo.app.handlers.backups.saveDestination({ name: destination, place, isNew: true }, context)
  const done = async (action: ActionInput) =>
    expect(await demo.runToEnd(action)).toMatchObject({ state: 'converged' })
  const { stacks } = demo.app.handlers
  const stack = 'notes'
  const text = `services:
  app:
    image: nginx:1.27
    volumes: ['files:/files:rw']
    deploy:
      placement:
        constraints: [node.hostname == demo-node2] # where its data is
  indexer:
    image: nginx:1.27
    volumes:
      - { type: volume, source: files, target: /in, read_only: true }
    deploy: { placement: { constraints: [node.hostname == demo-node2] } }
volumes:
  files:
`
  const plan = (source: StackSource) =>
    stacks.plan({ connectionId, stack, source, prune: true, resolveImage: 'never' }, context)
  const first = stackSource.parse({ files: [{ path: 'notes.yml', text }], compose: ['notes.yml'] })
  await done({ kind: 'stack.deploy', stack, plan: (await plan(first)).id })
  const sources = [{ kind: 'volume', volume: 'notes_files', node: 'demo-node2' } as const]
  await done({ kind: 'backup.create', sources, destination })
  const manifest = readdirSync(join(folder, 'lab/notes_files')).find((each) => each.endsWith('.json')) ?? ''
  const copy = { destination, copy: `lab/notes_files/${manifest}`, name: 'notes_files' }
  const restore = (volume: string, node: string) =>
    ({ kind: 'backup.restore', ...copy, into: { kind: 'newVolume', volume, node, move: true } }) as const

  const declined = await demo.preview({ ...restore('notes_new', 'demo-node3'), stackFile: false })
  expect(declined.consequences.at(-2)?.text).toBe('The stack file for notes does not include this change.')
  // Restore under the original name, as after losing a node, and then under a new name.
  for (const action of [restore('notes_files', 'demo-node3'), restore('notes_new', 'demo-node4')]) {
    const { consequences, stackFile } = await demo.preview(action)
    expect([consequences.at(-1)?.text, stackFile?.path]).toEqual([
      'The next deploy of the stack will keep this change.',
      'notes.yml',
    ])
    await done(action)
    const [last] = await stacks.revisions({ connectionId, stack }, context)
    expect(last?.outcome).toBe('converged')
    const { source } = await stacks.revision({ connectionId, stack, revision: last?.id ?? '' }, context)
    expect(source.files[0]?.text.match(/\/files|\/in\b/g)).toEqual(['/files', '/in'])
    const { items } = await plan(source)
    expect(items.filter(({ verb }) => verb !== 'leave')).toEqual([])
  }

  // Add these mounts directly to the service, so that they are missing from the stack file. The restore must
  // still work for them.
  for (const name of ['first', 'second'])
    await done({ kind: 'volume.mount', service: 'notes_app', name, target: `/${name}`, stackFile: false })
  await done({
    kind: 'backup.create',
    sources: [{ kind: 'volume', volume: 'first', node: 'demo-node4' }],
    destination,
  })
  const added = readdirSync(join(folder, 'lab/first')).find((each) => each.endsWith('.json')) ?? ''
  const byHand = { ...restore('first-2', 'demo-node4'), copy: `lab/first/${added}`, name: 'first' }
  await expect(demo.preview(byHand)).resolves.toMatchObject({ subject: 'first' })
  await done(byHand)

  // Moving the service to another node is a data risk, because its other volumes would be empty there.
  const elsewhere = { ...byHand, into: restore('first-3', 'demo-node5').into }
  const dataRisks = [{ service: 'notes_app', volumes: ['notes_new', 'second'] }]
  expect(await demo.preview(elsewhere)).toMatchObject({ dataRisks })
  await expect(demo.run(elsewhere)).rejects.toMatchObject({ code: 'data.atRisk', details: { dataRisks } })
  await done({ ...elsewhere, acceptDataLoss: true })
}, 240_000)
