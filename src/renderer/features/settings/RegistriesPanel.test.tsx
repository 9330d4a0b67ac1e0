import { screen, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import type { RegistryLogin } from '#shared/model/containers/registry.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { RegistriesPanel } from './RegistriesPanel.tsx'

const login = (overrides: Partial<RegistryLogin>): RegistryLogin => ({
  server: 'docker.io',
  username: 'ana',
  source: 'helper',
  from: 'desktop',
  kept: null,
  shadowed: false,
  trouble: null,
  addedAt: null,
  ...overrides,
})

it('shows why a credential helper failed and offers no actions for it', async () => {
  const trouble = 'docker-credential-pass does not answer within 10 s'
  const logins = [login({}), login({ server: '', username: '', from: 'pass', trouble })]
  renderCluster(<RegistriesPanel />, { answers: { 'registries.list': () => logins } })
  const [good, bad] = await screen.findAllByRole('listitem')
  expect(good).toHaveTextContent('docker.ioana, from the credential helper desktop')
  expect(bad).toHaveTextContent(`Credential helper passCould not read credentials: ${trouble}`)
  expect(bad === undefined ? [] : within(bad).queryAllByRole('button')).toEqual([])
  expect(await accessibilityFindings()).toEqual([])
})
