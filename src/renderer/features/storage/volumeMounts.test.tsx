// Tests how a volume is added to a stack file or a service, and how a stack's failed mounts are shown.
import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { parse } from 'yaml'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { fakeDrafts } from '#testing/renderer/fakeDrafts.ts'
import { stackDraftKey } from '../stackDrafts/stackDraft.ts'
import { source } from '#testing/stacks/stackFixtures.ts'
import { ServiceMounts } from '../services/ServiceMounts.tsx'
import { StackMountFailures } from '../stacks/StackMountFailures.tsx'
import { VolumeTargetPanel } from './VolumeTargetPanel.tsx'

const web = service({ id: 's1', name: 'shop_web', stack: 'shop' })
const nfs = { type: 'nfs', device: ':/srv/site', o: 'addr=10.0.0.5,rw' }
const text = 'services:\n  web:\n    image: nginx\n'
const answers = {
  'stacks.revisions': () => [],
  'stacks.export': () => ({
    source: { ...source(), files: [{ path: 'a.yml', text, encoding: 'utf8' }], compose: ['a.yml'] },
    notes: [],
  }),
  'volumes.needsNoCopy': () => true,
  'volumes.profiles': () => [],
}

it('opens the stack editor with the volume and its mount added', async () => {
  const drafts = fakeDrafts()
  const view = renderCluster(
    <VolumeTargetPanel image="busybox" options={nfs} profile={undefined} password="" />,
    {
      answers: { ...answers, ...drafts.answers },
      snapshot: { services: [web] },
    },
  )
  await userEvent.type(screen.getByRole('textbox', { name: 'Volume name' }), 'site')
  await userEvent.click(screen.getByRole('button', { name: 'Create in a stack…' }))
  const dialog = within(await screen.findByRole('dialog'))
  await userEvent.click(dialog.getByRole('combobox', { name: 'Stack' }))
  await userEvent.click(await screen.findByRole('option', { name: 'shop' }))
  await userEvent.click(dialog.getByRole('combobox', { name: 'Mount in service' }))
  await userEvent.click(await screen.findByRole('option', { name: 'web' }))
  await userEvent.click(dialog.getByRole('button', { name: 'Open the editor' }))
  await waitFor(() => expect(view.path()).toBe('/c/c1/stacks/shop/edit'))
  const draft = z.object({ source: stackSource }).parse(drafts.get(stackDraftKey('c1', 'shop')))
  expect(parse(draft.source.files[0]?.text ?? '')).toEqual({
    services: { web: { image: 'nginx', volumes: ['site:/data:nocopy'] } },
    volumes: { site: { driver: 'local', driver_opts: nfs } },
  })
})

it('previews adding and removing a service’s mount', async () => {
  const Mounts = [{ Type: 'volume', Source: 'site', Target: '/www' }]
  const raw = { Spec: { TaskTemplate: { ContainerSpec: { Mounts } } } }
  const view = renderCluster(<ServiceMounts connectionId="c1" service="shop_web" raw={raw} />, {
    answers,
    snapshot: { services: [web] },
  })
  await userEvent.click(screen.getByRole('button', { name: 'Mount a volume…' }))
  const dialog = within(await screen.findByRole('dialog'))
  await userEvent.type(dialog.getByRole('textbox', { name: 'Volume' }), 'data')
  await userEvent.type(dialog.getByRole('textbox', { name: 'Path in the container' }), '/data')
  await waitFor(() =>
    expect(view.inputsOf('actions.preview').at(-1)).toMatchObject({
      action: { kind: 'volume.mount', service: 'shop_web', name: 'data', target: '/data' },
    }),
  )
  await userEvent.click(dialog.getByRole('button', { name: 'Cancel' }))
  await userEvent.click(screen.getByRole('button', { name: 'Unmount /www' }))
  await waitFor(() =>
    expect(view.inputsOf('actions.preview').at(-1)).toMatchObject({
      action: { kind: 'volume.unmount', service: 'shop_web', target: '/www' },
    }),
  )
})

it('shows a stack’s failed mounts, and fetches them only if a service is unhealthy', async () => {
  const failure = {
    volume: 'shop_site',
    service: 'shop_web',
    hostname: 'node2',
    at: '2026-01-01T10:00:00Z',
    plain: '10.0.0.5 has no export /srv/site',
    engine: 'failed to mount local volume: …',
  }
  const unhealthy = { ...web, reason: { plain: 'No task runs', engine: null } }
  const failing = renderCluster(
    <StackMountFailures connectionId="c1" stack="shop" services={[unhealthy]} />,
    {
      answers: { 'volumes.failures': () => [failure] },
    },
  )
  expect(await screen.findByText('10.0.0.5 has no export /srv/site.')).toBeVisible()
  expect(screen.getByRole('link', { name: 'shop_site' })).toHaveAttribute('href', '/c/c1/storage/shop_site')
  failing.unmount()
  const healthy = renderCluster(<StackMountFailures connectionId="c1" stack="shop" services={[web]} />)
  expect(healthy.inputsOf('volumes.failures')).toEqual([])
})
