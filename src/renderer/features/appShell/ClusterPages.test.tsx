import { cleanup, screen } from '@testing-library/react'
import { Route, Routes } from 'react-router'
import { expect, it } from 'vitest'
import { contract } from '#shared/contract/index.ts'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { buildTypedClient } from '#shared/rpc/dispatch.ts'
import { createTestApi } from '#testing/renderer/testApi.ts'
import { ApiProvider } from '#api/ApiProvider.tsx'
import { emptySnapshot } from '#api/applyClusterChanges.ts'
import { ClusterContext } from '#api/clusterHooks.ts'
import type { ClusterSnapshot, ClusterStore } from '#api/clusterStore.ts'
import { address } from '#api/pageUrls.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { liveValue } from '#api/liveValue.ts'
import { renderPage } from '#testing/renderer/renderPage.tsx'
import { ConnectionDialogs } from '../connections/ConnectionDialogs.tsx'
import { ClusterPages } from './ClusterPages.tsx'

const never = new Promise<never>(() => {})
const pendingClient = buildTypedClient(contract, {
  call: () => never,
  listen: () => ({ [Symbol.asyncIterator]: () => ({ next: () => never }) }),
})

function show(
  problem: ErrorCode | null,
  synced = true,
  nodes: ClusterSnapshot['nodes'] = [],
  path = '/',
): void {
  const state: ClusterSnapshot = {
    ...emptySnapshot.shown,
    connection: connection(),
    link: {
      state: 'connected',
      since: '2026-01-31T10:00:00.000Z',
      via: 'socket',
      latencyMs: 1,
      engineVersion: '28.5.2',
      apiVersion: '1.51',
    },
    nodes,
    synced,
    live: false,
    asOf: '2026-01-31T10:00:00.000Z',
    problem: problem === null ? null : new AppError(problem, 'Docker did not respond.').toData(),
  }
  const noop = (): void => {}
  const store: ClusterStore = {
    ...liveValue(state),
    acquire: () => noop,
    setConnection: noop,
    restart: noop,
    close: noop,
  }
  const api = createTestApi(pendingClient)
  renderPage(
    <ApiProvider api={api}>
      <ConnectionDialogs>
        <ClusterContext value={store}>
          <Routes>
            <Route element={<ClusterPages />}>
              <Route path="*" element={<p>the page</p>} />
            </Route>
          </Routes>
        </ClusterContext>
      </ConnectionDialogs>
    </ApiProvider>,
    path,
  )
}

it('keeps the page visible during a temporary error and shows the error', () => {
  show('timeout')
  expect(screen.getByText('the page')).toBeInTheDocument()
  expect(screen.getByText('Cannot load cluster data. Retrying automatically.')).toBeInTheDocument()
  expect(screen.getByText('Docker did not respond.')).toBeInTheDocument()
})

it('replaces the page if the swarm itself has a problem', () => {
  show('swarm.none')
  expect(screen.queryByText('the page')).toBeNull()
  expect(screen.getByRole('heading', { name: 'This server is not in a swarm' })).toBeInTheDocument()
})

it('replaces the page with any error that occurs before the cluster has loaded', () => {
  show('timeout', false)
  expect(screen.queryByText('the page')).toBeNull()
  expect(screen.getByText('Docker did not respond.')).toBeInTheDocument()
})

it('shows only the lists that need no tasks while tasks are loading', () => {
  show(null, false, [sampleNode()], address.services(connection().id))
  expect(screen.getByText('the page')).toBeInTheDocument()
  expect(screen.getByText('Loading tasks. Health and nodes will appear shortly.')).toBeInTheDocument()
  cleanup()
  show(null, false, [sampleNode()], address.overview(connection().id))
  expect(screen.queryByText('the page')).toBeNull()
  expect(screen.getByText('Loading tasks. Health and nodes will appear shortly.')).toBeInTheDocument()
})
