import { expect, it, onTestFinished, vi } from 'vitest'
import { firstOf } from '#shared/util/streams.ts'
import { openInstance } from '#testing/alwaysOnHost/hostFixture.ts'
import { openLinkedApps, until, windowOf } from '#testing/alwaysOnHost/linkedApps.ts'
import { readRules } from '../ruleHandover.ts'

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

it('reports a cluster that the host cannot reach', async () => {
  const { host, remoteId, waitForState } = await openLinkedApps()
  await host.client.connections.disconnect({ id: remoteId })
  expect((await waitForState('clusterUnreachable')).reason).toContain('disconnected')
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

it.each([
  ['0.4.0', 'Update the host.'],
  ['9.0.0', 'Update this computer’s Swarmdeck.'],
])('creates a rule on neither side if the host runs %s', async (version, remedy) => {
  const { window, host, connectionId, remoteId, service } = await openLinkedApps({ host: { version } })
  const message = `server runs Swarmdeck ${version}, but this computer runs 1.2.3. ${remedy}`
  expect(await firstOf(window.alwaysOn.status({ connectionId }))).toMatchObject({
    state: 'outdated',
    reason: message,
  })
  await expect(
    window.automation.add({
      connectionId,
      name: 'Restart',
      on: true,
      when: { kind: 'alert', rule: 'disk' },
      actions: [{ kind: 'service.restart', service }],
    }),
  ).rejects.toMatchObject({ code: 'host.otherVersion', message })
  expect((await readRules(window, connectionId)).rules).toEqual([])
  expect((await readRules(host.client, remoteId)).rules).toEqual([])
  // Settings needs this to offer the update.
  expect(await window.alwaysOn.get()).toMatchObject({ running: { version }, error: null })
})
