import { screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import { connection, service, task } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { PinOffer } from './PinOffer.tsx'

it.each([{ readOnly: true }, { role: 'viewer' }] as const)(
  'offers only confirmed services, and nothing for %o',
  async (access) => {
    const data = { written: ['data'], localVolumes: ['data'], hostPaths: [] }
    const services = ['db', 'nas'].map((id) =>
      service({ id, name: id, data, mode: { kind: 'replicated', replicas: 1 } }),
    )
    const view = renderCluster(<PinOffer />, {
      snapshot: {
        services,
        tasksByService: new Map(services.map(({ id }) => [id, [task({ nodeId: 'n1' })]])),
      },
      answers: { 'volumes.confirmLocal': () => ['db'] },
    })
    const button = await screen.findByRole('button', { name: 'Pin 1 service' })
    view.setSnapshot({ connection: connection(access) })
    await waitFor(() => expect(button).not.toBeInTheDocument())
  },
)
