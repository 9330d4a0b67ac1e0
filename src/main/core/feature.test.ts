import { expect, expectTypeOf, test, vi } from 'vitest'
import { bindTools, defineAction, type ActionTable } from './actions/defineAction.ts'
import { combineFeatures } from './feature.ts'
import { lateBinding } from './lateBinding.ts'

test('the combined type has only the action kinds that features supply', () => {
  const scale = defineAction<'service.scale'>({ preview: vi.fn(), run: vi.fn() })
  const restart = defineAction<'service.restart'>({ needsEngine: false, preview: vi.fn(), run: vi.fn() })
  const bound = bindTools({ 'service.restart': restart }, (tools) => tools)
  const { actions } = combineFeatures([{ actions: { 'service.scale': scale } }, {}, { actions: bound }])
  expect(actions).toMatchObject({ 'service.scale': scale, 'service.restart': { needsEngine: false } })
  expectTypeOf<keyof typeof actions>().toEqualTypeOf<'service.scale' | 'service.restart'>()
  expectTypeOf(actions).not.toExtend<ActionTable>()
})

test('features close in reverse order, and a slow feature does not delay the others', async () => {
  const events: string[] = []
  const closeSlowly = async () => {
    events.push('second closing')
    await new Promise((resolve) => setImmediate(resolve))
    events.push('second closed')
  }
  await combineFeatures([{ close: () => void events.push('first closed') }, { close: closeSlowly }]).close()
  expect(events).toEqual(['second closing', 'first closed', 'second closed'])
})

test('a late binding throws until it is set', () => {
  const binding = lateBinding<object>('metrics')
  expect(binding.get).toThrow('"metrics" was used before it was created.')
  const value = {}
  binding.set(value)
  expect(binding.get()).toBe(value)
})
