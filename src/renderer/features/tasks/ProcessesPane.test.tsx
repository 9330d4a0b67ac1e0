import { act, screen } from '@testing-library/react'
import { expect, onTestFinished, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { node } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ProcessesPane } from './ProcessesPane.tsx'
import { useProcesses } from './useProcesses.ts'

const worker = node({ id: 'n2', hostname: 'node2' })
const Pane = () => <ProcessesPane name="web.1" node={worker} processes={useProcesses('c1', 't1', true)} />

test('keeps polling after a Docker error, but does not repeat a rejected login', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const read = vi
    .fn()
    .mockRejectedValueOnce(new AppError('engine.failed', 'Docker failed.'))
    .mockRejectedValue(new AppError('ssh.authFailed', 'The login was rejected.'))
  renderCluster(<Pane />, { answers: { 'tasks.processes': read } })
  await act(() => vi.advanceTimersByTimeAsync(20_000))
  expect(read).toHaveBeenCalledTimes(2)
  expect(screen.queryByText('Connect node2…')).not.toBeNull()
})
