import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ServerPicker, useServerChoice } from './ServerPicker.tsx'

const Picker = () => <ServerPicker choice={useServerChoice(null)} />

it('checks a node again with the password for sudo', async () => {
  const view = renderCluster(<Picker />, {
    answers: {
      'alwaysOn.servers': () => [{ connectionId: 'c1', cluster: 'prod', nodeId: 'n1', hostname: 'node1' }],
      'alwaysOn.planInstall': () => {
        throw new AppError('host.commandFailed', 'sudo failed.', { details: { sudo: 'refused' } })
      },
    },
  })
  await userEvent.type(await screen.findByLabelText('Password for sudo'), 'swarm{Enter}')
  await expect
    .poll(() => view.inputsOf('alwaysOn.planInstall').at(-1))
    .toMatchObject({ target: { nodeId: 'n1', sudoPassword: 'swarm' } })
})
