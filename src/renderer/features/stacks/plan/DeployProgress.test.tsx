import { screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { revision, source } from '#testing/stacks/stackFixtures.ts'
import { DeployProgress } from './DeployProgress.tsx'

const noop = (): void => {}

it('offers the rollback only if the newest deploy failed and left something live', async () => {
  const revisions = (live: 'all' | 'partly') => [
    revision({ id: 'r2', number: 2, outcome: 'failed' }),
    revision({ id: 'r1', number: 1, isPrevious: true, live }),
  ]
  const deploys = [
    ['newest', 'failed', 'r2'],
    ['older', 'failed', 'r0'],
    ['partly', 'rolledBack', 'r2'],
    ['restored', 'rolledBack', 'r2'],
  ] as const
  renderCluster(
    <>
      {deploys.map(([stack, state, version]) => (
        <DeployProgress
          key={stack}
          connectionId="c1"
          stack={stack}
          operation={operation({ state, version })}
          files={{ source: source(), onChange: noop }}
          onEdit={noop}
          onPlanAgain={noop}
        />
      ))}
    </>,
    { answers: { 'stacks.revisions': ({ stack }) => revisions(stack === 'restored' ? 'all' : 'partly') } },
  )
  const listTargets = () =>
    screen.getAllByRole('link', { name: 'Roll back to 1…' }).map((link) => link.getAttribute('href'))
  await waitFor(() =>
    expect(listTargets()).toEqual([expect.stringMatching(/newest.*r1/), expect.stringMatching(/partly.*r1/)]),
  )
})
