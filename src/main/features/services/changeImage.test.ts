import { expect, it, onTestFinished, vi } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { runAction } from '#testing/actions/runAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'

it.each([{}, { ruleId: 'rule' }])(
  'sends no update if the registry never responds (caller: %j)',
  async (caller) => {
    // Shorten the 45-second registry timeout, which takes two seconds even on the sped-up test clock.
    const timeout = AbortSignal.timeout.bind(AbortSignal)
    const spy = vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => timeout(ms === 45_000 ? 50 : ms))
    onTestFinished(() => spy.mockRestore())
    const Spec = {
      Name: 'web',
      Mode: { Replicated: {} },
      TaskTemplate: { ContainerSpec: { Image: `web:1@sha256:${'a'.repeat(64)}` } },
    }
    const fake = await fakeEngine(({ path }) =>
      path.startsWith('/distribution/')
        ? new Promise(() => {})
        : { body: { ID: 'web', Version: { Index: 1 }, Spec } },
    )
    onTestFinished(() => fake.close())
    const tools = toolsWith({ logins: async () => null, caller: { via: 'rest', user: 'ana', ...caller } })
    const update = action.parse({ kind: 'service.image', service: 'web', image: 'web:1', newest: 'build' })
    await expect(
      runAction(update, { engine: fake.engine, tools, signal: new AbortController().signal }),
    ).rejects.toThrow('did not respond within 45 s')
    expect(fake.requests.filter(({ method }) => method !== 'GET')).toEqual([])
  },
)
