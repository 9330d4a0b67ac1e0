// Fetches a page from a container on each kind of network, through the SSH connection to its node.
import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { HandlerContext } from '#shared/contract/index.ts'
import type { App } from '../../../src/main/app.ts'
import { testApp } from '#testing/appFixture.ts'
import { hasLab, labDeps, sshTo, tryOn } from '#testing/lab/labMachines.ts'
import type { TransportDeps } from '#core/dockerEndpoints/transportDeps.ts'
import { eventually } from '#testing/lab/eventually.ts'

const context: HandlerContext = {
  signal: new AbortController().signal,
  caller: { via: 'desktop', user: 'ana' },
}

describe.skipIf(!hasLab)('forwarded container ports', () => {
  let deps: TransportDeps
  let app: App
  let connectionId = ''
  const cleanUp = (): void => {
    tryOn(1, 'docker', 'service', 'rm', 'ports-overlay', 'ports-plain')
    tryOn(1, 'docker', 'network', 'rm', 'ports')
  }
  beforeAll(async () => {
    deps = await labDeps()
    app = await testApp(deps)
    const draft = { name: 'lab', readOnly: false, endpoint: sshTo(1) }
    connectionId = (await app.handlers.connections.add(draft, context)).id
    await app.handlers.cluster.statistics({ connectionId }, context)
    cleanUp()
    tryOn(1, 'docker', 'network', 'create', '-d', 'overlay', 'ports')
    const create = [
      'docker',
      'service',
      'create',
      '--quiet',
      '--detach',
      '--constraint',
      'node.hostname==node2',
    ]
    tryOn(1, ...create, '--name', 'ports-overlay', '--network', 'ports', 'registry.lab:5000/web:1.0')
    tryOn(1, ...create, '--name', 'ports-plain', 'registry.lab:5000/web:1.0')
  })
  afterAll(async () => {
    cleanUp()
    await app.close()
    rmSync(deps.homeDir, { recursive: true, force: true })
  })

  it.each(['ports-overlay', 'ports-plain'])(
    'of %s respond on this computer until they are closed',
    async (service) => {
      let task = ''
      await eventually(async () => {
        const tasks = await app.handlers.services.tasks({ connectionId, service }, context)
        task = tasks.find(({ phase }) => phase === 'running')?.id ?? ''
        expect(task).not.toBe('')
      })
      await eventually(async () => {
        const { id, localPort } = await app.handlers.forwards.open({ connectionId, task, port: 80 }, context)
        const address = `http://127.0.0.1:${localPort}/`
        expect(await (await fetch(address)).text()).toContain('1.0')
        await app.handlers.forwards.close({ id }, context)
        await expect(fetch(address)).rejects.toThrow()
      })
      await expect(
        app.handlers.forwards.open({ connectionId, task, port: 81 }, context),
      ).rejects.toMatchObject({
        code: 'port.closed',
      })
    },
  )
})
