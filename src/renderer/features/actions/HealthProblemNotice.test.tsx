import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import { health, reason } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { HealthProblemNotice } from './HealthProblemNotice.tsx'

it('shows a matching health problem with its cause and fix, and ignores the problems of other objects', async () => {
  const mesh = reason({
    kind: 'meshMissing',
    text: 'published ports of web do not answer on node2',
    because: 'the mesh needs ip_vs',
    remedy: 'Publish the port in host mode.',
    link: null,
  })
  const state = { health: health({ ongoing: [mesh] }) }
  const drawn = renderCluster(<HealthProblemNotice kind="meshMissing" id={null} />, { snapshot: state })
  expect(screen.getByText('Published ports of web do not answer on node2')).toBeVisible()
  expect(screen.getByRole('status')).toHaveTextContent(
    /The mesh needs ip_vs\.\s*Publish the port in host mode\./,
  )
  expect(await accessibilityFindings()).toEqual([])
  drawn.rerender(<HealthProblemNotice kind="meshMissing" id="s1" />)
  expect(screen.queryByRole('status')).toBeNull()
})
