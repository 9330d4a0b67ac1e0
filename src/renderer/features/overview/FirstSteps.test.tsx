import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { sampleOperation } from '#testing/shared/samples.ts'
import { address } from '#api/pageUrls.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { FirstSteps } from './FirstSteps.tsx'

const Shown = () => <FirstSteps state={useCluster()} />

it('offers the Deploy page and a sample service until a service exists', async () => {
  const page = renderCluster(<Shown />, {
    answers: {
      'actions.preview': () => ({
        title: 'Create hello?',
        intro: '',
        consequences: [],
        commands: [],
        confirm: 'Create hello',
        destructive: false,
        typedName: null,
        note: null,
        asOf: '2026-01-01T10:00:00.000Z',
      }),
      'actions.run': () => sampleOperation(),
    },
  })
  expect(screen.getByRole('link', { name: 'Deploy your first stack' })).toHaveAttribute(
    'href',
    address.deploy('c1'),
  )
  await userEvent.click(screen.getByRole('button', { name: 'Create sample service…' }))
  await userEvent.click(
    await within(await screen.findByRole('dialog')).findByRole('button', { name: 'Create hello' }),
  )
  await waitFor(() =>
    expect(page.inputsOf('actions.run')).toMatchObject([
      { action: { kind: 'service.create', draft: { name: 'hello' } } },
    ]),
  )
  page.setSnapshot({ services: [service({ name: 'hello' })] })
  expect(screen.queryByRole('link')).toBeNull()
})
