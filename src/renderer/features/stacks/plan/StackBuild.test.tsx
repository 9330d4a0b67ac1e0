// Tests the build that precedes the plan of a Compose project.
import { act, fireEvent, screen, waitFor } from '@testing-library/react'
import { StrictMode } from 'react'
import { expect, it } from 'vitest'
import type { StackPlan } from '../../../../shared/model/swarm/stack.ts'
import type { Operation } from '../../../../shared/state/operation.ts'
import { operation } from '../../../../testing/renderer/clusterFixtures.ts'
import {
  accessibilityFindings,
  renderCluster,
  type FakeHandlers,
} from '../../../../testing/renderer/renderCluster.tsx'
import { plan, source } from '../../../../testing/stacks/stackFixtures.ts'
import { PlanStep } from './PlanStep.tsx'

const record = (origin: string) => `x-swarmdeck: { origin: ${origin}, builds: { web: { context: . } } }\n`
const project = source(`${record('folder')}services: { web: { image: swarmdeck.invalid/unbuilt } }`)
const builds = [{ services: ['web'], image: 'swarmdeck.invalid/shop-web:1', node: 'node1' }]
const build = (overrides: Partial<Operation>) =>
  operation({ id: 'b1', action: { kind: 'stack.build', stack: 'shop', plan: 'p1' }, ...overrides })
const noop = (): void => {}
const planStep = (planned = { source: project }) => (
  <StrictMode>
    <PlanStep
      connectionId="c1"
      stack="shop"
      planned={planned}
      renderHead={() => null}
      onCancel={noop}
      onAccepted={noop}
    />
  </StrictMode>
)

function renderBuild(answers: FakeHandlers = {}, page = planStep()) {
  const state: { plan: Partial<StackPlan>; runs: number } = { plan: { builds }, runs: 0 }
  const view = renderCluster(page, {
    answers: {
      'stacks.plan': () => plan(state.plan),
      'actions.run': () => build({ id: `b${(state.runs += 1)}` }),
      ...answers,
    },
  })
  const actions = () => view.inputsOf('actions.run')
  return { ...view, state, actions }
}
const findStop = () => screen.findByRole('button', { name: 'Stop the build' })
const findSummary = () => screen.findByRole('status', { name: 'Plan summary' })
const press = (name: string) => fireEvent.click(screen.getByRole('button', { name }))

it('builds once with a live log, and then shows a new plan', async () => {
  const view = renderBuild()
  await findStop()
  view.emitOperation(build({ log: [{ at: '2026-01-01T10:00:00.000Z', text: '#5 [2/2] RUN make' }] }))
  await waitFor(() => expect(screen.getByRole('log', { name: 'Build log' })).toHaveTextContent('RUN make'))
  expect(await accessibilityFindings()).toEqual([])
  press('Deploy shop')
  view.state.plan = { id: 'p2' }
  view.emitOperation(build({ state: 'converged' }))
  await findSummary()
  press('Deploy shop')
  expect(view.actions()).toMatchObject([
    { action: { kind: 'stack.build', stack: 'shop', plan: 'p1' } },
    { action: { kind: 'stack.deploy', plan: 'p2' } },
  ])
  expect(view.inputsOf('stacks.plan').at(-1)).toMatchObject({
    versionObjects: true,
    keepRotatedSecrets: true,
  })
})

it('plans an ordinary stack file without the options of a project', async () => {
  const view = renderBuild({ 'stacks.plan': () => plan() }, planStep({ source: source() }))
  await findSummary()
  expect(view.inputsOf('stacks.plan').at(-1)).not.toHaveProperty('versionObjects')
  expect(screen.queryByText('Rebuild with fresh base images')).toBeNull()
})

it('does not build again if the files changed during the build', async () => {
  const view = renderBuild()
  await findStop()
  view.state.plan = { id: 'p2', builds }
  view.emitOperation(build({ state: 'converged' }))
  expect(await screen.findByText('The files of web changed during the build')).toBeVisible()
  expect(view.actions()).toHaveLength(1)
})

it('retries a failed build with a new plan, which has the corrected files', async () => {
  const view = renderBuild()
  await findStop()
  const error = { code: 'internal', message: 'web failed at RUN make.', hint: '', retryable: false } as const
  view.emitOperation(build({ state: 'failed', error }))
  expect(await screen.findByRole('alert')).toHaveTextContent('web failed at RUN make.')
  view.state.plan = { id: 'p2', builds }
  press('Retry')
  await findStop()
  expect(view.actions()).toMatchObject([{ action: { plan: 'p1' } }, { action: { plan: 'p2' } }])
})

it('stops a build, and does not start another', async () => {
  const view = renderBuild()
  fireEvent.click(await findStop())
  expect(view.inputsOf('actions.detach')).toEqual([{ operationId: 'b1' }])
  view.emitOperation(build({ state: 'stopped' }))
  expect(await screen.findByText('The build was stopped')).toBeVisible()
  expect(view.actions()).toHaveLength(1)
})

it('follows a build that is still running when the user returns', async () => {
  const view = renderBuild()
  await findStop()
  await act(async () => view.emitOperation(build({})))
  view.rerender(null)
  view.rerender(planStep({ source: { ...project } }))
  await findStop()
  view.state.plan = {}
  view.emitOperation(build({ state: 'converged' }))
  await findSummary()
  expect(view.actions()).toHaveLength(1)
})

it('builds nothing for a plan with errors', async () => {
  const view = renderBuild({ 'stacks.plan': () => plan({ builds, blocked: true }) })
  await findSummary()
  expect(view.actions()).toEqual([])
})

it('rebuilds with fresh base images, and then plans without that option', async () => {
  const view = renderBuild({ 'stacks.plan': ({ rebuild }) => plan(rebuild ? { builds } : {}) })
  await findSummary()
  fireEvent.click(screen.getByText('Rebuild with fresh base images'))
  await findStop()
  view.emitOperation(build({ state: 'converged' }))
  await findSummary()
  expect(view.actions()).toHaveLength(1)
})

it.each([
  ['git', 1],
  ['folder', 0],
])('for the deployed files of a %s project, offers %i rebuild', async (origin, count) => {
  renderBuild({ 'stacks.plan': () => plan() }, planStep({ source: source(record(origin)) }))
  await findSummary()
  expect(screen.queryAllByText('Rebuild with fresh base images')).toHaveLength(count)
})

it.each([
  ['outdated', 1],
  ['connected', 0],
])('on an always-on host that is %s, auto-deploy gets %i warning', async (state, count) => {
  const git = { url: 'https://git.test/shop.git', ref: '', path: '', commit: 'a'.repeat(40) }
  renderBuild(
    { 'stacks.plan': () => plan(), 'alwaysOn.status': () => [{ state, name: 'node1', reason: null }] },
    planStep({ source: { ...project, git } }),
  )
  await findSummary()
  fireEvent.click(screen.getByRole('checkbox', { name: 'Auto-deploy this branch' }))
  await act(() => new Promise((resolve) => setTimeout(resolve, 50)))
  expect(screen.queryAllByText(/cannot auto-deploy a Compose project/)).toHaveLength(count)
})
