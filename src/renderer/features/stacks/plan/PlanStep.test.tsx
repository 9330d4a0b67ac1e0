// Tests the plan step: its summary, field diff, options and Deploy button.
import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { useMemo, useState } from 'react'
import { describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { StackPlan, StackSource } from '#shared/model/swarm/stack.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { field, item, plan, problem, source } from '#testing/stacks/stackFixtures.ts'
import { PlanStep } from './PlanStep.tsx'

const defaultInput = { source: source() }

function renderPlan(handlers: FakeHandlers, state = {}) {
  const callbacks = { onShow: vi.fn(), onCancel: vi.fn(), onAccepted: vi.fn() }
  const view = renderCluster(
    <PlanStep
      connectionId="c1"
      stack="shop"
      planned={defaultInput}
      renderHead={(note) => <h1>Plan {note}</h1>}
      {...callbacks}
    />,
    { answers: handlers, snapshot: state },
  )
  return { ...view, ...callbacks }
}
const stubPlan = (overrides: Partial<StackPlan>): FakeHandlers => ({ 'stacks.plan': () => plan(overrides) })

describe('a plan', () => {
  it('is made again if another deploy changed it', async () => {
    const view = renderPlan({
      ...stubPlan({}),
      'actions.run': () => {
        throw new AppError('engine.conflict', 'bob deployed revision 4.', { details: { planChanged: true } })
      },
    })
    await screen.findByRole('status', { name: 'Plan summary' })
    await userEvent.click(screen.getByRole('button', { name: 'Deploy shop' }))
    expect(await screen.findByText('bob deployed revision 4. Your deploy did not start.')).toBeVisible()
    await waitFor(() => expect(view.inputsOf('stacks.plan')).toHaveLength(2))
  })

  it('shows a summary and highlights only the changed part of each field', async () => {
    renderPlan(
      stubPlan({
        items: [
          item({
            fields: [
              field({ now: 'shop/web:5.8.2', after: 'shop/web:5.9.0' }),
              field({ name: 'env.FEATURE', now: null, after: '1' }),
              field({ name: 'labels.old', now: '10', after: null }),
              field({ name: 'replicas', now: '5', after: '3', drift: true }),
            ],
          }),
          item({ name: 'shop_api', verb: 'leave', fields: [], restarts: false, tasks: 0 }),
        ],
      }),
    )
    expect(await screen.findByRole('status', { name: 'Plan summary' })).toHaveTextContent(
      '1 service will change, 6 tasks will restart.',
    )
    const rows = within(screen.getByRole('region', { name: 'shop_web' }))
      .getAllByRole('row')
      .slice(1)
    expect(rows.map((row) => row.textContent)).toEqual([
      '~imageshop/web:5.8.2shop/web:5.9.0',
      '+env.FEATURE1',
      '−labels.old10removed',
      '~replicaschanged manually53',
    ])
    const marks = [...document.querySelectorAll('mark')].map((mark) => mark.textContent)
    expect(marks.slice(0, 2)).toEqual(['5.8.2', '5.9.0'])
    expect(screen.queryByText('api')).toBeNull()
    await userEvent.click(screen.getByRole('button', { name: 'Show 1 unchanged object' }))
    expect(screen.getByRole('button', { name: 'Unchanged service api' })).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
  })

  it('folds several changes, and the warnings about unchanged services', async () => {
    const warning = { severity: 'warning', code: '', hint: '', item: 'shop_db', place: null } as const
    renderPlan(
      stubPlan({
        items: [item(), item({ name: 'shop_api' })],
        findings: [
          { ...warning, message: 'Old.', isUnrelated: true },
          { ...warning, message: 'New.' },
          { ...warning, message: 'Cannot start.', code: 'plan.noNodeFits', isUnrelated: true },
        ],
      }),
    )
    expect(await screen.findByText('Old.')).not.toBeVisible()
    expect(screen.getByText('New.')).toBeVisible()
    expect(screen.getByText('Cannot start.')).toBeVisible()
    expect(screen.queryByRole('table')).toBeNull()
    await userEvent.click(screen.getByRole('button', { name: /^Update service web/ }))
    expect(screen.getByRole('table')).toBeVisible()
  })

  it('starts with the service that cannot start, and changes the confirm button', async () => {
    const warning = { severity: 'warning', hint: '', item: 'shop_web', place: null } as const
    renderPlan(
      stubPlan({
        items: [
          item({ verb: 'create', tasks: 2, note: '2 tasks will start', fields: [field({ now: null })] }),
        ],
        findings: [
          { ...warning, code: 'plan.noMesh', message: 'No mesh.' },
          { ...warning, code: 'plan.imageMissing', message: 'No image.' },
        ],
      }),
    )
    expect(await screen.findByRole('button', { name: 'Deploy shop anyway' })).toBeVisible()
    expect(screen.getByRole('main')).toHaveTextContent(/No image.*No mesh.*Create service web.*nginx:1.27/)
    expect(screen.getByRole('main')).not.toHaveTextContent(/will start|not set|Now/)
  })

  it('is recomputed when an option changes, and deployed as shown', async () => {
    const view = renderPlan({
      'stacks.plan': ({ prune }: { readonly prune: boolean }) =>
        plan({ id: prune ? 'pruned' : 'plain', commands: [prune ? 'docker --prune' : 'docker'] }),
      'actions.run': () => operation({ id: 'o7' }),
    })
    await screen.findByRole('status', { name: 'Plan summary' })
    await userEvent.click(screen.getByText('Details'))
    await userEvent.click(screen.getByRole('checkbox', { name: 'Remove services not in the file' }))
    expect(await screen.findByText('docker --prune')).toBeVisible()
    expect(view.inputsOf('stacks.plan')).toEqual([
      expect.objectContaining({ prune: false }),
      expect.objectContaining({ prune: true }),
    ])
    await waitFor(() => expect(screen.getByRole('button', { name: 'Deploy shop' })).toBeEnabled())
    await userEvent.click(screen.getByRole('button', { name: 'Deploy shop' }))
    await waitFor(() => expect(view.onAccepted).toHaveBeenCalledWith(expect.objectContaining({ id: 'o7' })))
    expect(view.inputsOf('actions.run')).toEqual([
      { connectionId: 'c1', action: { kind: 'stack.deploy', stack: 'shop', plan: 'pruned' } },
    ])
  })

  it('suggests whether to remove services in a rollback, and lets the user override it', async () => {
    const view = renderCluster(
      <PlanStep
        connectionId="c1"
        stack="shop"
        planned={{ revision: 'r1' }}
        choices={{ prune: undefined, resolveImage: 'always' }}
        renderHead={() => <h1>Go back</h1>}
        onCancel={vi.fn()}
        onAccepted={vi.fn()}
      />,
      {
        answers: {
          'stacks.planRevision': ({ prune = true }: { readonly prune?: boolean }) =>
            plan({ prune, items: [item({ verb: 'remove' })] }),
        },
      },
    )
    await screen.findByRole('status', { name: 'Plan summary' })
    const pruneCheckbox = screen.getByRole('checkbox', { name: 'Remove services not in the file' })
    await waitFor(() => expect(pruneCheckbox).toBeChecked())
    await userEvent.click(pruneCheckbox)
    await waitFor(() => expect(pruneCheckbox).not.toBeChecked())
    expect(view.inputsOf('stacks.planRevision')).toEqual([
      expect.not.objectContaining({ prune: expect.anything() }),
      expect.objectContaining({ prune: false }),
    ])
  })

  it('keeps file contents out of the query cache', async () => {
    const view = renderPlan(stubPlan({}))
    await screen.findByRole('region', { name: 'Changes' })
    expect(view.dumpCache()).not.toContain('services:')
  })

  it('cannot be deployed if it has an error, and links to the error in the file', async () => {
    const place = { file: 'docker-compose.yml', line: 7, column: 3, endLine: 7, endColumn: 9 }
    const view = renderPlan(
      stubPlan({
        blocked: true,
        findings: [
          {
            severity: 'error',
            code: 'plan.networkMissing',
            message: 'There is no network edge.',
            hint: 'Create it first.',
            item: 'shop_web',
            place,
          },
        ],
      }),
    )
    expect(await screen.findByText('There is no network edge.')).toBeVisible()
    expect(screen.getByRole('button', { name: 'Deploy shop' })).toHaveAccessibleDescription(
      /Fix the errors in the plan/,
    )
    await userEvent.click(screen.getByRole('button', { name: 'Deploy shop' }))
    expect(view.inputsOf('actions.run')).toEqual([])
    await userEvent.click(screen.getByRole('button', { name: 'Show in file: docker-compose.yml, line 7' }))
    expect(view.onShow).toHaveBeenCalledWith(place)
  })

  it('renames a changed config or secret in the files and is then recomputed', async () => {
    const text = 'configs:\n  motd:\n    file: ./motd.txt\n'
    const newName = { kind: 'config', key: 'motd', name: 'shop_motd_v2' } as const
    const finding = {
      severity: 'error',
      code: 'plan.dataChanged',
      message: 'The content of config shop_motd differs from the deployed content.',
      hint: '',
      item: 'shop_motd',
      kind: 'config',
      place: null,
      newName,
    } as const
    function EditablePlan() {
      const [files, setFiles] = useState(source(text))
      return (
        <PlanStep
          connectionId="c1"
          stack="shop"
          planned={useMemo(() => ({ source: files }), [files])}
          renderHead={() => <h1>Plan</h1>}
          onSource={setFiles}
          onCancel={vi.fn()}
          onAccepted={vi.fn()}
        />
      )
    }
    const isRenamed = (given: StackSource) => given.files[0]?.text.includes('name: shop_motd_v2') === true
    renderCluster(<EditablePlan />, {
      answers: {
        'stacks.plan': (asked: { readonly source: StackSource }) =>
          isRenamed(asked.source) ? plan() : plan({ blocked: true, findings: [finding] }),
      },
    })
    await userEvent.click(await screen.findByRole('button', { name: /^Rename in file/ }))
    await waitFor(() => expect(screen.getByRole('button', { name: 'Deploy shop' })).toBeEnabled())
    expect(screen.queryByText(finding.message)).toBeNull()
  })

  it('lists each problem with its location if the files are invalid', async () => {
    renderPlan({
      'stacks.plan': () =>
        Promise.reject(
          new AppError('compose.invalid', 'The files have 1 error.', { details: { problems: [problem()] } }),
        ),
    })
    expect(await screen.findByText('There is no key imagee.')).toBeVisible()
    expect(screen.getByText('docker-compose.yml, line 3')).toBeVisible()
    expect(screen.getByRole('button', { name: 'Deploy shop' })).toBeDisabled()
  })

  it('shows an error on deploy if it has expired, and can be recomputed', async () => {
    let failuresLeft = 1
    const view = renderPlan({
      'stacks.plan': () => plan(),
      'actions.run': () =>
        failuresLeft-- > 0
          ? Promise.reject(new AppError('stack.planGone', 'The plan has expired.'))
          : operation(),
    })
    await waitFor(() => expect(screen.getByRole('button', { name: 'Deploy shop' })).toBeEnabled())
    await userEvent.click(screen.getByRole('button', { name: 'Deploy shop' }))
    expect(await screen.findByText('shop was not deployed.')).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Plan again' }))
    await waitFor(() => expect(view.inputsOf('stacks.plan')).toHaveLength(2))
    expect(screen.queryByText('shop was not deployed.')).toBeNull()
  })

  it('can be viewed but not deployed on a read-only connection', async () => {
    renderPlan(stubPlan({}), { connection: connection({ readOnly: true }) })
    await screen.findByRole('region', { name: 'Changes' })
    expect(screen.getByRole('button', { name: 'Deploy shop' })).toHaveAccessibleDescription(
      'This connection is read-only',
    )
  })
})

describe('a plan that would run services without their current data', () => {
  it('is deployed only after the checkbox is selected', async () => {
    const dataRisks = [{ service: 'shop_db', volumes: ['db'], text: 'It moves.', detail: '' }]
    const run = vi.fn(() => operation())
    renderPlan({ ...stubPlan({ dataRisks }), 'actions.run': run })
    const consent = await screen.findByRole('checkbox', { name: /risk of data loss/ })
    await userEvent.click(screen.getByRole('button', { name: 'Deploy shop anyway' }))
    expect(run).not.toHaveBeenCalled()
    await userEvent.click(consent)
    await userEvent.click(screen.getByRole('button', { name: 'Deploy shop anyway' }))
    expect(run.mock.calls.flat().at(0)).toMatchObject({
      action: { kind: 'stack.deploy', acceptDataLoss: true },
    })
  })
})
