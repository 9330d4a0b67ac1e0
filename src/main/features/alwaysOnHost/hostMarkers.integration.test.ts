import { expect, it, onTestFinished, vi } from 'vitest'
import { waitForEnd } from '#testing/alwaysOnHost/hostFixture.ts'
import { openLinkedApps } from '#testing/alwaysOnHost/linkedApps.ts'
import { stub } from '#testing/stub.ts'
import * as configs from '#core/docker/api/internalConfigs.ts'
import { HostMarkers } from './hostMarkers.ts'

it('names the host to an installation without it, until the record is removed', async () => {
  const { laptop, connectionId, waitForState } = await openLinkedApps()
  const { client } = laptop
  await waitForEnd(client, (await client.actions.run({ connectionId, action: { kind: 'alwaysOn.move' } })).id)
  await client.alwaysOn.detach()
  expect(await waitForState('notAttached')).toMatchObject({ name: 'server', address: 'server.invalid' })
  await client.actions.run({ connectionId, action: { kind: 'alwaysOn.unmark' } })
  await waitForState('none')
})

const mine = { name: 'mine', host: 'mine.invalid', port: 22 }

function setUp(overrides = {}, readOnly = false) {
  onTestFinished(() => void vi.restoreAllMocks())
  const labels = { name: 'other', host: 'other.invalid', port: '2222', ...overrides }
  const clusters = {
    connection: () => ({ readOnly }),
    snapshot: () => ({ synced: true }),
    engine: () => null,
  }
  return {
    markers: new HostMarkers(stub(clusters), () => {}),
    list: vi.spyOn(configs, 'listInternalConfigs').mockResolvedValue([stub({ name: 'host', labels })]),
    relabel: vi.spyOn(configs, 'relabelInternalConfig').mockResolvedValue(true),
    remove: vi.spyOn(configs, 'removeInternalConfig').mockResolvedValue(),
  }
}

it('reads another host’s record once, and replaces it only on request', async () => {
  const { markers, list, relabel, remove } = setUp()
  await markers.write('c', mine, false)
  expect(markers.get('c')).toEqual({ name: 'other', address: 'other.invalid:2222' })
  await markers.write('c', mine, false)
  expect(list).toHaveBeenCalledOnce()
  await markers.remove('c', 'mine')
  expect(remove).not.toHaveBeenCalled()
  await markers.write('c', mine, true)
  expect(relabel).toHaveBeenCalledOnce()
})

it.each([{ host: '-v' }, { name: 'two words' }, { port: '0' }])(
  'ignores and repairs a record with %o',
  async (labels) => {
    const { markers, relabel } = setUp(labels)
    await markers.write('c', mine, false)
    expect(relabel).toHaveBeenCalledOnce()
  },
)

it('changes nothing in a read-only cluster', async () => {
  const { markers, relabel } = setUp({}, true)
  await markers.write('c', mine, true)
  expect(relabel).not.toHaveBeenCalled()
  await expect(markers.remove('c')).rejects.toThrow('read-only')
})
