// Tests which action the command dialog submits, and how it shows the result.
import { MantineProvider } from '@mantine/core'
import { cleanup, render, screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { afterEach, expect, it, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Client } from '#shared/contract/index.ts'
import { createTestApi } from '#testing/renderer/testApi.ts'
import { ApiProvider } from '#api/ApiProvider.tsx'
import { SelectedActionDialog } from '../appShell/SelectedActionDialog.tsx'

afterEach(cleanup)

async function* idleStream(): AsyncIterable<never> {
  await new Promise(() => {})
  yield* []
}

function open(action: ActionInput) {
  const result = {
    serviceName: 'web',
    task: 'web.1',
    node: 'node2',
    exitCode: 0,
    output: 'cleared',
    truncated: false,
  }
  const run = vi.fn(async () => ({
    id: 'op1',
    action,
    state: 'converged',
    error: null,
    detail: '',
    steps: [{ result }],
  }))
  const preview = async () => ({ title: '', consequences: [], confirm: 'Run', typedName: null, asOf: '' })
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const client = {
    connections: { watch: idleStream },
    actions: { watch: idleStream, preview, run },
  } as unknown as Client
  render(
    <MantineProvider env="test">
      <ApiProvider api={createTestApi(client)}>
        <SelectedActionDialog connectionId="c1" actions={[action]} onClose={() => {}} onTitle={() => {}} />
      </ApiProvider>
    </MantineProvider>,
  )
  return run
}

it('sends an existing action unchanged, shows the output, and keeps the fields for another run', async () => {
  const action = {
    kind: 'service.exec',
    service: 'web',
    command: ['/app/cli', "it's", 'a b', ''],
    user: 'app',
    workdir: '/app',
    tasks: 'all',
    timeoutSeconds: 30,
  } satisfies ActionInput
  const run = open(action)
  const confirm = await screen.findByRole('button', { name: 'Run' }, { timeout: 10_000 })
  await waitFor(() => expect(confirm).toBeEnabled())
  await userEvent.click(confirm)
  expect(await screen.findByRole('log', { name: 'Output of web.1' })).toHaveTextContent('cleared')
  expect(run.mock.calls).toEqual([[{ connectionId: 'c1', action }]])
  await userEvent.click(screen.getByRole('button', { name: 'Edit command' }))
  expect(screen.getByLabelText('User')).toHaveValue('app')
})

it('rejects an unclosed quote in an argument list', async () => {
  open({ kind: 'service.exec', service: 'web', command: 'echo "a' })
  await userEvent.click(screen.getByRole('checkbox', { name: /without a shell/ }))
  expect(screen.getByLabelText('Command')).toBeInvalid()
  expect(screen.getByRole('button', { name: /^Run/ })).toBeDisabled()
})
