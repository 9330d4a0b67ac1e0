// Tests a conversion that loses its site, and the way back with the real Compose.
import { describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { freshFolder, removeFolder, startLabInstance } from '#testing/lab/isolatedLabApp.ts'
import { formatOperation } from '#testing/lab/labApp.ts'

const FOLDER = '/opt/a$b, old'
const FILE = `services:
  web:
    image: registry.lab:5000/web:1.0
    stop_grace_period: 1s
    ports: [{ published: 8090, target: 80, mode: host }]
    volumes: [./files:/files, './empty:/unused:ro']
    environment: ['KEY=\${KEY:?}']
    depends_on: [admin]
  admin: { image: registry.lab:5000/web:1.0, stop_grace_period: 1s }`

describe.skipIf(!canStartLab)('returning to Compose', () => {
  it('keeps an unusual folder, a stopped service and a variable from the shell', async () => {
    const data = freshFolder()
    const lab = await freshLab({ hosts: 1, managers: 1, system: 'sid-overlay2' })
    onTestFinished(() => lab.down())
    const swarmdeck = await startLabInstance(lab, data)
    onTestFinished(() => swarmdeck.close().then(() => removeFolder(data)))
    const {
      app: { handlers },
      context,
    } = swarmdeck
    const connectionId = await swarmdeck.connect('node1')
    const env = { KEY: `it's $secret` }
    const sh = async (script: string) =>
      (await lab.exec('node1', 'sh', '-ec', script, 'sh', FOLDER, FILE, env.KEY)).trim()
    const nodeId = await sh('docker info -f {{.Swarm.NodeID}}')
    await sh(
      'mkdir "$1"; cd "$1"; echo "$2" >compose.yaml; KEY=$3 docker compose -p shop up -d; docker stop shop-admin-1',
    )

    async function planConversion(mountPoint: string) {
      const { project, source: own } = await handlers.standalone.readProject(
        { connectionId, nodeId, name: 'shop' },
        context,
      )
      const request = { connectionId, stack: 'shop' }
      const { source } = await handlers.stacks.adapt(
        { ...request, source: own, project, choices: {} },
        context,
      )
      const files = source.files.map((file) => ({
        ...file,
        text: file.text.replace('/unused', mountPoint),
      }))
      const { id } = await handlers.stacks.plan(
        {
          ...request,
          source: { ...source, files },
          prune: false,
          resolveImage: 'always',
          replacedProject: project,
        },
        context,
      )
      return { kind: 'stack.deploy', stack: 'shop', plan: id } as const
    }

    const converted = await swarmdeck.runToEnd(connectionId, await planConversion('/unused'))
    expect(converted.state, formatOperation(converted)).toBe('converged')
    expect(converted.steps[1]).toMatchObject({ state: 'done', detail: 'port 8090' })
    const returned = await swarmdeck.runToEnd(connectionId, converted.undo!)
    expect(returned.state, formatOperation(returned)).toBe('converged')
    expect(await sh('docker inspect -f {{.State.Status}} shop-web-1 shop-admin-1')).toBe('running\ncreated')
    expect(await sh('docker exec shop-web-1 env')).toContain(`KEY=${env.KEY}`)
    expect(JSON.stringify([converted, returned])).not.toContain('$secret')

    // The task runs, but an empty folder hides its site.
    const { id: operationId } = await swarmdeck.run(connectionId, await planConversion('/www'))
    await eventually(
      async () =>
        expect((await handlers.actions.get({ operationId }, context)).detail).toContain(
          'Waiting for port 8090 (HTTP 404)',
        ),
      90_000,
    )
  }, 400_000)
})
