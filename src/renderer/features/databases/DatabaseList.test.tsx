import { screen } from '@testing-library/react'
import { expect, test } from 'vitest'
import { maskForViewer } from '#shared/access/maskForViewer.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { stub } from '#testing/stub.ts'
import { Connection } from './DatabaseList.tsx'

test.each([
  ['operator', 1],
  ['viewer', 0],
] as const)('the %s role sees an attached database without a warning', async (role, copyButtons) => {
  const Env = ['DATABASE_URL=postgres://postgres:hunter2@db:5432/app']
  const view = renderCluster(
    <Connection
      database={stub({
        engine: 'postgres',
        prefix: 'DATABASE',
        passwordAs: 'variable',
        service: { name: 'db' },
      })}
      app={stub({ id: 'app', name: 'shop' })}
    />,
    {
      answers: {
        'services.inspect': () =>
          maskForViewer({ Spec: { TaskTemplate: { ContainerSpec: { Env } } } }, { role }),
      },
    },
  )
  await expect.poll(() => view.inputsOf('services.inspect')).toHaveLength(1)
  await expect(screen.findByText(/does not point/, {}, { timeout: 500 })).rejects.toThrow('Unable to find')
  expect(screen.getByText(/@db:5432/)).toBeVisible()
  expect(screen.queryAllByRole('button', { name: 'Copy DATABASE_URL' })).toHaveLength(copyButtons)
})
