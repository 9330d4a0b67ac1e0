import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import { preview } from '#testing/renderer/previewFixture.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ActionForm } from './ActionForm.tsx'
import { targetOf } from './actionLabels.ts'
import { sampleOperation } from '#testing/shared/samples.ts'

const actions = [{ kind: 'service.restart', service: 'web' }] as const

async function showAdvice(mustConfirm: boolean) {
  const advice = [{ text: 'Add these lines.', yaml: 'replicas: 2', mustConfirm }]
  renderCluster(<ActionForm connectionId="c1" actions={actions} confirm="Loading" onClose={vi.fn()} />, {
    answers: { 'actions.preview': () => preview({ confirm: 'Go', advice }) },
  })
  return screen.findByRole('button', { name: 'Go' })
}

it('waits for the promise to add the lines to the stack’s file', async () => {
  const button = await showAdvice(true)
  expect(button).toBeDisabled()
  await userEvent.click(screen.getByLabelText('I will add these lines to the stack’s file'))
  expect(button).toBeEnabled()
})

it('does not wait for other advice', async () => {
  const button = await showAdvice(false)
  await waitFor(() => expect(button).toBeEnabled())
  expect(screen.queryByRole('checkbox')).toBeNull()
})

it('shows a risk once, although the plan also lists it as a finding', async () => {
  const text = 'The tasks of web cannot start.'
  const consequences = [text, 'The port is open.'].map(
    (each) => ({ tone: 'bad', text: each, detail: '' }) as const,
  )
  renderCluster(<ActionForm connectionId="c1" actions={actions} confirm="Loading" onClose={vi.fn()} />, {
    answers: {
      'actions.preview': () => preview({ consequences, outageRisks: [{ service: 'web', text, detail: '' }] }),
    },
  })
  expect(await screen.findByText('The port is open.')).toBeVisible()
  expect(screen.getAllByText(text)).toHaveLength(1)
})

function showUpdate(...current: string[]) {
  const updates = ['a', 'b', 'c'].map((service) => ({ kind: 'service.image', service, image: 'x' }) as const)
  const started: string[] = []
  const onClose = vi.fn()
  renderCluster(<ActionForm connectionId="c1" actions={updates} confirm="Loading" onClose={onClose} />, {
    answers: {
      'actions.preview': ({ action }) => {
        const name = targetOf(action)
        return preview({ services: [{ name, now: '1', after: '2', isCurrent: current.includes(name) }] })
      },
      'actions.run': ({ action }) => {
        started.push(targetOf(action))
        return sampleOperation()
      },
    },
  })
  return { started, onClose }
}

it('neither lists nor updates a service that is current', async () => {
  const { started, onClose } = showUpdate('b')
  await userEvent.click(await screen.findByRole('button', { name: /2 services$/ }))
  expect(screen.getAllByRole('row').map((row) => row.textContent)).toEqual(['ServiceNowNew', 'a12', 'c12'])
  await waitFor(() => expect(onClose).toHaveBeenCalled())
  expect(started).toEqual(['a', 'c'])
})

it('has nothing to confirm if all services are current', async () => {
  showUpdate('a', 'b', 'c')
  await screen.findByText('All 3 services run their newest image.')
  expect(screen.getByRole('button', { name: /3 services$/ })).toBeDisabled()
})
