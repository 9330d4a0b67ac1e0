import { expect, test } from 'vitest'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { findPreviousRelease } from './previousRelease.ts'
import { findReplacedBuilds } from './revisionImages.ts'
import type { Outcome } from './revisionTable.ts'

const release = (
  number: number,
  image: string,
  outcome?: Outcome,
  replaces?: string | null,
  secret = 'key',
) =>
  revisionFixture(number, { digests: { web: { image, [`secrets.${secret}`]: 'same' } }, replaces }, outcome)

// oxlint-disable-next-line typescript/no-unsafe-type-assertion
const emptyPlan = { items: [] } as never
function rollback(number: number, image: string, target: number, outcome?: Outcome) {
  const { revision, document } = release(number, image, outcome)
  return { revision, document: { ...document, plan: emptyPlan, restores: `r${target}` } }
}

test.each([
  ['skips a failed deploy', [release(3, 'c'), release(2, 'b', 'failed')], 1],
  ['undoes a failed deploy', [release(3, 'b', 'rolledBack'), release(2, 'b')], 2],
  [
    'returns to a detached deploy that ran',
    [release(3, 'c', 'stopped', 'r2'), release(2, 'b', 'stopped')],
    2,
  ],
  [
    'skips a detached deploy that did not run',
    [release(3, 'c', 'stopped', null), release(2, 'b', 'stopped')],
    1,
  ],
  ['does not guess whether a detached deploy ran', [release(3, 'c'), release(2, 'b', 'stopped')], undefined],
  ['skips a repeated deploy', [release(3, 'b'), release(2, 'b')], 1],
  ['finishes an interrupted rollback', [rollback(3, 'a', 1, 'stopped'), release(2, 'b')], 1],
  ['retries a failed rollback', [rollback(3, 'a', 1, 'failed'), release(2, 'b')], 1],
  ['stays after a rollback', [rollback(4, 'a', 1), rollback(3, 'a', 1, 'stopped'), release(2, 'b')], 1],
  [
    'stays after the rollback of a failed deploy',
    [rollback(4, 'b', 2), release(3, 'c', 'failed'), release(2, 'b')],
    2,
  ],
  ['undoes the return to a newer release', [rollback(4, 'b', 2), rollback(3, 'a', 1), release(2, 'b')], 3],
  ['goes back after a removed stack was restored', [rollback(3, 'b', 2), release(2, 'b')], 1],
  ['undoes a release after a rollback', [release(4, 'c'), rollback(3, 'a', 1), release(2, 'b')], 3],
  ['skips a rotation', [release(3, 'b', 'converged', 'r2', 'key_v2'), release(2, 'b')], 1],
])('a rollback %s', (_, newer, expected) => {
  expect(findPreviousRelease([...newer, release(1, 'a')])?.revision.number).toBe(expected)
})

test.each([
  ['skips a project’s move', 'node.hostname == node2', 1],
  ['undoes another edit of its constraints', 'node.hostname == node1, node.labels.zone == b', 2],
])('a rollback %s', (_, constraints, expected) => {
  const placed = (number: number, image: string, list = 'node.hostname == node1') => {
    const text = `services: { web: { deploy: { placement: { constraints: [${list}] } } } }\nx-swarmdeck: { origin: folder }`
    const source = {
      files: [{ path: 'a.yml', text, encoding: 'utf8' as const }],
      compose: ['a.yml'],
      env: {},
      profiles: [],
    }
    return revisionFixture(number, { source, digests: { web: { image, 'placement.constraints': list } } })
  }
  const history = [placed(3, 'b', constraints), placed(2, 'b'), placed(1, 'a')]
  expect(findPreviousRelease(history)?.revision.number).toBe(expected)
})

test('a rebuilt local image is a release that cannot be rolled back', () => {
  const images = { web: 'app:latest' }
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const plan = { items: [{ name: 'web', isRebuilt: true }] } as never
  const history = [revisionFixture(2, { images, plan }), revisionFixture(1, { images })]
  expect(findPreviousRelease(history)).toBe(history[1])
  expect(history.map((each) => findReplacedBuilds(each, history))).toMatchObject([
    [],
    [{ severity: 'error' }],
  ])
})
