import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import { service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { sampleOperation } from '#testing/shared/samples.ts'
import { ServiceHeader } from './ServiceHeader.tsx'

it('shows a running move, and disables the changes that would make it fail', async () => {
  const { emitOperation } = renderCluster(
    <ServiceHeader service={service({ id: 's1', name: 'db' })} connectionId="c1" />,
  )
  expect(await screen.findByRole('button', { name: 'Scale…' })).not.toHaveAttribute('aria-disabled')
  emitOperation(
    sampleOperation({
      action: { kind: 'service.move', service: 'db', node: 'node1', stackFile: true },
      target: { kind: 'service', id: 's1', name: 'db' },
      state: 'running',
    }),
  )
  expect(await screen.findByText('Moving')).toBeVisible()
  expect(screen.getByRole('button', { name: 'Scale…' })).toHaveAccessibleDescription(
    'The service is being moved',
  )
})
