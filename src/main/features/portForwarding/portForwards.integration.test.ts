// Tests port forwarding through the whole app, against the demo engine.
import { once } from 'node:events'
import net from 'node:net'
import { expect, test } from 'vitest'
import { testApp } from '#testing/appFixture.ts'
import { listenOnPreferredPort } from './portForwards.ts'

test('a forwarded port is listed and audited, and closes when the connection becomes read-only', async () => {
  const app = await testApp()
  const { context, handlers } = app
  const { connections, services, forwards, actions } = handlers
  const { id: connectionId } = await connections.openDemo(undefined, context)
  const [task] = await services.tasks({ connectionId, service: 'shop_web' }, context)
  const target = { connectionId, task: task?.id ?? '' }
  expect(await forwards.ports(target, context)).toEqual([8080])
  const { localPort } = await forwards.open({ ...target, port: 8080 }, context)
  const address = `http://127.0.0.1:${localPort}`
  expect(await (await fetch(address)).text()).toContain('This port is simulated')
  const listForwards = async () => {
    for await (const all of forwards.watch(undefined, context)) return all
    return null
  }
  expect(await listForwards()).toMatchObject([{ name: task?.name, port: 8080, localPort, error: null }])

  const openAt = (localPort: number) => forwards.open({ ...target, port: 8080, localPort }, context)
  await expect(openAt(localPort)).rejects.toMatchObject({
    field: 'localPort',
    message: expect.stringContaining('Another program is using port'),
  })
  const probe = net.createServer().listen(0, '127.0.0.1')
  await once(probe, 'listening')
  const probeAddress = probe.address()
  const free = typeof probeAddress === 'object' && probeAddress !== null ? probeAddress.port : 0
  await new Promise((resolve) => probe.close(resolve))
  const second = await openAt(free)
  expect(second.localPort).toBe(free)
  await forwards.close({ id: second.id }, context)

  await connections.update({ id: connectionId, readOnly: true }, context)
  expect(await listForwards()).toEqual([])
  await expect(fetch(address)).rejects.toThrow()
  await expect(forwards.open({ ...target, port: 8080 }, context)).rejects.toMatchObject({
    code: 'connection.readOnly',
  })
  expect(await actions.audit({ limit: 9 }, context)).toContainEqual(
    expect.objectContaining({ what: 'port.forward', target: task?.name, who: 'tester', outcome: 'done' }),
  )
  await app.close()
})

test('a tunnel listens only on loopback', async () => {
  const server = net.createServer()
  await listenOnPreferredPort(server, 0)
  const address = server.address()
  server.close()
  expect(address).toMatchObject({ address: '127.0.0.1' })
})
