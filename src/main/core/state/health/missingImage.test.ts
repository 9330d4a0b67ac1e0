import { expect, test } from 'vitest'
import { MISSING_IMAGE_REMEDY } from '#shared/apps/missingImage.ts'
import { explainPlacement } from '#shared/state/explainPlacement.ts'
import { sampleNode, sampleService, sampleTask } from '#testing/state/samples.ts'
import { explainServiceState } from './explainServiceState.ts'

const label = 'swarmdeck.app.shop_build.102ac52e29e5'
const node = (id: string, overrides: Parameters<typeof sampleNode>[0] = {}) =>
  sampleNode({ id, hostname: id, ...overrides })
const explain = (
  task: Parameters<typeof sampleTask>[0],
  nodes = [node('node1')],
  constraints: string[] = [],
) =>
  explainServiceState(
    sampleService({ running: 0, constraints }),
    [sampleTask(task)],
    new Map(nodes.map((each) => [each.id, each])),
    Date.parse('2026-01-31T10:00:30Z'),
  )
const failPull = (repository: string) => {
  const image = `${repository}@sha256:${'1'.repeat(64)}`
  return explain({ state: 'rejected', desiredState: 'shutdown', image, error: `No such image: ${image}` })
}

test.each(['shop_build', 'blog'])('a failed pull of the built image %s blames no registry', (name) => {
  const reason = failPull(`127.0.0.1:47271/${name}`)
  expect(reason).toMatchObject({ plain: 'The built image is missing on node1', remedy: MISSING_IMAGE_REMEDY })
  expect(reason?.lacks).toBeUndefined()
})

test('a failed pull of a pushed build blames its registry', () => {
  expect(failPull('registry.example.com/shop_build')?.plain).toContain('registry credentials')
})

const pending = {
  state: 'pending',
  nodeId: null,
  error: 'no suitable node (scheduling constraints not satisfied on 2 nodes)',
} as const
const constraints = ['node.role==worker', `node.labels.${label}==1`]
const holder = node('node1', { role: 'manager', labels: { [label]: '1' } })

test('a node without the image label lacks the image, and is never offered the label', () => {
  const nodes = [holder, node('node2', { role: 'worker' })]
  const cause = 'The built image is missing on node2'
  expect(explain(pending, nodes, constraints)).toMatchObject({ plain: cause, remedy: MISSING_IMAGE_REMEDY })
  const table = explainPlacement(sampleService({ running: 0, constraints }), nodes, [], new Map())
  expect(table).toMatchObject({
    cause,
    remedies: [{ title: 'Deploy again' }, { title: 'Remove the constraint' }],
  })
  expect(table.rules.join()).not.toContain('swarmdeck.app')
})

test.each([{ role: 'manager' }, { role: 'worker', architecture: 'riscv64' }] as const)(
  'the image is not the cause if a copy would not help: %o',
  (overrides) => {
    expect(explain(pending, [holder, node('node2', overrides)], constraints)?.plain).toBe(
      'No node meets its constraints (node.role==worker, has the built image)',
    )
  },
)
