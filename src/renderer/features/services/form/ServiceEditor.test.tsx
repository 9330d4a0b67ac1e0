import { fireEvent, screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { Navigate, Route, Routes } from 'react-router'
import { expect, it, vi } from 'vitest'
import { connection, service } from '#testing/renderer/apiFixtures.ts'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { fakeDrafts } from '#testing/renderer/fakeDrafts.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ServicePage } from '../ServicePage.tsx'
import { ServiceEditor } from './ServiceEditor.tsx'

it('shows the settings instead of the form on a read-only connection', async () => {
  const web = service({ name: 'shop_web' })
  renderCluster(
    <Routes>
      <Route path="/services/:service/:tab" element={<ServicePage />} />
      <Route path="*" element={<Navigate to="/services/shop_web/edit" />} />
    </Routes>,
    {
      snapshot: { connection: connection({ readOnly: true }), services: [web] },
      answers: { 'services.inspect': () => ({ Spec: { Name: 'shop_web' } }) },
    },
  )
  expect(await screen.findByRole('region', { name: 'Settings' })).toBeVisible()
  expect(screen.queryByRole('form')).toBeNull()
})

it('restores a draft on top of newer settings, and asks about a setting that both changed', async () => {
  const drafts = fakeDrafts()
  const web = service({ name: 'shop_web' })
  const key = { connectionId: 'c1', form: 'service', subject: web.id } as const
  const open = (Image: string, Replicas: number) =>
    renderCluster(
      <Routes>
        <Route path="/services/:service/edit" element={<ServiceEditor service={web} />} />
        <Route path="/c/c1/cluster" element={<Navigate to="/services/shop_web/edit" />} />
        <Route path="*" element={null} />
      </Routes>,
      {
        snapshot: { services: [web] },
        answers: {
          ...drafts.answers,
          'actions.run': () => operation(),
          'services.inspect': () => ({
            Spec: {
              Name: 'shop_web',
              Mode: { Replicated: { Replicas } },
              TaskTemplate: { ContainerSpec: { Image } },
            },
          }),
        },
      },
    )
  const before = open('web:1', 1)
  fireEvent.change(await screen.findByLabelText('Image', { selector: 'input' }), {
    target: { value: 'web:mine' },
  })
  await waitFor(() => expect(drafts.get(key)).not.toBeNull())
  before.unmount()

  const scroll = vi.spyOn(Element.prototype, 'scrollIntoView')
  const after = open('web:theirs', 5)
  expect(await screen.findByText('Your draft was restored.')).toBeVisible()
  expect(screen.getByLabelText('Image', { selector: 'input' })).toHaveValue('web:mine')
  expect(screen.getByLabelText('Replicas', { selector: 'input' })).toHaveValue('5')
  await userEvent.click(screen.getByText('Update shop_web'))
  expect(after.inputsOf('actions.run')).toEqual([])
  const choice = screen.getByText('Keep mine').closest('[role=alert]')
  expect(scroll.mock.contexts.filter((each) => each === choice)).toHaveLength(1)
  await userEvent.click(screen.getByText('Keep mine'))
  await userEvent.click(screen.getByText('Update shop_web'))
  expect(after.inputsOf('actions.run')).toMatchObject([
    { action: { changes: [{ field: 'image', from: 'web:theirs', to: 'web:mine' }] } },
  ])
  await waitFor(() => expect(drafts.get(key)).toBeNull())
})

it.each([
  ['adds the pin', [], [{ action: { changes: [{ field: 'mounts' }, { to: ['node.id==1'] }] } }]],
  [
    'stops for a warning',
    [{ severity: 'warning', code: '', message: 'Two copies.', hint: '', item: null, place: null }],
    [],
  ],
])('waits for the storage node of a first volume, and %s', async (_, findings, expected) => {
  const web = service({ name: 'shop_web' })
  const response = Promise.withResolvers()
  const view = renderCluster(<ServiceEditor service={web} />, {
    snapshot: { services: [web] },
    answers: {
      ...fakeDrafts().answers,
      'actions.run': () => new Promise(() => {}),
      'stacks.planStorage': () => response.promise,
      'services.inspect': () => ({
        Spec: { Name: 'shop_web', TaskTemplate: { ContainerSpec: { Image: 'web' } } },
      }),
    },
  })
  fireEvent.click(await screen.findByText('Mounts'))
  fireEvent.click(screen.getByText('Add mount'))
  fireEvent.change(screen.getByPlaceholderText('anonymous volume'), { target: { value: 'data' } })
  fireEvent.change(screen.getByLabelText('Container path'), { target: { value: '/data' } })
  await userEvent.click(screen.getByText('Update shop_web'))
  response.resolve({
    services: [],
    node: '1',
    description: '',
    nodes: [],
    constraint: 'node.id==1',
    findings,
  })
  await screen.findByText('Storage node')
  await waitFor(() => expect(view.inputsOf('actions.run')).toMatchObject(expected))
})

it('starts with the image and the variables, and folds unused sections', async () => {
  const web = service({ name: 'shop_web' })
  const Spec = {
    Name: 'shop_web',
    Labels: { 'com.docker.stack.namespace': 'shop' },
    UpdateConfig: {
      Parallelism: 1,
      FailureAction: 'pause',
      Monitor: 5e9,
      MaxFailureRatio: 0,
      Order: 'stop-first',
    },
    TaskTemplate: {
      ContainerSpec: { Image: 'web', Init: false, StopGracePeriod: 1e9 },
      RestartPolicy: { Condition: 'none' },
    },
  }
  renderCluster(<ServiceEditor service={web} />, {
    snapshot: { services: [web] },
    answers: { 'services.inspect': () => ({ Spec }) },
  })
  await screen.findByText('Mounts')
  const expanded = [...document.querySelectorAll('h2 [aria-expanded=true]')]
  expect(expanded.map((each) => each.textContent)).toEqual(['Image', 'Environment', 'Restart', 'Command'])
})
