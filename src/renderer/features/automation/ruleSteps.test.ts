import { expect, test } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { applyEditedActions, toSteps, withTargets } from './ruleSteps.ts'

const update = (service: string, more: object = {}) =>
  action.parse({ kind: 'service.image', service, image: `${service}:1.0`, newest: 'patch', ...more })
const onlyStep = (...actions: unknown[]) => {
  const [step, ...others] = toSteps(actions.map((each) => action.parse(each)))
  if (step === undefined || others.length > 0) throw new Error('Expected one step')
  return step
}

test('groups only consecutive actions with the same settings into a step, without losing or reordering any', () => {
  const fixed = { newest: undefined }
  const actions = [
    update('a', { except: ['a:1.1'] }),
    update('b'),
    update('b'),
    update('c', { newest: 'minor' }),
    update('d', fixed),
    update('e', fixed),
  ]
  const steps = toSteps(actions)
  expect(steps.map((step) => step.actions.length)).toEqual([2, 1, 1, 1, 1])
  expect(steps.flatMap((step) => step.actions)).toEqual(actions)
})

test('a service added to a step inherits the update policy, but not the image or failed versions of other services', () => {
  const web = update('web', { except: ['web:1.1'], lastImage: 'web:1.0', withRegistryAuth: true })
  const { actions } = withTargets(
    onlyStep(web),
    ['web', 'api'],
    [{ name: 'api', image: 'api:1.0@sha256:abc' }],
  )
  expect(actions).toEqual([web, update('api', { withRegistryAuth: true })])
})

test('nodes that are drained in one step reference each other', () => {
  const step = onlyStep({ kind: 'node.drain', node: 'n1', together: ['gone'] })
  expect(withTargets(step, ['n1', 'n2'], []).actions).toMatchObject([
    { node: 'n1', together: ['n2'] },
    { node: 'n2', together: ['n1'] },
  ])
})

test('a command that is edited for one service changes for the whole step', () => {
  const exec = (service: string, command: string) => action.parse({ kind: 'service.exec', service, command })
  const [step] = applyEditedActions(onlyStep(exec('a', 'old'), exec('b', 'old')), [exec('a', 'new')])
  expect(step?.actions).toEqual([exec('a', 'new'), exec('b', 'new')])
})
