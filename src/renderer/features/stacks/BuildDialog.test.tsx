import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { renderCluster } from '../../../testing/renderer/renderCluster.tsx'
import { BuildDialog } from './BuildDialog.tsx'

const control = { setTitle: () => {}, close: () => {}, setLocked: () => {} }

it('sends the inline Dockerfile from the Compose file along with the folder', async () => {
  const requests: unknown[] = []
  const build = {
    image: 'reg.lab/web:1',
    context: '.',
    dockerfile: 'Dockerfile.inline',
    inline: 'FROM nginx\nCOPY . /srv\n',
    target: null,
    args: {},
  }
  renderCluster(
    <BuildDialog connectionId="c1" control={control} image={build.image} build={build} nodes={[]} />,
    {
      answers: {
        'builds.hold': (input: unknown) => {
          requests.push(input)
          throw new AppError('input.invalid', 'Enough.')
        },
      },
    },
  )
  await userEvent.type(await screen.findByRole('textbox', { name: 'Folder' }), '/srv/web')
  await userEvent.click(screen.getByRole('button', { name: 'Preview' }))
  await waitFor(() =>
    expect(requests).toMatchObject([
      {
        origin: { kind: 'folder', path: '/srv/web' },
        dockerfile: { path: 'Dockerfile.inline', text: build.inline },
      },
    ]),
  )
  expect(screen.getByLabelText('Dockerfile')).toHaveValue('Dockerfile.inline')
})
