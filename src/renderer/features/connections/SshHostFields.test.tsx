import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { useState } from 'react'
import { expect, it } from 'vitest'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { emptyHop } from './connectionForm.ts'
import { SshHostFields } from './SshHostFields.tsx'

function Fields() {
  const [hop, setHop] = useState(emptyHop)
  return <SshHostFields hop={hop} onChange={setHop} errors={{}} path="target" />
}
const values = () => ['Host', 'Port', 'Login'].map((label) => screen.getByLabelText(label, { exact: true }))

it.each([
  ['typed', () => userEvent.type(screen.getByLabelText('Host'), 'root@10.0.0.1:2222{Tab}')],
  [
    'pasted',
    async () => {
      await userEvent.click(screen.getByLabelText('Host'))
      await userEvent.paste('ssh root@10.0.0.1 -p 2222')
    },
  ],
])('splits a %s address into its fields', async (_, enter) => {
  renderCluster(<Fields />)
  await enter()
  const [host, port, login] = values()
  expect(host).toHaveValue('10.0.0.1')
  expect(port).toHaveValue('2222')
  expect(login).toHaveValue('root')
})
