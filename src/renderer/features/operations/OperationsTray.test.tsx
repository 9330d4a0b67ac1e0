import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { connection, operation } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { OperationsTray } from './OperationsTray.tsx'

const endedAt = new Date().toISOString()

it('clicking a failed operation shows its error', async () => {
  const error = new AppError('host.rootNeeded', 'ops does not have root access.').toData()
  renderCluster(<OperationsTray connectionId="c1" />).emitOperation(
    operation({ title: 'Backing up node2', state: 'failed', endedAt, error, detail: error.message }),
  )
  await userEvent.click(await screen.findByRole('button', { name: /Backing up node2.*failed/ }))
  expect(screen.getByRole('alert')).toHaveTextContent('ops does not have root access.')
})

it('shows the URL of a finished deployment in the collapsed tray and in the log', async () => {
  const links = 'Open http://10.0.0.2:8080 (node2)'
  const log = [{ at: endedAt, text: links }]
  renderCluster(<OperationsTray connectionId="c1" />).emitOperation(
    operation({ title: 'Deploying shop', state: 'converged', endedAt, log, links }),
  )
  expect(await screen.findByRole('link', { name: 'Open 10.0.0.2:8080' })).toHaveAttribute(
    'href',
    'http://10.0.0.2:8080',
  )
  await userEvent.click(screen.getByRole('button', { name: /Deploying shop.*done/ }))
  await userEvent.click(screen.getByRole('button', { name: 'Log' }))
  expect(screen.getByRole('link', { name: 'http://10.0.0.2:8080' })).toHaveAttribute('target', '_blank')
})

it('offers Undo for an operation that has just finished', async () => {
  const undo = { kind: 'service.restart', service: 'web' } as const
  const { emitOperation, inputsOf } = renderCluster(<OperationsTray connectionId="c1" />)
  emitOperation(operation({ title: 'Updating web', state: 'converged', endedAt, undo }))
  await userEvent.click(await screen.findByRole('button', { name: 'Undo: Updating web' }))
  await vi.waitFor(() => expect(inputsOf('actions.preview')).toMatchObject([{ action: undo }]))
})

it.each([true, undefined])(
  'the collapsed tray says if the stack file lacks the change: %s',
  async (isFileStale) => {
    renderCluster(<OperationsTray connectionId="c1" />).emitOperation(
      operation({
        title: 'Updating web',
        state: 'converged',
        endedAt,
        advice: [{ text: 'Edit it.', isFileStale }],
      }),
    )
    const { textContent } = await screen.findByRole('button', { name: /Updating web.*done/ })
    expect(textContent.includes('stack file not updated')).toBe(isFileStale === true)
  },
)

it('keeps an older failure reachable', async () => {
  const { emitOperation } = renderCluster(<OperationsTray connectionId="c1" />)
  emitOperation(
    operation({ id: 'a', title: 'Moving db', state: 'failed', endedAt: '2020-01-01T00:00:00.000Z' }),
  )
  emitOperation(operation({ id: 'b', title: 'Scaling web', state: 'converged', endedAt }))
  const button = await screen.findByRole('button', { name: 'Show all operations' })
  expect(screen.queryByText('Moving db')).toBeNull()
  await userEvent.click(button)
  expect(screen.getAllByRole('listitem')[0]).toHaveTextContent('Moving db')
})

it('names other clusters, and hides the operations of the demo', async () => {
  const glance = {
    link: { state: 'idle' },
    ...Object.fromEntries(
      ['problem', 'overall', 'summary', 'worst', 'since', 'fullestDisk', 'figures', 'asOf'].map((key) => [
        key,
        null,
      ]),
    ),
  }
  const ids = ['demo', 'c1', 'staging']
  const list = ids.map((id) => ({
    connection: connection({ id, name: id, demo: id === 'demo' }),
    glance: { ...glance, connectionId: id },
  }))
  const { emitOperation } = renderCluster(<OperationsTray connectionId="c1" />, {
    answers: { 'connections.watch': () => [list] },
  })
  for (const id of ids) emitOperation(operation({ id, connectionId: id, title: 'Scaling web' }))
  expect(await screen.findByText('staging')).toBeVisible()
  expect(screen.getAllByText('Scaling web')).toHaveLength(2)
  expect(screen.queryByText(/^(?:demo|c1)$/)).toBeNull()
})
