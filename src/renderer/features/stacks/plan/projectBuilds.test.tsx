// Tests the builds in the plan and the deploy of a Compose project.
import { act, fireEvent, screen, waitFor } from '@testing-library/react'
import { StrictMode } from 'react'
import { expect, it } from 'vitest'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { plan, source } from '#testing/stacks/stackFixtures.ts'
import { DeployProgress } from './DeployProgress.tsx'
import { PlanStep } from './PlanStep.tsx'

const record = (origin: string) => `x-swarmdeck: { origin: ${origin}, builds: { web: { context: . } } }\n`
const project = source(`${record('folder')}services: { web: { image: swarmdeck.invalid/unbuilt } }`)
const builds = [{ services: ['web'], image: 'swarmdeck.invalid/shop-web:1', node: 'node1' }]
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

const renderBuild = (answers: FakeHandlers = {}, page = planStep()) =>
  renderCluster(page, {
    answers: { 'stacks.plan': () => plan({ builds }), 'actions.run': () => operation({}), ...answers },
  })
const findSummary = () => screen.findByRole('status', { name: 'Plan summary' })

it('lists the builds in the plan, and leaves them to the deploy', async () => {
  const view = renderBuild()
  expect(await findSummary()).toHaveTextContent('1 image will be built')
  expect(screen.getByText('Build image').parentElement).toHaveTextContent('Build image web on node1')
  fireEvent.click(screen.getByRole('button', { name: 'Deploy shop' }))
  await waitFor(() =>
    expect(view.inputsOf('actions.run')).toMatchObject([{ action: { kind: 'stack.deploy', plan: 'p1' } }]),
  )
  expect(view.inputsOf('stacks.plan').at(-1)).toMatchObject({
    versionObjects: true,
    keepRotatedSecrets: true,
    rebuild: false,
  })
})

it.each([
  [true, 'The images are being prepared.'],
  [false, 'This deploy is queued.'],
])('shows the output only of a deploy that builds (%s)', async (isBuild, outcome) => {
  const deploy = operation({
    state: 'running',
    steps: [
      { title: 'First', state: 'running', detail: '', facts: { isBuild } },
      { title: 'Plan again', state: 'waiting', detail: '', facts: { isReplan: true } },
    ],
    log: [{ at: '2026-01-01T10:00:00.000Z', text: '#5 [2/2] RUN make' }],
  })
  const files = { source: project, onChange: noop }
  renderBuild(
    {},
    <DeployProgress
      connectionId="c1"
      stack="shop"
      operation={deploy}
      files={files}
      onEdit={noop}
      onPlanAgain={noop}
    />,
  )
  expect(await screen.findByText(outcome)).toBeVisible()
  expect(screen.queryAllByText(/RUN make/)).toHaveLength(Number(isBuild))
  expect(await accessibilityFindings()).toEqual([])
})

it('plans an ordinary stack file without the options of a project', async () => {
  const view = renderBuild({ 'stacks.plan': () => plan() }, planStep({ source: source() }))
  await findSummary()
  expect(view.inputsOf('stacks.plan').at(-1)).not.toHaveProperty('versionObjects')
  expect(screen.queryByText('Rebuild with fresh base images')).toBeNull()
})

it('plans a rebuild with fresh base images', async () => {
  renderBuild({ 'stacks.plan': ({ rebuild }) => plan(rebuild ? { builds } : {}) })
  expect(await findSummary()).not.toHaveTextContent('will be built')
  fireEvent.click(screen.getByText('Rebuild with fresh base images'))
  expect(await screen.findByText('Build image')).toBeVisible()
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
  expect(screen.queryAllByText(/node1 runs another version/)).toHaveLength(count)
})

it('offers to update a database that keeps its image', async () => {
  const kept = {
    severity: 'note',
    code: 'plan.imagesKept',
    message: 'db keeps its image.',
    hint: '',
  } as const
  const view = renderBuild({
    'stacks.plan': () =>
      plan({
        findings: [{ ...kept, item: 'shop_db', place: null, fixes: [{ kind: 'option', option: 'pull' }] }],
      }),
  })
  const button = await screen.findByRole('button', { name: 'Update databases and brokers' })
  expect(view.inputsOf('stacks.plan').at(-1)).not.toMatchObject({ pull: true })
  fireEvent.click(button)
  await waitFor(() => expect(view.inputsOf('stacks.plan').at(-1)).toMatchObject({ pull: true }))
  expect(screen.getByRole('checkbox', { name: 'Update databases and brokers' })).toBeChecked()
})
