// Tests the action dialogs against a fake client.
import { MantineProvider } from '@mantine/core'
import { act, cleanup, render, screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import type { ActionPreview } from '#shared/state/operation.ts'
import { createTestApi } from '#testing/renderer/testApi.ts'
import { ApiProvider } from '#api/ApiProvider.tsx'
import { change, connection, service } from '#testing/renderer/apiFixtures.ts'
import { connected } from '#testing/renderer/renderCluster.tsx'
import { SelectedActionDialog } from './SelectedActionDialog.tsx'

const preview = (overrides: Partial<ActionPreview> = {}): ActionPreview => ({
  title: 'Scale web to 5?',
  intro: '',
  consequences: [{ tone: 'busy', text: '3 tasks start.', detail: '' }],
  commands: ['docker service scale web=5'],
  confirm: 'Scale web to 5',
  destructive: false,
  typedName: null,
  note: null,
  asOf: '2026-01-01T10:00:00.000Z',
  ...overrides,
})

async function* neverYields(): AsyncIterable<never> {
  await new Promise(() => {})
  yield* []
}

async function* saved(): AsyncIterable<unknown> {
  yield [{ connection: connection(), glance: { link: connected, problem: null } }]
  await new Promise(() => {})
}

interface ActionRequest {
  readonly action: ActionInput
}

function open(
  actions: readonly [ActionInput, ...ActionInput[]],
  responses: {
    readonly preview?: (input: ActionRequest) => ActionPreview
    readonly run?: (input: ActionRequest) => Promise<unknown>
    readonly snapshot?: () => AsyncIterable<unknown>
  } = {},
) {
  const run = vi.fn(responses.run ?? (() => Promise.resolve({})))
  const previewMock = vi.fn((input: ActionRequest) =>
    Promise.resolve((responses.preview ?? (() => preview()))(input)),
  )
  // The fake client implements only the methods that the dialogs call.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const client = {
    connections: { watch: responses.snapshot ? saved : neverYields },
    cluster: { watch: responses.snapshot },
    actions: { watch: neverYields, preview: previewMock, run },
  } as unknown as Client
  const onClose = vi.fn()
  const onTitle = vi.fn()
  render(
    <MantineProvider env="test">
      <ApiProvider api={createTestApi(client)}>
        <SelectedActionDialog connectionId="c1" actions={actions} onClose={onClose} onTitle={onTitle} />
      </ApiProvider>
    </MantineProvider>,
  )
  return { run, ask: previewMock, onClose, onTitle }
}

const scale: ActionInput = { kind: 'service.scale', service: 'web', replicas: 2, from: 2 }

it('uses the button label as the title while the fields are invalid', () => {
  const dialog = open([{ kind: 'cluster.restrictPorts', allow: ['not-an-address'] }])
  expect(dialog.onTitle).toHaveBeenLastCalledWith('Restrict ports')
})

describe('scaling', () => {
  it('requests no preview until the count changes, then previews and runs the action', async () => {
    const dialog = open([scale])
    expect(screen.getByRole('button', { name: 'Scale web' })).toBeDisabled()
    expect(dialog.ask).not.toHaveBeenCalled()
    const field = screen.getByRole('textbox', { name: 'Replicas' })
    await userEvent.clear(field)
    await userEvent.type(field, '5')
    const confirm = await screen.findByRole('button', { name: 'Scale web to 5' })
    const consequence = screen.getByText('3 tasks start.')
    expect(consequence).toBeVisible()
    // The preview is below the field, so that the field does not move while the user types.
    expect(field.compareDocumentPosition(consequence)).toBe(Node.DOCUMENT_POSITION_FOLLOWING)
    expect(screen.getByText(/docker service scale web=5/)).toBeInTheDocument()
    await waitFor(() => expect(confirm).toBeEnabled())
    await userEvent.click(confirm)
    await waitFor(() => expect(dialog.onClose).toHaveBeenCalled())
    expect(dialog.run).toHaveBeenCalledExactlyOnceWith({
      connectionId: 'c1',
      action: { kind: 'service.scale', service: 'web', replicas: 5, from: 2 },
    })
  })

  it('also updates the stack file', async () => {
    const stackFile = { path: 'shop.yml', now: 'replicas: 2', after: 'replicas: 5' }
    const dialog = open([scale], { preview: () => preview({ stackFile }) })
    await userEvent.type(screen.getByRole('textbox', { name: 'Replicas' }), '{Backspace}5{Enter}')
    await waitFor(() => expect(dialog.run).toHaveBeenCalledOnce())
    expect(dialog.run.mock.calls[0]?.[0].action).toMatchObject({ replicas: 5, stackFile: true })
  })

  it('leaves the stack file alone if an undo asks for that', async () => {
    const stackFile = { path: 'shop.yml', now: 'replicas: 2', after: 'replicas: 5' }
    const dialog = open([{ ...scale, stackFile: false }], { preview: () => preview({ stackFile }) })
    await userEvent.type(screen.getByRole('textbox', { name: 'Replicas' }), '{Backspace}5{Enter}')
    await waitFor(() => expect(dialog.run).toHaveBeenCalledOnce())
    expect(dialog.run.mock.calls[0]?.[0].action).toMatchObject({ stackFile: false })
  })

  it('shows the worst warning first, folds the rest, and does not let an early Enter confirm it', async () => {
    const consequences = (['ok', 'warn', 'idle', 'bad'] as const).map((tone) => ({
      tone,
      text: tone,
      detail: '',
    }))
    const dialog = open([scale], { preview: () => preview({ consequences }) })
    await userEvent.type(screen.getByRole('textbox', { name: 'Replicas' }), '{Backspace}5{Enter}')
    expect(await screen.findByRole('list', { name: 'Warnings' })).toHaveTextContent(/^badwarn$/)
    expect(screen.getByText('ok')).toBeVisible()
    expect(screen.getByText('idle')).not.toBeVisible()
    await userEvent.click(screen.getByText('Details'))
    expect(screen.getByText('idle')).toBeVisible()
    expect(dialog.run).not.toHaveBeenCalled()

    cleanup()
    open([scale], { preview: () => preview({ consequences }) })
    await userEvent.type(screen.getByRole('textbox', { name: 'Replicas' }), '{Backspace}5')
    expect(await screen.findByText('idle')).toBeVisible()
    localStorage.clear()
  })

  it('queues an Enter that is pressed before the preview has loaded', async () => {
    const dialog = open([scale])
    const field = screen.getByRole('textbox', { name: 'Replicas' })
    await userEvent.clear(field)
    await userEvent.type(field, '5{Enter}')
    expect(dialog.run).not.toHaveBeenCalled()
    await waitFor(() => expect(dialog.onClose).toHaveBeenCalled())
    expect(dialog.run.mock.calls[0]?.[0].action).toMatchObject({ replicas: 5 })
  })

  it('does not let an early Enter confirm a destructive action', async () => {
    const dialog = open([scale], { preview: () => preview({ confirm: 'Scale web to 0', destructive: true }) })
    const field = screen.getByRole('textbox', { name: 'Replicas' })
    await userEvent.clear(field)
    await userEvent.type(field, '0{Enter}')
    await waitFor(() => expect(screen.getByRole('button', { name: 'Scale web to 0' })).toBeEnabled())
    expect(dialog.run).not.toHaveBeenCalled()
  })

  it.each([
    ['-1', 'Replicas cannot be negative.'],
    ['1.5', 'Enter a whole number.'],
    ['x', 'Enter a whole number.'],
    ['1000000000', 'The maximum is 1,000,000 replicas.'],
  ])('rejects %s with a field error', async (typed, reason) => {
    const dialog = open([scale])
    const field = screen.getByRole('textbox', { name: 'Replicas' })
    await userEvent.clear(field)
    await userEvent.type(field, typed)
    expect(await screen.findByText(reason)).toBeVisible()
    expect(screen.getByRole('button', { name: 'Scale web' })).toBeDisabled()
    await userEvent.type(field, '{Enter}')
    expect(dialog.run).not.toHaveBeenCalled()
  })
})

describe('removing', () => {
  const removal: ActionInput = { kind: 'service.remove', service: 'web' }
  const removalPreview = preview({
    title: 'Remove web?',
    confirm: 'Remove web',
    destructive: true,
    typedName: 'web',
  })

  it('waits until the name is typed', async () => {
    const dialog = open([removal], { preview: () => removalPreview })
    const field = await screen.findByRole('textbox', { name: 'Type web to confirm' })
    expect(dialog.onTitle).toHaveBeenLastCalledWith('Remove web?')
    await userEvent.type(field, 'we')
    expect(screen.getByRole('button', { name: 'Remove web' })).toBeDisabled()
    await userEvent.type(field, 'b')
    await userEvent.click(screen.getByRole('button', { name: 'Remove web' }))
    await waitFor(() => expect(dialog.onClose).toHaveBeenCalled())
  })

  it('resumes at the rejected action without repeating earlier actions', async () => {
    const conflict = new AppError('engine.conflict', 'web was changed by someone else.')
    let rejections = 1
    const dialog = open(
      [
        { kind: 'service.restart', service: 'api' },
        { kind: 'service.restart', service: 'web' },
      ],
      {
        preview: () => preview({ title: 'Restart?', confirm: 'Restart' }),
        run: ({ action }) =>
          'service' in action && action.service === 'web' && rejections-- > 0
            ? Promise.reject(conflict)
            : Promise.resolve({}),
      },
    )
    const confirm = await screen.findByRole('button', { name: 'Restart 2 services' })
    await waitFor(() => expect(confirm).toBeEnabled())
    await userEvent.click(confirm)
    expect(
      await screen.findByText('The action on web was rejected. Actions already started: 1 of 2.'),
    ).toBeVisible()
    expect(screen.getByText('web was changed by someone else.')).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Check again' }))
    expect(screen.queryByText('web was changed by someone else.')).toBeNull()
    await userEvent.click(screen.getByRole('button', { name: 'Restart 2 services' }))
    await waitFor(() => expect(dialog.onClose).toHaveBeenCalled())
    expect(
      dialog.run.mock.calls.map(([input]) => ('service' in input.action ? input.action.service : '')),
    ).toEqual(['api', 'web', 'web'])
  })
})

describe('while the cluster changes', () => {
  afterEach(() => vi.useRealTimers())

  it('refreshes the preview with throttling, and keeps the typed input', async () => {
    vi.useFakeTimers({ shouldAdvanceTime: true })
    let push = (): void => {}
    let mounts = false
    async function* state(): AsyncIterable<unknown> {
      yield change({ reset: true, services: [] })
      for (let version = 1; ; version += 1) {
        await new Promise<void>((resolve) => (push = resolve))
        yield change({ services: [service({ id: 's1', name: 'app', version })] })
      }
    }
    const dialog = open([{ kind: 'volume.remove', volumes: [{ node: 'n1', name: 'data' }] }], {
      snapshot: state,
      preview: () =>
        preview({
          consequences: [
            { tone: 'bad', text: mounts ? 'app mounts it.' : 'Its data will be lost.', detail: '' },
          ],
          confirm: 'Remove data',
          destructive: true,
          typedName: 'data',
          asOf: new Date().toISOString(),
        }),
    })
    const field = await screen.findByRole('textbox', { name: 'Type data to confirm' })
    const user = userEvent.setup({ advanceTimers: vi.advanceTimersByTime })
    await user.type(field, 'data')
    expect(screen.getByText('Its data will be lost.')).toBeVisible()
    const callsBefore = dialog.ask.mock.calls.length
    mounts = true
    for (let times = 0; times < 20; times += 1) await act(() => vi.advanceTimersByTimeAsync(50).then(push))
    await act(() => vi.advanceTimersByTimeAsync(1_500))
    expect(screen.getByText('app mounts it.')).toBeVisible()
    expect(screen.queryByText('Its data will be lost.')).toBeNull()
    expect(field).toHaveValue('data')
    expect(dialog.ask.mock.calls.length - callsBefore).toBeLessThanOrEqual(3)
  })

  it('disables the button if the preview starts to fail', async () => {
    vi.useFakeTimers({ shouldAdvanceTime: true })
    let isLost = false
    open([{ kind: 'service.restart', service: 'web' }], {
      preview: () => {
        if (isLost) throw new AppError('engine.notFound', 'There is no service web.')
        return preview({ confirm: 'Restart web' })
      },
    })
    await waitFor(() => expect(screen.getByRole('button', { name: 'Restart web' })).toBeEnabled())
    isLost = true
    await act(() => vi.advanceTimersByTimeAsync(5_000))
    expect(await screen.findByText('There is no service web.')).toBeVisible()
    expect(screen.getByRole('button', { name: 'Restart web' })).toBeDisabled()
  })
})

describe('changing the image', () => {
  const current = `nginx:1.27@sha256:${'a'.repeat(64)}`
  const update = { kind: 'service.image', service: 'web', image: current, from: current } as const

  it('uses the current tag of the service until another tag is typed', async () => {
    const { ask: previewMock } = open([update])
    const previewed = () => previewMock.mock.lastCall?.[0].action
    await waitFor(() => expect(previewed()).toMatchObject({ image: 'nginx:1.27', newest: 'build' }))
    await userEvent.type(screen.getByRole('textbox', { name: 'Image' }), '.1')
    await waitFor(() => expect(previewed()).toMatchObject({ image: 'nginx:1.27.1', newest: undefined }))
  })

  it('keeps the actions of a saved rule as they are', async () => {
    const saved = [
      { kind: 'service.image', service: 'web', image: current, except: ['nginx:1.28'] },
      { kind: 'service.image', service: 'api', image: 'api:1.0', newest: 'minor', withRegistryAuth: true },
    ] satisfies [ActionInput, ActionInput]
    const { ask: previewMock } = open(saved)
    await waitFor(() =>
      expect(previewMock.mock.calls.slice(0, 2).map(([{ action }]) => action)).toMatchObject(saved),
    )
  })

  it('rejects an invalid image reference', async () => {
    open([
      {
        kind: 'service.image',
        service: 'web',
        image: 'nginx:1.27@sha256:abc',
        from: 'nginx:1.27@sha256:abc',
      },
    ])
    const field = screen.getByRole('textbox', { name: 'Image' })
    expect(field).toHaveValue('nginx:1.27')
    await userEvent.clear(field)
    await userEvent.type(field, 'a b')
    expect(await screen.findByText(/Use the format \[registry/)).toBeVisible()
  })
})

describe('an action that leaves data behind', () => {
  const restart = { kind: 'service.restart', service: 'db' } as const
  const risk = { service: 'db', volumes: ['data'], text: 'db moves.', detail: '' }
  const confirm = () => screen.findByRole('button', { name: 'Restart' })
  const consent = () => screen.findByRole('checkbox', { name: /risk of data loss/ })

  it('is sent only after the checkbox is selected', async () => {
    const { run } = open([restart], { preview: () => preview({ confirm: 'Restart', dataRisks: [risk] }) })
    expect(await confirm()).toBeDisabled()
    await userEvent.click(await consent())
    await userEvent.click(await confirm())
    expect(run.mock.calls.map(([{ action }]) => action)).toEqual([{ ...restart, acceptDataLoss: true }])
  })

  it('offers the checkbox after an error that the preview did not predict', async () => {
    const error = new AppError('data.atRisk', 'Nothing was changed.', { details: { dataRisks: [risk] } })
    const { run } = open([restart], {
      preview: () => preview({ confirm: 'Restart' }),
      run: () => Promise.reject(error),
    })
    await userEvent.click(await confirm())
    await userEvent.click(await consent())
    await userEvent.click(await confirm())
    expect(run.mock.calls.map(([{ action }]) => action)).toEqual([
      restart,
      { ...restart, acceptDataLoss: true },
    ])
  })

  it('needs no confirmation after the user fixes the rejected action with a placement constraint', async () => {
    const dataRisks = [{ ...risk, pin: { node: 'node2', from: [], to: ['node.hostname==node2'] } }]
    const { run } = open([restart], { preview: () => preview({ confirm: 'Restart' }) })
    run.mockRejectedValueOnce(new AppError('data.atRisk', 'Nothing was changed.', { details: { dataRisks } }))
    await userEvent.click(await confirm())
    await userEvent.click(await screen.findByRole('button', { name: 'Pin db to node2' }))
    await waitFor(() => expect(screen.getByRole('button', { name: 'Restart' })).toBeEnabled())
  })

  it('offers to pin a service that may move', async () => {
    const pin = { node: 'node2', from: [], to: ['node.hostname==node2'] }
    const dataRisks = [{ ...risk, pin }]
    const { run } = open([restart], { preview: () => preview({ confirm: 'Restart', dataRisks }) })
    await userEvent.click(await screen.findByRole('button', { name: 'Pin db to node2' }))
    expect(run.mock.calls.map(([{ action }]) => action)).toMatchObject([
      { kind: 'service.edit', service: 'db', changes: [{ field: 'constraints', to: pin.to }] },
    ])
  })
})
