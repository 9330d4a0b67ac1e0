import { MantineProvider } from '@mantine/core'
import { render, screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { MemoryRouter } from 'react-router'
import { expect, test, vi } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import { createTestApi } from '#testing/renderer/testApi.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { ApiProvider } from '#api/ApiProvider.tsx'
import { OperationList } from './OperationList.tsx'

const operation = (overrides: Partial<Operation> = {}): Operation =>
  sampleOperation({
    action: { kind: 'node.drain', node: 'node3', scaleUpFirst: true },
    title: 'Draining node3',
    commands: ['docker node update --availability drain node3'],
    target: { kind: 'node', id: 'n3', name: 'node3' },
    progress: { done: 1, total: 4 },
    steps: [
      { title: 'Pause node3', state: 'done', detail: 'Nothing new is placed there' },
      { title: 'Drain node3', state: 'running', detail: '3 tasks have yet to leave' },
      { title: 'Take the second task of web back', state: 'waiting', detail: '' },
    ],
    ending: 'stop',
    detail: '3 tasks have yet to leave',
    ...overrides,
  })

async function* neverYields(): AsyncIterable<never> {
  await new Promise(() => {})
  yield* []
}

function show(shown: Operation, detach: () => Promise<unknown> = () => Promise.resolve({})) {
  const stop = vi.fn(detach)
  // The fake client implements only the methods that the list calls.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const client = {
    connections: { watch: neverYields },
    actions: { watch: neverYields, detach: stop },
  } as unknown as Client
  const api = createTestApi(client)
  render(
    <MantineProvider env="test">
      <ApiProvider api={api}>
        <MemoryRouter>
          <OperationList operations={[shown]} onCleared={() => {}} />
        </MemoryRouter>
      </ApiProvider>
    </MantineProvider>,
  )
  return { stop }
}

test('shows the steps of a running operation and marks the current step', () => {
  show(operation())
  const steps = screen.getByRole('list', { name: 'Steps of Draining node3' })
  const items = within(steps).getAllByRole('listitem')
  expect(items.map((each) => each.textContent)).toEqual([
    'Pause node3Nothing new is placed there',
    'Drain node33 tasks have yet to leave',
    'Take the second task of web back',
  ])
  expect(
    within(steps)
      .getAllByRole('img')
      .map((each) => each.getAttribute('aria-label')),
  ).toEqual(['Done', 'In progress', 'Waiting'])
  expect(items[1]).toHaveAttribute('aria-current', 'step')
})

test('clicking "Stop" sends one request and changes the label to "Stopping"', async () => {
  const { stop } = show(operation())
  await userEvent.click(screen.getByRole('button', { name: 'Stop: Draining node3' }))
  expect(stop).toHaveBeenCalledExactlyOnceWith({ operationId: 'o1' })
  const button = screen.getByRole('button', { name: 'Stop: Draining node3' })
  expect(button).toBeDisabled()
  expect(button).toHaveTextContent('Stopping')
})

test('Stop can be retried if the request fails', async () => {
  show(operation(), () => Promise.reject(new AppError('rpc.disconnected', 'The line is lost.')))
  await userEvent.click(screen.getByRole('button', { name: 'Stop: Draining node3' }))
  await waitFor(() => expect(screen.getByRole('button', { name: 'Stop: Draining node3' })).toBeEnabled())
})

test('offers "Stop watching" instead of "Stop" if Docker performs the change', () => {
  show(operation({ ending: 'detach', steps: [] }))
  expect(screen.getByRole('button', { name: 'Stop watching' })).toBeEnabled()
  expect(screen.queryByRole('list', { name: /^Steps/ })).toBeNull()
})

test('a failed step stays visible with its reason', () => {
  show(
    operation({
      state: 'failed',
      endedAt: '2026-01-01T10:01:00.000Z',
      steps: [
        { title: 'Pause node3', state: 'done', detail: '' },
        { title: 'Wait until web runs elsewhere too', state: 'failed', detail: 'no suitable node' },
        { title: 'Drain node3', state: 'skipped', detail: 'Not started' },
      ],
      error: new AppError('engine.failed', 'No second task runs elsewhere. node3 is paused.').toData(),
    }),
  )
  expect(screen.getByText('no suitable node')).toBeVisible()
  expect(screen.getByText('No second task runs elsewhere. node3 is paused.')).toBeVisible()
  expect(screen.queryByRole('button', { name: /^Stop/ })).toBeNull()
})

test('an error appears once, although the step, the log and the result all have it', () => {
  const reason = 'There is no route to node3.'
  const detail = `${reason} node3 is paused.`
  const at = '2026-01-01T10:01:00.000Z'
  show(
    operation({
      state: 'failed',
      endedAt: at,
      detail,
      steps: [{ title: 'Drain node3', state: 'failed', detail: reason }],
      log: [`Drain node3 failed: ${reason}`, detail].map((text) => ({ at, text })),
      error: new AppError('engine.failed', detail).toData(),
    }),
  )
  expect(screen.getAllByText(/no route/)).toHaveLength(1)
  expect(screen.getByRole('alert')).toHaveTextContent(detail)
})
