import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { useState } from 'react'
import { expect, it } from 'vitest'
import { sampleNetwork, sampleService } from '#testing/shared/samples.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { NetworksField } from './NetworksField.tsx'

const networks = [
  sampleNetwork({ id: 'back', name: 'shop_backend', stack: 'shop' }),
  sampleNetwork({ id: 'front', name: 'shop_frontend', stack: 'shop' }),
  sampleNetwork({ id: 'mesh', name: 'ingress', ingress: true }),
  sampleNetwork({ id: 'bridge', name: 'bridge', scope: 'local' }),
]
const services = [
  sampleService({ id: 'a', name: 'shop_db', networks: ['back'], aliases: { back: ['db'] } }),
  sampleService({ id: 'b', name: 'shop_cache', networks: ['back'], aliases: { back: ['redis', 'cache'] } }),
  sampleService({ id: 'c', name: 'mail_cache', networks: ['back'], aliases: { back: ['cache'] } }),
  sampleService({ id: 'd', name: 'shop_web', networks: ['front'], aliases: { front: ['web'] } }),
  sampleService({ id: 'e', name: 'returns', networks: ['back'] }),
]

function Field() {
  const [value, setValue] = useState<readonly string[]>([])
  return (
    <NetworksField app="returns" value={value} onChange={setValue} networks={networks} services={services} />
  )
}

it('lists overlay networks and the DNS names of the services on them', async () => {
  renderCluster(<Field />)
  const field = screen.getByRole('combobox', { name: 'Networks' })
  await userEvent.click(field)
  expect(screen.getAllByRole('option').map(({ textContent }) => textContent)).toEqual([
    'shop_backend',
    'shop_frontend',
    'All networks of shop',
  ])
  await userEvent.type(field, 'back{ArrowDown}{Enter}')
  // Two services share the alias “cache”, so that alias is not listed.
  expect(field).toHaveAccessibleDescription('The app can reach db, mail_cache and redis')
  await userEvent.type(field, 'of shop{ArrowDown}{Enter}')
  expect(field).toHaveAccessibleDescription('The app can reach db, mail_cache, redis and web')
  expect(await accessibilityFindings()).toEqual([])
})
