import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { service, task } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ServiceDiagnosis } from './ServiceDiagnosis.tsx'

const MIB = 2 ** 20
const looping = (plain: string) =>
  service({
    name: 'pdf',
    health: 'crashLooping',
    crashLoop: { restarts: 4, atLeast: false, since: '2026-01-01T10:00:00.000Z', replicas: 1 },
    reason: { plain, engine: null },
  })
const failed = (error: string) => task({ state: 'failed', phase: 'failed', exitCode: 137, error })
const noLines = { 'logs.read': () => [] }

it('reports an out-of-memory kill and suggests a higher limit', async () => {
  const container = { State: { OOMKilled: true }, HostConfig: { Memory: 256 * MIB } }
  renderCluster(
    <ServiceDiagnosis
      service={looping('Crash looping: exit 137 (killed)')}
      tasks={[failed('task: non-zero exit (137)')]}
    />,
    { answers: { ...noLines, 'tasks.inspect': () => container } },
  )
  expect(await screen.findByText('Crash looping: exit 137 (out of memory, limit 256 MiB)')).toBeVisible()
  expect(screen.getByText('Raise the memory limit to 512 MiB')).toBeVisible()
})

it('shows a single line while collapsed, and suggested fixes once expanded', async () => {
  renderCluster(<ServiceDiagnosis service={looping('exits with code 1')} tasks={[]} isCollapsed />, {
    answers: noLines,
  })
  expect(screen.getByText('exits with code 1')).toBeVisible()
  expect(screen.queryByText('Stop the service for now')).toBeNull()
  await userEvent.click(screen.getByRole('button', { name: 'Show details' }))
  expect(screen.getByText('Stop the service for now')).toBeVisible()
})

it('shows the last lines of a crash loop at once', async () => {
  const at = '2026-01-01T10:00:00Z'
  const line = { seq: 0, at, stream: 'stderr', taskId: 't', serviceId: 's', nodeId: 'n', cut: false } as const
  renderCluster(
    <ServiceDiagnosis service={looping('exit 1')} tasks={[failed('task: non-zero exit (1)')]} />,
    {
      answers: {
        *'logs.read'() {
          yield { kind: 'lines', lines: [{ ...line, text: 'FATAL: SMTP_HOST is not set' }] }
        },
      },
    },
  )
  expect(await screen.findByText(/FATAL: SMTP_HOST/)).toBeVisible()
})
