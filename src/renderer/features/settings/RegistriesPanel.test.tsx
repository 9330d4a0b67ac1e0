// Registry logins as they are listed: what a credential helper could not tell is said, and not offered for use.
import { screen, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import type { RegistryLogin } from '../../../shared/model/registry.ts'
import { accessibilityFindings, drawCluster } from '../../../testing/renderer/testCluster.tsx'
import { RegistriesPanel } from './RegistriesPanel.tsx'

const login = (part: Partial<RegistryLogin>): RegistryLogin => ({
  server: 'docker.io',
  username: 'ana',
  source: 'helper',
  from: 'desktop',
  kept: null,
  shadowed: false,
  trouble: null,
  addedAt: null,
  ...part,
})

it('names the helper that gives no login, with the reason', async () => {
  const trouble = 'docker-credential-pass does not answer within 10 s'
  const logins = [login({}), login({ server: '', username: '', from: 'pass', trouble })]
  drawCluster(<RegistriesPanel />, { answers: { 'registries.list': () => logins } })
  const [good, bad] = await screen.findAllByRole('listitem')
  expect(good).toHaveTextContent('docker.ioana, from the credential helper desktop')
  expect(bad).toHaveTextContent(`Credential helper passIts login is not known: ${trouble}`)
  expect(bad === undefined ? [] : within(bad).queryAllByRole('button')).toEqual([])
  expect(await accessibilityFindings()).toEqual([])
})
