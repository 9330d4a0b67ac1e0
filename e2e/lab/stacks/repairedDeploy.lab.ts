// Failed deploys whose cause ends outside Swarmdeck.
import { describe, expect, it, onTestFinished } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp } from '#testing/lab/labApp.ts'
import { hasLab } from '#testing/lab/labMachines.ts'
import { removeStack } from '#testing/lab/labStack.ts'
import { testStack } from '#testing/stacks/testStack.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const text = `services:
  web:
    image: ${IMAGE}
    entrypoint: [sh, -c, 'test -e /data/repaired && sleep 9999']
    stop_grace_period: 1s
    volumes: ['data:/data']
    deploy:
      placement: { constraints: [node.hostname==node1] }
volumes: { data: {} }
`

describe.skipIf(!hasLab)('a failed deploy', { timeout: 600_000 }, () => {
  it('ends when its data is repaired, or when the Docker CLI removes the stack', async () => {
    const { app, connectionId } = await labApp([1, 2, 3], true)
    onTestFinished(async () => {
      await Promise.all([app.close(), removeStack('notes'), removeStack('gone')])
      await eventually(() => void dockerOn(1, 'volume', 'rm', '--force', 'notes_data', 'gone_data'))
    }, 120_000)
    const listFailed = async () => {
      for await (const rows of app.handlers.problems.watch({ connectionId }, app.context))
        return rows.flatMap(({ problems }) => problems).filter(({ kind }) => kind === 'failure')
      return null
    }
    const notes = testStack(app, connectionId, 'notes')
    for (const stack of [testStack(app, connectionId, 'gone'), notes])
      await stack.deploy({ files: [{ path: 'compose.yml', text }], compose: ['compose.yml'] })
    expect(await listFailed()).toHaveLength(2)

    await removeStack('gone')
    dockerOn(
      1,
      'run',
      '--rm',
      '--volume=notes_data:/data',
      '--entrypoint=sh',
      IMAGE,
      '-c',
      ': >/data/repaired',
    )
    await eventually(async () => expect(await listFailed()).toEqual([]), 300_000)
    const changes = [{ field: 'labels', name: 'team', to: 'blue' } as const]
    await notes.run({ kind: 'service.edit', service: 'notes_web', changes, stackFile: true })
    expect(await notes.savedText()).toContain('team: blue')
  })
})
