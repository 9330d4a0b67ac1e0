import { expect, it } from 'vitest'
import type { Action } from '#shared/actions/index.ts'
import type { OperationStep } from '#shared/state/operation.ts'
import { stub } from '#testing/stub.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { isHarmlessFailure } from './harmlessFailures.ts'

const failed: OperationStep = { title: '', state: 'failed', detail: '' }
const done: OperationStep = { ...failed, state: 'done' }
const failedBuild: OperationStep = { ...failed, facts: { isBuild: true } }
const untouched = { originalSpecs: new Map() }
const updated = { originalSpecs: new Map([['web', stub<RawSpec>({})]]) }

it.each<[Action['kind'], string, OperationStep[], Parameters<typeof isHarmlessFailure>[1], boolean]>([
  ['node.openPort', 'in its test', [done, failed], untouched, true],
  ['volume.create', 'on all nodes', [failed, failed], untouched, true],
  ['volume.create', 'on one node', [done, failed], untouched, false],
  ['stack.deploy', 'in its build', [failedBuild], untouched, true],
  ['stack.deploy', 'after its build', [{ ...done, facts: { isBuild: true } }, failed], untouched, false],
  ['app.deploy', 'in its build', [failedBuild], untouched, true],
  ['secret.rotate', 'before an update', [failed], untouched, true],
  ['secret.rotate', 'after an update', [failed], updated, false],
  ['service.move', 'and was reverted', [failed], { ...updated, isUnchanged: () => true }, true],
  ['service.move', 'halfway', [failed], { ...updated, isUnchanged: () => false }, false],
  ['backup.create', 'at once', [failed], untouched, false],
])('%s that failed %s', (kind, _, steps, accepted, expected) => {
  expect(isHarmlessFailure({ action: stub<Action>({ kind, automatic: false }), steps }, accepted)).toBe(
    expected,
  )
})

it('the failed build of an automatic deploy stays', () => {
  const action = stub<Action>({ kind: 'app.deploy', automatic: true })
  expect(isHarmlessFailure({ action, steps: [failedBuild] }, untouched)).toBe(false)
})
