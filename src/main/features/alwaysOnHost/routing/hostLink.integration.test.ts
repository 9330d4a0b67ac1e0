import { expect, it, onTestFinished, vi } from 'vitest'
import { AppError } from '../../../../shared/errors.ts'
import { openInstance } from '../../../../testing/alwaysOnHost/hostFixture.ts'
import { openLinkedApps, until, windowOf } from '../../../../testing/alwaysOnHost/linkedApps.ts'

it('remembers which clusters the host watches if the app starts while the host is down', async () => {
  const { laptop, connectionId, cut } = await openLinkedApps()
  const endpoint = { kind: 'local', socket: `${laptop.app.home}/none.sock` } as const
  const other = await laptop.client.connections.add({ name: 'other', endpoint })
  await cut()
  const window = windowOf(await openInstance({ homeDir: laptop.snapshot() }))
  const readStatus = (id: string) =>
    until(window.alwaysOn.status({ connectionId: id }), ({ state }) => state !== 'connecting')
  expect(await readStatus(connectionId)).toMatchObject({ state: 'unreachable', name: 'server' })
  expect(await readStatus(other.id)).toMatchObject({ state: 'none' })
})

it('reports a cluster that the host cannot reach, and an early build with the same version', async () => {
  const { host, remoteId, waitForState, restore } = await openLinkedApps()
  await host.client.connections.disconnect({ id: remoteId })
  expect((await waitForState('clusterUnreachable')).reason).toContain('disconnected')
  vi.spyOn(host.app.handlers.alwaysOn, 'status').mockImplementation(() => {
    throw new AppError('rpc.unknownMethod', 'There is no such method.')
  })
  await restore('outdated')
})

it('notices a silent host long before a call times out', async () => {
  const { window, connectionId, silence, waitForState } = await openLinkedApps()
  const timeout = AbortSignal.timeout.bind(AbortSignal)
  const shortened = vi
    .spyOn(AbortSignal, 'timeout')
    .mockImplementation((ms) => timeout(ms < 10_000 ? 10 : ms))
  onTestFinished(() => shortened.mockRestore())
  silence()
  await expect(window.automation.followLabels({ connectionId, on: true })).rejects.toThrow(
    'connection to server was lost',
  )
  await waitForState('unreachable')
})
