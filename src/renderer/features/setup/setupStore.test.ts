import { describe, expect, it, vi } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Setup } from '#shared/model/setup/setup.ts'
import { liveValue } from '#api/liveValue.ts'
import type { TransportStatus } from '#api/transportStatus.ts'
import { withChoices, draft, machine } from '#testing/renderer/setupFixtures.ts'
import { createSetupStore, type ChoicesPatch } from './setupStore.ts'

function createFixture(first: Setup = draft()) {
  let current = first
  let push: (setup: Setup) => void = () => {}
  const requests: ChoicesPatch[] = []
  const held: (() => void)[] = []
  const state = { hold: false, refuse: null as AppError | null }
  const tick = (setup: Setup): Setup => ({
    ...setup,
    updatedAt: new Date(Date.parse(setup.updatedAt) + 1000).toISOString(),
  })
  const change = async ({ choices }: { readonly choices: ChoicesPatch }) => {
    requests.push(choices)
    if (state.hold) await new Promise<void>((resolve) => held.push(resolve))
    if (state.refuse !== null) throw state.refuse
    current = tick(withChoices(current, choices))
    return current
  }
  async function* watch(): AsyncIterable<Setup> {
    yield current
    for (;;) yield await new Promise<Setup>((resolve) => (push = resolve))
  }
  // The store calls only these two methods, so a partial fake client is enough.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const client = { setup: { change, watch } } as unknown as Client
  const transport = liveValue<TransportStatus>({ state: 'open' })
  const store = createSetupStore(client, transport, first.id)
  const close = store.open()
  return {
    store,
    transportStatus: transport,
    asked: requests,
    state,
    close,
    release: () => held.splice(0).forEach((each) => each()),
    push: (setup: Setup) => push(setup),
    name: () => store.get().setup?.choices.name,
  }
}
const waitForLoad = async (page: ReturnType<typeof createFixture>) =>
  vi.waitFor(() => expect(page.store.get().setup).not.toBeNull(), 20_000)

describe('a change', () => {
  it('is shown immediately and saved', async () => {
    const page = createFixture()
    await waitForLoad(page)
    page.store.change({ name: 'ams' })
    expect(page.name()).toBe('ams')
    expect(page.store.get().saving).toBe('saving')
    await page.store.waitForSave()
    expect(page.store.get()).toMatchObject({ saving: 'saved', saveError: null })
    expect(page.asked).toEqual([{ name: 'ams' }])
    page.close()
  })

  it('is batched with others while a request is in flight', async () => {
    const page = createFixture()
    await waitForLoad(page)
    page.state.hold = true
    page.store.change({ name: 'a' })
    page.store.change({ name: 'am' })
    page.store.change({ machines: [machine('m1', 'fra-1')] })
    page.store.change({ name: 'ams' })
    page.state.hold = false
    page.release()
    await page.store.waitForSave()
    expect(page.asked).toEqual([{ name: 'a' }, { name: 'ams', machines: [machine('m1', 'fra-1')] }])
    expect(page.name()).toBe('ams')
    page.close()
  })

  it('is not overwritten by an older update from the stream', async () => {
    const page = createFixture()
    await waitForLoad(page)
    page.store.change({ name: 'ams' })
    await page.store.waitForSave()
    page.push(draft())
    await new Promise((resolve) => setTimeout(resolve))
    expect(page.name()).toBe('ams')
    page.close()
  })

  it('stays visible after a failed save and is resent with the next change', async () => {
    const page = createFixture()
    await waitForLoad(page)
    page.state.refuse = new AppError('setup.running', 'The setup is running.')
    page.store.change({ name: 'ams' })
    await expect(page.store.waitForSave()).rejects.toThrow('The setup is running.')
    expect(page.name()).toBe('ams')
    expect(page.store.get()).toMatchObject({ saving: 'refused', saveError: { code: 'setup.running' } })
    page.state.refuse = null
    page.store.change({ accepted: ['m1/disk'] })
    await page.store.waitForSave()
    expect(page.asked.at(-1)).toEqual({ name: 'ams', accepted: ['m1/disk'] })
    expect(page.store.get().saveError).toBeNull()
    page.close()
  })

  it('is saved after reconnecting if it was made while disconnected', async () => {
    const page = createFixture()
    await waitForLoad(page)
    page.state.refuse = new AppError('rpc.disconnected', 'The connection to Swarmdeck was lost.')
    page.store.change({ name: 'ams' })
    await expect(page.store.waitForSave()).rejects.toThrow('was lost')
    page.state.refuse = null
    page.transportStatus.set({ state: 'connecting' })
    page.transportStatus.set({ state: 'open' })
    await page.store.waitForSave()
    expect(page.store.get().saving).toBe('saved')
    page.close()
  })
})
